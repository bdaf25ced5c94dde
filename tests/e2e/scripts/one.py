"""Calls OpenNebula's API through pyone, as a user's own program does.

Reads the session ("user:password") from a file, so that no password is in an argument or in the environment.
Prints the answer as one JSON object, and progress on standard error. Exits with 1 and the reason when a call
fails or a condition is not met in time.
"""

import argparse
import json
import sys
import time
import xmlrpc.client
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pyone

ACTIVE, RUNNING = 3, 3  # VM STATE and LCM_STATE
MONITORED = 2  # host STATE
DOCUMENT_TYPE = 9000  # no service of OpenNebula uses it
# A call that takes longer has waited for a front-end.
WAITING_SECONDS = 2
WRITERS = 4
CALL_ERRORS = (pyone.OneException, xmlrpc.client.Error, OSError)


class NotMet(Exception):
    """A condition that was not met."""


def log(text):
    print(text, file=sys.stderr, flush=True)


def wait(what, seconds, look):
    """Calls look() -> (done, state) until it is done; logs the state when it changes."""
    end, seen = time.monotonic() + seconds, None
    while True:
        done, state = look()
        if state != seen:
            log(f"{what}: {state}")
            seen = state
        if done:
            return
        if time.monotonic() > end:
            raise NotMet(f"{what}: still {state} after {seconds} s")
        time.sleep(0.2)


def login(one, _args):
    user = one.user.info(-1)
    return {"id": user.ID, "name": user.NAME, "version": one.system.version()}


def logins(one, args):
    """Logs in many times. No login may fail."""
    slowest = 0.0
    for _ in range(args.times):
        start = time.monotonic()
        one.user.info(-1)
        slowest = max(slowest, time.monotonic() - start)
    return {"times": args.times, "slowest_seconds": round(slowest, 3)}


def create(one, args):
    """Creates a system datastore, a host and a VM of the dummy drivers; waits until the VM is RUNNING.

    OpenNebula monitors a new datastore at once (DatastorePool::allocate), and a changed one only after
    MONITORING_INTERVAL_DATASTORE = 300 s.
    """
    store = one.datastore.allocate(f'NAME="{args.name}"\nTYPE="SYSTEM_DS"\nTM_MAD="dummy"', -1)
    host = one.host.allocate(args.name, "dummy", "dummy", -1)
    log(f"created datastore {store} and host {host}")

    def store_state():
        total = int(one.datastore.info(store).TOTAL_MB)
        return total > 0, f"{total} MB"

    def host_state():
        state = one.host.info(host).STATE
        return state == MONITORED, f"state {state}"

    wait(f"datastore {store} monitored", args.seconds, store_state)
    wait(f"host {host} monitored", args.seconds, host_state)
    machine = one.vm.allocate(
        f'NAME="{args.name}"\nCPU="0.1"\nMEMORY="64"\nSCHED_DS_REQUIREMENTS="ID={store}"', False
    )
    start = time.monotonic()

    def machine_state():
        info = one.vm.info(machine)
        return (info.STATE, info.LCM_STATE) == (ACTIVE, RUNNING), f"STATE {info.STATE} LCM_STATE {info.LCM_STATE}"

    wait(f"VM {machine}", args.seconds, machine_state)
    return {
        "datastore": store,
        "host": host,
        "vm": machine,
        "placed_on": one.vm.info(machine).HISTORY_RECORDS.HISTORY[-1].HOSTNAME,
        "running_after_seconds": round(time.monotonic() - start, 1),
    }


def known(one, args):
    """Fails unless the host and the VM of an earlier `create` still have their ids, names and states."""
    host, machine = one.host.info(args.host), one.vm.info(args.vm)
    for found, kind in ((host, "host"), (machine, "VM")):
        if found.NAME != args.name:
            raise NotMet(f"{kind} {found.ID} is named {found.NAME}, not {args.name}")
    if machine.STATE != ACTIVE:
        raise NotMet(f"VM {machine.ID} is in STATE {machine.STATE}, not {ACTIVE} (ACTIVE)")

    def host_state():
        state = one.host.info(args.host).STATE
        return state == MONITORED, f"state {state}"

    wait(f"host {args.host} monitored", args.seconds, host_state)
    return {"host": host.NAME, "vm": machine.NAME, "state": machine.STATE, "lcm_state": machine.LCM_STATE}


def config(one, args):
    """An attribute of the configuration that oned runs with."""
    value = getattr(one.system.config(), args.attribute)
    return {"attribute": args.attribute, "value": str(value)}


def hypervisors(one, _args):
    """The drivers of hypervisors that oned runs with."""
    return {"names": [driver.NAME for driver in one.system.config().VM_MAD]}


def writes(one, args):
    """Creates documents with several clients while a file exists, and repeats no call.

    Documents may have equal names, so a call that is executed twice leaves two. The file grows by a byte for each
    accepted call.
    """
    marker = Path(args.while_exists)
    accepted, failed, seconds = [], [], []

    def write(client):
        own = connect(args)
        number = waited = 0
        while marker.exists():
            number += 1
            name, start = f"{marker.name}-{client}-{number}", time.monotonic()
            try:
                own.document.allocate(f'NAME="{name}"', DOCUMENT_TYPE)
                accepted.append(name)
                progress.write(b".")
            except CALL_ERRORS as error:
                failed.append(f"{time.strftime('%X')} {name}: {error!r}")
            took = time.monotonic() - start
            seconds.append(took)
            waited += took if took > WAITING_SECONDS else 0
            time.sleep(args.pause)
        return waited

    with marker.open("ab", buffering=0) as progress, ThreadPoolExecutor(WRITERS) as pool:
        away = max(pool.map(write, range(WRITERS)))
    stored = Counter(document.NAME for document in one.documentpool.info(-2, -1, -1, DOCUMENT_TYPE).DOCUMENT)
    return {
        "accepted": len(accepted),
        "failed": failed,
        "lost": [name for name in accepted if name not in stored],
        "twice": [name for name, count in stored.items() if count > 1],
        "slowest_seconds": round(max(seconds), 1),
        "away_seconds": round(away, 1),
    }


def connect(args):
    with open(args.session_file, encoding="utf-8") as file:
        return pyone.OneServer(args.endpoint, session=file.readline().rstrip("\n"))


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--endpoint", required=True, help="URL of the XML-RPC API")
    parser.add_argument("--session-file", required=True, help="file with user:password")
    parser.add_argument("--seconds", type=float, default=120, help="timeout of each condition")
    verbs = parser.add_subparsers(required=True)
    for verb in (login, logins, create, known, config, hypervisors, writes):
        sub = verbs.add_parser(verb.__name__)
        sub.set_defaults(verb=verb)
        if verb is logins:
            sub.add_argument("--times", type=int, required=True)
        if verb in (create, known):
            sub.add_argument("--name", required=True)
        if verb is known:
            sub.add_argument("--host", type=int, required=True)
            sub.add_argument("--vm", type=int, required=True)
        if verb is config:
            sub.add_argument("--attribute", required=True)
        if verb is writes:
            sub.add_argument("--while-exists", required=True)
            sub.add_argument("--pause", type=float, required=True)
    args = parser.parse_args()
    try:
        answer = args.verb(connect(args), args)
    except (NotMet, AttributeError, *CALL_ERRORS) as error:
        print(f"{type(error).__name__}: {error}", file=sys.stderr)
        return 1
    print(json.dumps(answer))
    return 0


if __name__ == "__main__":
    sys.exit(main())

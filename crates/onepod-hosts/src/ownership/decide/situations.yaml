# The front-end is the run "now" of the installation "own", after the run "earlier".
# record: the run, the installation and the replaced runs. answer: who is at the manager's address. yielded: for whom this one has stood
# back. outdated: this run has tried to take the host over. Times are in seconds.

an ordinary restart:
  hosts:
    - {record: now own, answer: nobody, verdict: Own}
    - {record: earlier own, answer: myself, verdict: Continuation}
    - {answer: no-login, verdict: Unreachable}
a new address, while a load balancer or another cloud has the old one:
  hosts:
    - {record: earlier own, answer: nobody, verdict: Continuation}
    - {record: earlier own, answer: listener, verdict: Continuation}
    - {record: earlier own, answer: third manages, verdict: Continuation}
the upgrade from a release without records:
  hosts: [{answer: listener, verdict: Unclaimed}]
a restore over the running installation:
  set_back: true
  hosts: [{record: earlier replaced-id, answer: nobody, verdict: Continuation}]
a restore beside its original also leaves the hosts that show no manager:
  set_back: true
  hosts:
    - {record: x other, answer: other manages, verdict: StandBack}
    - {record: x other, answer: other released, verdict: StandBack}
    - {answer: no-agent, verdict: StandBack}
    - {answer: no-login, verdict: StandBack}
a restore beside an original of an earlier release:
  set_back: true
  hosts: [{answer: listener, verdict: StandBack}]
a restore while the original restarts:
  set_back: true
  hosts: [{record: x other, answer: nobody, unanswered: 40, waited: 119, verdict: Wait}]
one host is cut off from the original:
  set_back: true
  hosts:
    - {record: x other, answer: nobody, unanswered: 9000, verdict: StandBack}
    - {record: x other, answer: other manages, verdict: StandBack}
the same while the original restarts:
  set_back: true
  hosts:
    - {record: x other, answer: nobody, unanswered: 9000, verdict: Wait}
    - {record: x other, answer: nobody, unanswered: 10, verdict: Wait}
a restore after the loss of the original:
  set_back: true
  hosts:
    - {record: x other, answer: nobody, unanswered: 120, verdict: Abandoned}
    - {record: x other, answer: nobody, waited: 120, verdict: Abandoned}
    - {record: x other, answer: myself, verdict: Abandoned}
    - {record: x other, answer: nobody, waited: 120, yielded: other, verdict: Abandoned}
a restore of which one host has gone to a third cloud:
  set_back: true
  hosts:
    - {record: x other, answer: myself, verdict: Abandoned}
    - {record: y third, answer: third manages, verdict: StandBack}
    - {answer: no-agent, verdict: Unclaimed}
a second restore is in the middle of taking the hosts:
  set_back: true
  hosts:
    - {record: y third x, answer: third manages, verdict: StandBack}
    - {record: x other, answer: nobody, waited: 120, verdict: StandBack}
a move from packages:
  set_back: true
  hosts: [{answer: nobody, verdict: Abandoned}]
a lost cluster returns while its successor is down, or at the successor's address:
  hosts:
    - {record: x other earlier, answer: nobody, waited: 9000, verdict: StandBack}
    - {record: y third earlier, answer: myself, verdict: StandBack}
an exact copy beside its original:
  hosts: [{record: earlier own, answer: own manages, verdict: StandBack}]
the original of that copy stops:
  hosts: [{record: earlier own, answer: nobody, yielded: own, waited: 9000, verdict: StandBack}]
the front-end was killed after it had taken the host over:
  hosts: [{record: earlier own x, answer: nobody, yielded: other, verdict: Outdated}]
the answer to a take-over was lost:
  hosts: [{record: now own x, answer: nobody, yielded: other, outdated: true, verdict: Outdated}]
the copy gets the address of its original:
  hosts: [{record: x other, answer: myself, yielded: other, verdict: Outdated}]
the volumes come from a snapshot:
  hosts: [{record: later own, answer: myself, verdict: Outdated}]
one host has missed more runs than the installation remembers:
  hosts:
    - {record: forgotten own, answer: myself, verdict: Abandoned}
    - {record: earlier own, answer: myself, verdict: Continuation}
new hosts come from other clouds:
  hosts:
    - {new: true, record: x deleting, answer: deleting released, verdict: Abandoned}
    - {new: true, record: x lab, answer: myself, verdict: Abandoned}
    - {new: true, record: x running, answer: running manages, verdict: StandBack}
    - {new: true, answer: listener, verdict: StandBack}
    - {new: true, answer: sharing released, verdict: Abandoned}
    - {new: true, answer: no-agent, verdict: Unclaimed}

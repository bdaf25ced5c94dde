const assert = require("node:assert/strict");
const { test } = require("node:test");
const { setImmediate } = require("node:timers/promises");
const standInForOned = require("./oned.cjs");

globalThis.zones = [{ id: "0", rpc: "http://master" }, { id: "100", rpc: "http://slave" }];
const OF_ANNA = ["http://master vm 1", "http://master vn 2", "http://master vm 3", "http://slave vm 2"];
standInForOned(async (user, kind, id, endpoint) => {
  // The answer for the first event is the slowest.
  if (id === 1) await setImmediate();
  return user === "anna" && OF_ANNA.includes(`${endpoint} ${kind} ${id}`) && {};
});

// In place of socket.io's class.
class Socket {
  connected = true;
  received = [];

  emit(_name, { command }) {
    this.received.push(command);
  }
}
require("../fireedge/guard-events.cjs").attach(() => ({ Socket }));

const EVENTS = ["VM 1/ACTIVE/RUNNING", "VM 10/DONE/", "VM 2/DONE/", "NET 2/READY/", "API one.vm.action 1", "VM 3/DONE/"];
const cookieOf = (token) => ({ cookie: `other=1; FireedgeToken=${encodeURIComponent(JSON.stringify({ token }))}` });

for (const [name, handshake, expected] of [
  ["a user gets the events of its objects, in their order", { headers: cookieOf("anna") }, [0, 3, 5]],
  ["7.0 has the session in the query", { query: { token: "anna", zone: "undefined" } }, [0, 3, 5]],
  ["the zone of the events decides", { headers: cookieOf("anna"), query: { zone: "100" } }, [2]],
  ["an unknown zone has no events", { headers: cookieOf("anna"), query: { zone: "none" } }, []],
  ["another user gets none", { headers: cookieOf("ben") }, []],
  ["a socket without a session gets none", {}, []],
]) {
  test(name, async () => {
    const socket = Object.assign(new Socket(), { handshake: { headers: {}, query: {}, ...handshake } });
    for (const event of EVENTS) socket.emit("hooks", { command: `EVENT ${event}` });
    // The guard reads this event when it has finished the others.
    await new Promise((resolve) => socket.emit("hooks", { get command() { return resolve(); } }));
    assert.deepEqual(socket.received, expected.map((index) => `EVENT ${EVENTS[index]}`));
  });
}

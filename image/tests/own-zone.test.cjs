const assert = require("node:assert/strict");
const { test } = require("node:test");

require("./pod.cjs")({ "run/onepod/zone-id": "100" });
require("../fireedge/own-zone.cjs");

function localZones(ids) {
  globalThis.zones = ids.map((id) => ({ id, rpc: "elsewhere" }));
  return globalThis.zones.filter(({ rpc }) => rpc.includes("localhost")).map(({ id }) => id);
}

test("only the own zone is reached inside the pod", () => assert.deepEqual(localZones(["0", "100", "101"]), ["100"]));
test("the own zone stands in for a missing zone 0", () => assert.deepEqual(localZones(["100"]), ["100", "0"]));

// Loaded into FireEdge. After the first login, FireEdge reaches every zone at the address in the zone's ENDPOINT, and expects the zone's
// events on port 2101 of that host. In a federation, this zone's ENDPOINT is a Service or a load balancer, which has no such port. So
// FireEdge gets the addresses inside the pod for its own zone, as it does without a federation.
const { existsSync, readFileSync } = require("node:fs");

// onepod writes this file only in a zone that it has set up.
const idFile = "/run/onepod/zone-id";
const local = { rpc: "http://localhost:2633/RPC2", zeromq: "tcp://localhost:2101" };

let zones;
if (existsSync(idFile)) {
  const ownId = readFileSync(idFile, "utf8");
  Object.defineProperty(globalThis, "zones", {
    get: () => zones,
    set: (all) => {
      zones = all?.map((zone) => (String(zone.id) === ownId ? { ...zone, ...local } : zone));
      // Sunstone begins with zone 0, which a former slave or the clone of a slave does not have.
      if (zones?.every((zone) => String(zone.id) !== "0")) zones.push({ id: "0", ...local });
    },
  });
}

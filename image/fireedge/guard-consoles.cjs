// A part of guards.cjs. The settings of a console come from the attributes of a virtual machine, which its owner can set, and
// from the browser. This file lets guacd get only the settings that FireEdge means.
const CONNECTION = "opennebula-guacamole/lib/ClientConnection.js";

// The local ports of tunnels lie between those of the pod's services and Linux's ephemeral ports.
const FIRST_PORT = 20_000;
const PORTS_PER_RANGE = 4;
const RANGES = 2_000;

const holders = new Array(RANGES);
let lastRange = -1;

// FireEdge takes the first free port of a range, which ssh binds only after its login. So no two consoles may share a range.
function reserveRange(connection) {
  for (let tries = 0; tries < RANGES; tries++) {
    lastRange = (lastRange + 1) % RANGES;
    const holder = holders[lastRange]?.deref();
    if (holder && holder.state !== holder.STATE_CLOSED) continue;
    holders[lastRange] = new WeakRef(connection);
    const first = FIRST_PORT + lastRange * PORTS_PER_RANGE;
    return `${first}:${first + PORTS_PER_RANGE - 1}`;
  }
  throw new Error(`${RANGES} consoles are open`);
}

// The library tells guacd the right length only for 7-bit text.
function narrow(value) {
  const isText = value && ["string", "object"].includes(typeof value);
  return isText ? Buffer.from(String(value)).toString("ascii") : value;
}

function attach(requireOfFireEdge) {
  const { prototype } = requireOfFireEdge(CONNECTION);
  const { mergeConnectionOptions, processReceivedMessage } = prototype;
  // The handshake with guacd is FireEdge's alone. Sunstone sends only signs of life before its end.
  prototype.processReceivedMessage = function (message) {
    if (this.guacdClient.handshakeReplySent) processReceivedMessage.call(this, message);
  };
  prototype.mergeConnectionOptions = function () {
    const given = Object.entries(mergeConnectionOptions.call(this));
    const settings = Object.fromEntries(given.map(([name, value]) => [name, narrow(value)]));
    // With `rangeports`, FireEdge runs ssh for a tunnel. Only a VNC console is on a hypervisor, whose name an administrator has chosen.
    const isOnHypervisor = this.connectionType === "vnc" && /^\d{1,5}$/.test(settings.port) && /^\w[\w.:@-]*$/.test(settings.hostname);
    if (!isOnHypervisor) delete settings.rangeports;
    settings.rangeports &&= reserveRange(this);
    // A guest gets no drive of the front-end unless the drive has a folder of its own.
    if (!settings["drive-path"]) settings["enable-drive"] = "false";
    return settings;
  };
}

module.exports = { attach, CONNECTION };

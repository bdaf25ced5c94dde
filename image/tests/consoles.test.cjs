const assert = require("node:assert/strict");
const { test } = require("node:test");

class Connection {
  STATE_CLOSED = 2;
  state = 1;

  constructor(type, given) {
    this.connectionType = type;
    this.given = given;
    this.settings = this.mergeConnectionOptions();
  }

  mergeConnectionOptions() {
    return { hostname: "kvm-1", port: "5900", rangeports: "5900:65536", "enable-drive": "true", ...this.given };
  }

  processReceivedMessage(message) {
    this.guacdClient.received.push(message);
  }
}
require("../fireedge/guard-consoles.cjs").attach(() => Connection);

test("only a VNC console on a hypervisor gets a tunnel, and none gets a drive", () => {
  for (const [type, given] of [["rdp"], ["ssh"], ["vnc", { port: "no port" }], ["vnc", { hostname: "-a" }], ["vnc", { rangeports: undefined }]]) {
    const { settings } = new Connection(type, given);
    assert.deepEqual([settings.rangeports, settings["enable-drive"]], [undefined, "false"]);
  }
});

test("each value has as many characters as bytes", () => {
  const text = String.fromCodePoint(...Array(0x800).keys(), 0x10000);
  const { settings } = new Connection("ssh", { password: text, width: [text], passphrase: null, "disable-audio": false });
  for (const value of [settings.password, settings.width]) assert.equal(Buffer.byteLength(value), value.length);
  assert.deepEqual([settings.passphrase, settings["disable-audio"]], [null, false]);
});

test("guacd gets the browser's messages only after the handshake", () => {
  const connection = Object.assign(new Connection("ssh"), { guacdClient: { received: [] } });
  for (const isAfter of [false, true]) {
    connection.guacdClient.handshakeReplySent = isAfter;
    connection.processReceivedMessage(isAfter);
  }
  assert.deepEqual(connection.guacdClient.received, [true]);
});

test("no two open consoles share a port", () => {
  const open = Array.from({ length: 2000 }, () => new Connection("vnc"));
  const bounds = open.flatMap(({ settings }) => settings.rangeports.split(":").map(Number));
  assert(bounds.every((port, index) => port > (bounds[index - 1] ?? 0) && port < 32768));
  assert.throws(() => new Connection("vnc"), /consoles are open/);
  open[7].state = open[7].STATE_CLOSED;
  assert.equal(new Connection("vnc").settings.rangeports, open[7].settings.rangeports);
});

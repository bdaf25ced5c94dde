const assert = require("node:assert/strict");
const { createCipheriv } = require("node:crypto");
const { EventEmitter } = require("node:events");
const fs = require("node:fs");
const { join } = require("node:path");
const { beforeEach, test } = require("node:test");
const { attach, replaceToken, SERVER } = require("../fireedge/console-tokens.cjs");
const standInForOned = require("./oned.cjs");
const createPod = require("./pod.cjs");

const SETTINGS = { hostname: "kvm-2", port: "5907", password: "of-vnc" };
const RUNNING = {
  STATE: "3",
  HISTORY_RECORDS: { HISTORY: [{ HOSTNAME: "kvm-1" }, { HOSTNAME: "kvm-2" }] },
  TEMPLATE: { GRAPHICS: { PORT: "5907" } },
};
const HOUR = 60 * 60 * 1000;

const pod = createPod({ own: "serveradmin:secret\n", federated: "serveradmin:secret", foreign: "serveradmin:another" });
const enterZone = (name) => (globalThis.paths = { FIREEDGE_KEY: name.padEnd(32), SUNSTONE_AUTH_PATH: join(pod, name) });

let vm;
standInForOned((user, kind, id) => user === "anna" && kind === "vm" && id === 7 && vm && { VM: vm });
beforeEach(() => {
  enterZone("own");
  vm = RUNNING;
});

// In place of FireEdge's library.
class Connection {}
class Server {
  newConnection(webSocket) {
    webSocket.opened(Object.assign(new Connection(), { webSocket }).decryptToken().connection.settings);
  }
}
attach((name) => (name === SERVER ? Server : Connection));

// Resolves with the console's settings, or with the line in the log.
function open(token) {
  return new Promise((resolve) => {
    let line;
    console.error = (text) => (line = text);
    const upgradeReq = { url: `/?${new URLSearchParams({ token })}` };
    new Server().newConnection(Object.assign(new EventEmitter(), { upgradeReq, opened: resolve, close: () => resolve(line) }));
  });
}

function tokenOfFireEdge(settings = SETTINGS, type = "vnc") {
  const iv = Buffer.alloc(16);
  const cipher = createCipheriv("aes-256-cbc", globalThis.paths.FIREEDGE_KEY, iv);
  const value = cipher.update(JSON.stringify({ connection: { type, settings } }), "utf8", "base64") + cipher.final("base64");
  return btoa(JSON.stringify({ iv: iv.toString("base64"), value }));
}

function answer(data = tokenOfFireEdge()) {
  const response = { statusCode: 200, json: (body) => body.data };
  replaceToken({ auth: { user: "anna", password: "token" }, params: { id: "7" } }, response, () => {});
  return response.json({ data });
}

test("a token opens its console for an hour", async ({ mock }) => {
  let now = 0;
  mock.method(Date, "now", () => now);
  const token = answer();
  now = HOUR;
  assert.deepEqual(await open(token), SETTINGS);
  now++;
  assert.match(await open(token), /has expired/);
});

test("two tokens of one console have nothing in common", () => {
  const [first, second] = [answer(), answer()].map((token) => Buffer.from(token, "base64url"));
  const BLOCK = 6;
  for (let start = 0; start + BLOCK <= first.length; start++) assert(!second.includes(first.subarray(start, start + BLOCK)));
});

test("a changed token and FireEdge's own are refused", async () => {
  const changed = Buffer.from(answer(), "base64url");
  changed[20] ^= 1;
  for (const token of [changed.toString("base64url"), tokenOfFireEdge(), ""]) assert.match(await open(token), /no valid signature/);
});

test("the zones of a federation accept each other's tokens, until serveradmin gets a new secret", async () => {
  const token = answer();
  enterZone("foreign");
  assert.match(await open(token), /no valid signature/);
  enterZone("federated");
  assert.deepEqual(await open(token), SETTINGS);
  fs.writeFileSync(join(pod, "federated"), "serveradmin:rotated");
  assert.match(await open(token), /no valid signature/);
});

test("a token opens only a VNC server that its machine has now", async () => {
  const token = answer();
  for (const change of [
    { STATE: "8" },
    { HISTORY_RECORDS: { HISTORY: { HOSTNAME: "kvm-1" } } },
    { HISTORY_RECORDS: "" },
    { TEMPLATE: { GRAPHICS: { PORT: "5908" } } },
    { TEMPLATE: {} },
  ]) {
    vm = { ...RUNNING, ...change };
    assert.match(await open(token), /does not run with this VNC port/, JSON.stringify(change));
  }
});

test("a console of any type needs the user's permission when it opens", async () => {
  const settings = { hostname: "192.0.2.1", port: "22" };
  const token = answer(tokenOfFireEdge(settings, "ssh"));
  assert.deepEqual(await open(token), settings);
  vm = undefined;
  assert.match(await open(token), /oned refuses/);
});

test("a file for a desktop client stays as it is", () => {
  assert.equal(answer(btoa("Host=a")), btoa("Host=a"));
});

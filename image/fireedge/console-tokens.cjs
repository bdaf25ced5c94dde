// A part of guards.cjs. It replaces FireEdge's token of a console by one that is encrypted and signed, that expires, and that names
// its user and its machine. Each time that such a token opens a console, oned must confirm that the console is still the user's.
const { createDecipheriv } = require("node:crypto");
const { readFileSync } = require("node:fs");
const answers = require("./answers.cjs");
const { decrypt, deriveKey, encrypt } = require("./encryption.cjs");
const oned = require("./oned.cjs");

const SERVER = "opennebula-guacamole/lib/Server.js";
const CONNECTION = "opennebula-guacamole/lib/ClientConnection.js";

// Sunstone's button Reconnect presents the page's token again. An open console outlasts its token.
const LIFETIME_MILLISECONDS = 60 * 60 * 1000;

const PREFIX_OF_FIREEDGE = btoa('{"iv":');
const STATE_ACTIVE = "3";

// The settings of the sockets whose tokens are verified.
const admitted = new WeakMap();

// A zone's Sunstone makes tokens for the guests of other zones. All zones have serveradmin's secret, and each has its own FIREEDGE_KEY.
function sharedKey() {
  return deriveKey(readFileSync(globalThis.paths.SUNSTONE_AUTH_PATH, "utf8").trim(), "onepod console");
}

function readTokenOfFireEdge(token) {
  const { iv, value } = JSON.parse(Buffer.from(token, "base64"));
  const decipher = createDecipheriv("aes-256-cbc", globalThis.paths.FIREEDGE_KEY, Buffer.from(iv, "base64"));
  return JSON.parse(Buffer.concat([decipher.update(value, "base64"), decipher.final()]));
}

// A handler of the route that gives out tokens. That route can also answer with a file for a desktop client.
const replaceToken = answers.changes((data, request) => {
  if (!data.startsWith?.(PREFIX_OF_FIREEDGE)) return data;
  const { user, password } = oned.loginOf(request);
  const { connection } = readTokenOfFireEdge(data);
  const claims = { connection, vm: request.params.id, login: { user, password }, expires: Date.now() + LIFETIME_MILLISECONDS };
  return encrypt(JSON.stringify(claims), sharedKey());
});

function readClaims(token) {
  try {
    return JSON.parse(decrypt(token, sharedKey()));
  } catch (cause) {
    throw new Error("the token has no valid signature: reload its page, or use the Sunstone of the guest's zone", { cause });
  }
}

// oned reserves a port only for a deployed machine, and gives it to another one later.
function hasVncServer(vm, { hostname, port }) {
  const lastHost = [vm.HISTORY_RECORDS?.HISTORY].flat().at(-1)?.HOSTNAME;
  return vm.STATE === STATE_ACTIVE && hostname === lastHost && /^\d+$/.test(port) && port === vm.TEMPLATE?.GRAPHICS?.PORT;
}

// Resolves with the settings for the library. It asks this zone, because a host's name can mean another host in another zone.
async function verify(token) {
  const { connection, vm, login, expires } = readClaims(token);
  if (Date.now() > expires) throw new Error(`the token for the machine ${vm} has expired: reload its page`);
  const { VM } = oned.parse(await oned.info(login, "vm", vm));
  if (connection.type === "vnc" && !hasVncServer(VM, connection.settings)) {
    throw new Error(`the machine ${vm} does not run with this VNC port in this zone: start it with GRAPHICS, and reload its page`);
  }
  return { connection };
}

function attach(requireOfFireEdge) {
  const { prototype } = requireOfFireEdge(SERVER);
  const { newConnection } = prototype;
  prototype.newConnection = async function (socket) {
    // The library listens for errors only later, and an error without a listener would be thrown.
    socket.on("error", () => socket.terminate());
    try {
      admitted.set(socket, await verify(new URL(socket.upgradeReq.url, "ws://localhost").searchParams.get("token")));
      if (socket.readyState === socket.OPEN) newConnection.call(this, socket);
    } catch (error) {
      console.error(`cannot open a console: ${error.message}`);
      socket.close();
    }
  };
  requireOfFireEdge(CONNECTION).prototype.decryptToken = function () {
    return admitted.get(this.webSocket);
  };
}

module.exports = { attach, replaceToken, SERVER };

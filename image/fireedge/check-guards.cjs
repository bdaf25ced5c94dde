// A part of check_guards.rb. It loads the installed FireEdge, without letting it listen, and checks that the guards are attached.
const assert = require("node:assert/strict");
const { EventEmitter } = require("node:events");
const { readFileSync } = require("node:fs");
const { createRequire } = require("node:module");
const { Server } = require("node:net");
const { join } = require("node:path");

const PROGRAM = "/usr/lib/one/fireedge/dist/index.js";
const requireOfFireEdge = createRequire(PROGRAM);

function expectInProgram(pattern, otherwise) {
  assert(pattern.test(readFileSync(PROGRAM, "utf8")), otherwise);
}

function checkRoutes() {
  const { unattached } = require("./guard-routes.cjs");
  if (readFileSync(join(__dirname, "release"), "utf8").startsWith("7.0.")) unattached.delete("get /vm/:id/logs");
  assert.deepEqual([...unattached], [], `FireEdge does not have the routes ${[...unattached]}`);
}

function checkSessions() {
  expectInProgram(/require\(["']jwt-simple["']\)/, "FireEdge has another library for sessions");
  expectInProgram(/\bjti:/, "FireEdge's sessions have other claims");
}

function checkConsoles() {
  assert(require.cache[requireOfFireEdge.resolve("opennebula-guacamole")], "FireEdge has another library for consoles");
  const Connection = requireOfFireEdge(require("./guard-consoles.cjs").CONNECTION);
  const GuacdClient = requireOfFireEdge("opennebula-guacamole/lib/GuacdClient.js");
  assert.match(String(Connection), /on\(["']message["'], this\.processReceivedMessage/, "FireEdge relays messages in another way");
  assert.match(String(GuacdClient), /this\.handshakeReplySent = true/, "FireEdge ends its handshake with guacd in another way");
  for (const [type, port, hasTunnel] of [["vnc", "5900", true], ["vnc", "no port", false], ["rdp", "3389", false]]) {
    let settings;
    Connection.prototype.decryptToken = () => ({ connection: { type, settings: { hostname: "host", port, "enable-drive": "true" } } });
    Connection.prototype.log = () => {};
    const clientOptions = { allowedUnencryptedConnectionSettings: { [type]: ["rangeports"] }, connectionDefaultSettings: {} };
    const callbacks = { processConnectionSettings: ({ connection }) => (settings = connection) };
    new Connection({ LOGLEVEL: {}, clientOptions, callbacks }, 1, { upgradeReq: { url: "/?rangeports=5900:5999" } });
    assert.equal("rangeports" in settings, hasTunnel);
    assert.equal(settings["enable-drive"], "false");
  }
}

async function checkConsoleTokens() {
  expectInProgram(/\{\s*iv:[^{}]+\bvalue:/, "FireEdge's tokens of consoles have another format");
  assert(globalThis.paths.SUNSTONE_AUTH_PATH, "FireEdge has another path for serveradmin's secret");
  const ConsoleServer = requireOfFireEdge(require("./console-tokens.cjs").SERVER);
  const server = new ConsoleServer({ server: new EventEmitter() }, {}, { log: { level: "ERRORS" } }, {});
  let reason;
  console.error = (message) => (reason = message);
  await new Promise((close) => {
    server.webSocketServer.emit("connection", Object.assign(new EventEmitter(), { upgradeReq: { url: "/?token=none" }, close }));
  });
  assert.match(String(reason), /no valid signature/, "FireEdge opens consoles in another way");
}

function checkEvents() {
  expectInProgram(/require\(["']socket\.io["']\)/, "FireEdge has another library for events");
  expectInProgram(/defaultFilesWebsockets:\s*\{\s*hooks:\s*\{[^{}]*(\{[^{}]*\}[^{}]*)*\},?\s*\}/, "FireEdge has other kinds of events");
  expectInProgram(/\.emit\(\w+,\s*\{\s*command\b/, "FireEdge's events have another format");
}

function checkUserUpdates() {
  const Client = requireOfFireEdge(require("./guard-user-updates.cjs").CLIENT);
  expectInProgram(/require\(["']xmlrpc["']\)/, "FireEdge has another library for oned");
  assert(requireOfFireEdge("xmlrpc").createClient("http://localhost/") instanceof Client, "FireEdge has another client for oned");
  expectInProgram(/FIREEDGE=\[%1\$s\]/, "FireEdge stores a second factor in another way");
}

// The scripts of a page that is sent in another way would get no nonce, and would not run.
function checkPage() {
  expectInProgram(/text\/html["']\s*\}\)\s*\.end\(/, "FireEdge sends its page in another way");
}

async function check() {
  Server.prototype.listen = () => {};
  process.argv[1] = PROGRAM;
  require("./guards.cjs");
  require(PROGRAM);
  checkRoutes();
  checkSessions();
  checkConsoles();
  await checkConsoleTokens();
  checkEvents();
  checkUserUpdates();
  checkPage();
  return "all guards are attached";
}

// FireEdge's logger would swallow an uncaught error.
check()
  .catch((error) => error.message)
  .then((result) => {
    console.log(result);
    process.exit();
  });

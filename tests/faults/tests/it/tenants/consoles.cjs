// Opens consoles at the same moment, and prints the guest that each one shows. The arguments are FireEdge's answers with their tokens.
// In place of guacd, this file asks the VNC server for its name.
const { once } = require("node:events");
const { createRequire } = require("node:module");
const { connect, createServer } = require("node:net");
// With `node -e`, a constant named setTimeout would hide the global one from all libraries.
const timers = require("node:timers/promises");

const library = createRequire("/usr/lib/one/fireedge/dist/").resolve("opennebula-guacamole");
const WebSocket = createRequire(library)("ws");

async function receive(socket, pattern) {
  let text = "";
  for await (const data of socket.iterator({ destroyOnReturn: false })) {
    if (pattern.test((text += data))) return pattern.exec(text)[1];
  }
}

// FireEdge does not wait for the end of ssh's login.
async function tunnel(port) {
  const socket = connect(port, "127.0.0.1");
  return once(socket, "connect").then(() => socket, () => timers.setTimeout(50, port).then(tunnel));
}

async function guacd(client) {
  client.write("4.args,4.port;");
  const vnc = await tunnel(Number(await receive(client, /connect,\d\.(\d+);/)));
  // The version, no authentication, and a shared desktop.
  vnc.write("RFB 003.008\n\x01\x01");
  client.write(`4.name,5.${await receive(vnc, /\((one-\d)\)/)};`);
}

async function open(token) {
  const query = new URLSearchParams({ token, rangeports: "5900:65536" });
  const socket = new WebSocket(`ws://127.0.0.1:2616/fireedge/guacamole?${query}`);
  const [name] = await Promise.race([once(socket, "message"), once(socket, "close")]);
  return /one-\d/.exec(name)?.[0] ?? "refused";
}

createServer(guacd).listen(4822, "127.0.0.1", async () => {
  const tokens = process.argv.slice(1).map((answer) => JSON.parse(answer).data);
  const shortened = tokens[0].slice(0, -4);
  console.log(...(await Promise.all([...tokens, shortened].map(open))));
  process.exit();
});

// Opens a console, and prints the VNC password that guacd gets, or "refused". The arguments are the socket's URL and the token.
// This file stands in for guacd, and connects to no VNC server. It prints "foreign" if the handshake has the browser's own text.
const { once } = require("node:events");
const { createRequire } = require("node:module");
const { createServer } = require("node:net");

const library = createRequire("/usr/lib/one/fireedge/dist/").resolve("opennebula-guacamole");
const WebSocket = createRequire(library)("ws");

let socket;
let opened;

async function guacd(client) {
  // The answer to the ping shows that FireEdge has read the message before it.
  await opened;
  socket.send("3.nop;");
  socket.ping();
  await once(socket, "pong");
  let received = "";
  client.write("4.args,8.password;");
  client.on("data", (data) => {
    const password = /connect,(\d+\.\w*);/.exec((received += data))?.[1];
    const isOfFireEdge = !/nop|\P{ASCII}/u.test(received);
    if (password) client.write(`4.name,${isOfFireEdge ? password : "7.foreign"};`);
  });
}

createServer(guacd).listen(4822, "127.0.0.1", async () => {
  const url = new URL(process.argv[1]);
  url.searchParams.set("token", process.argv[2]);
  url.searchParams.set("dpi", "ö");
  socket = new WebSocket(url.href);
  opened = once(socket, "open");
  const [message] = await Promise.race([once(socket, "message"), once(socket, "close")]);
  console.log(/name,\d+\.(\w*);/.exec(message)?.[1] ?? "refused");
  process.exit();
});

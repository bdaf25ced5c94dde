// Subscribes an owner and another user to the events of the machine 0, changes that machine, and prints who has got an event.
// The arguments are the two sessions.
const { execFile } = require("node:child_process");
const { once } = require("node:events");
const { createRequire } = require("node:module");
const { promisify } = require("node:util");

const { io } = createRequire("/usr/lib/one/fireedge/dist/")("socket.io-client");

const FIREEDGE = "http://127.0.0.1:2616";
// ZeroMQ drops events until a subscription has arrived, and both subscriptions begin together.
const EVENTS = 4;

async function subscribe(token) {
  const headers = { authorization: `Bearer ${token}`, cookie: `FireedgeToken=${encodeURIComponent(JSON.stringify({ token }))}` };
  const { ok } = await fetch(`${FIREEDGE}/fireedge/api/vm/info/0`, { headers });
  const is70 = (await (await fetch(`${FIREEDGE}/fireedge/api/system/version`, { headers })).text()).includes("7.0.");
  const query = { resource: "VM", id: 0, zone: 0, ...(is70 && { token }) };
  const socket = io(FIREEDGE, { path: "/fireedge/websockets/hooks", query, extraHeaders: headers, forceNew: true });
  const user = { name: ok ? "owner" : "other", events: 0 };
  socket.on("hooks", () => user.events++);
  await once(socket, "connect");
  return user;
}

async function main() {
  const users = await Promise.all(process.argv.slice(1).map(subscribe));
  while (users[0].events < EVENTS) {
    for (const action of ["release", "hold"]) await promisify(execFile)("onevm", [action, "0"]);
  }
  console.log(users.filter(({ events }) => events > 0).map(({ name }) => name).join());
  process.exit();
}

main();

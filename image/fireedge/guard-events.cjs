// A part of guards.cjs. FireEdge sends oned's changes of state to browsers, each with the whole object. This file passes an event
// on only if oned shows its object to the browser's user.
const oned = require("./oned.cjs");

const EVENT = "hooks";

// The objects of oned's events, with their names in the API.
const KINDS = { HOST: "host", IMAGE: "image", NET: "vn", VM: "vm" };

// The last event of each socket. Events wait for each other, so that they keep their order.
const queues = new WeakMap();

// 7.0 has the session in the query, and later releases have it in a cookie.
function sessionOf({ headers, query }) {
  const cookie = /(?:^|;\s*)FireedgeToken=([^;]*)/.exec(headers.cookie ?? "")?.[1];
  return query.token ?? JSON.parse(decodeURIComponent(cookie)).token;
}

async function isVisible({ handshake }, command) {
  const [, object, id] = /^EVENT ([A-Z]+) (\d+)\//.exec(command) ?? [];
  const { zone } = handshake.query;
  const endpoint = oned.endpointOf(zone && zone !== "undefined" ? zone : "0");
  if (!KINDS[object] || !endpoint) return false;
  try {
    await oned.info(oned.loginOfSession(sessionOf(handshake)), KINDS[object], id, endpoint);
    return true;
  } catch {
    // A refusal is the usual outcome for another user's object, and oned logs it.
    return false;
  }
}

function attach(requireOfFireEdge) {
  const { prototype } = requireOfFireEdge("socket.io").Socket;
  const { emit } = prototype;
  prototype.emit = function (name, ...args) {
    if (name !== EVENT) return emit.call(this, name, ...args);
    const send = async () => {
      if (this.connected && (await isVisible(this, args[0].command))) emit.call(this, name, ...args);
    };
    queues.set(this, (queues.get(this) ?? Promise.resolve()).then(send));
    return true;
  };
}

module.exports = { attach };

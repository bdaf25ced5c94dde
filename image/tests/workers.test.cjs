const assert = require("node:assert/strict");
const { test } = require("node:test");

const pod = require("./pod.cjs")({
  release: "7.4.0",
  "etc/one/oned.conf": "MAX_CONN = 5",
  "node_modules/tiny-worker/package.json": '{"version": "2.3.0"}',
  "node_modules/tiny-worker/index.js": "module.exports = class { isForked = true; };",
  "dist/index.worker.js": `let user;
    onmessage = ({ data }) => {
      user = data.config.user;
      if (user === "throws") throw new Error("failed");
      if (user === "exits") process.exit();
      if (user !== "hangs") setImmediate(() => postMessage(user));
    };`,
});
require("../fireedge/workers.cjs");
const Worker = require(`${pod}/node_modules/tiny-worker`);

// The threads do not keep the process alive.
const alive = setInterval(() => {}, 1000);
const call = (user) => new Promise((resolve) => {
  const worker = new Worker(`${pod}/dist/index.worker.js`);
  worker.onmessage = ({ data }) => resolve(data);
  worker.postMessage({ config: { user } });
});

test("each call gets its own answer, also beside calls that hang or fail", { timeout: 60_000 }, async (context) => {
  context.after(() => clearInterval(alive));
  for (let slot = 0; slot < 4; slot++) call("hangs");
  assert.deepEqual(await call("throws"), { err: "failed" });
  assert.deepEqual(await call("exits"), { err: "the worker has exited" });
  const users = Array.from({ length: 50 }, (_, number) => `user-${number}`);
  assert.deepEqual(await Promise.all(users.map(call)), users);
});

test("another script keeps its process", () => assert(new Worker("other.js").isForked));

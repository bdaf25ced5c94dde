// A thread of workers.cjs. It evaluates FireEdge's worker script again for each call, with a `postMessage` that belongs to that call.
// Calls therefore share no variable of the script, and an answer cannot reach another call. They share only the libraries, as the
// requests in FireEdge's main thread do.
const { readFileSync } = require("node:fs");
const http = require("node:http");
const https = require("node:https");
const { createRequire } = require("node:module");
const { compileFunction } = require("node:vm");
const { parentPort, workerData } = require("node:worker_threads");

const { script, connectionsPerZone } = workerData;

// oned serves a limited number of connections at a time. Idle ones, or a burst of calls, would keep other clients waiting.
for (const { globalAgent } of [http, https]) {
  globalAgent.keepAlive = false;
  globalAgent.maxSockets = connectionsPerZone;
}

const requireOfScript = createRequire(script);
const source = `${readFileSync(script, "utf8")}\n;return onmessage;`;
const evaluate = compileFunction(source, ["require", "postMessage", "onmessage"], { filename: script });

parentPort.on("message", ({ id, message }) => {
  const postMessage = (data) => parentPort.postMessage({ id, answer: JSON.stringify({ data }) });
  try {
    evaluate(requireOfScript, postMessage)(JSON.parse(message));
  } catch (error) {
    logFailure(error);
    postMessage({ err: error.message });
  }
});

// The failure of one call must not end the calls of other users.
process.on("uncaughtException", logFailure);

// Libraries append the value that they refuse to their messages, and it can be a template with passwords.
function logFailure(error) {
  console.error(`workers: a call has failed: ${/^[^:"'\n]{0,100}/.exec(error.message)[0]}`);
}

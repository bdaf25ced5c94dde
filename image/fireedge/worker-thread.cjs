// A thread of workers.cjs. It evaluates FireEdge's worker script again for each call, with a `postMessage` that belongs to that call.
// Calls therefore share no variable of the script, and an answer cannot reach another call. They share only the libraries, as the
// requests in FireEdge's main thread do.
const { AsyncLocalStorage } = require("node:async_hooks");
const { readFileSync } = require("node:fs");
const http = require("node:http");
const https = require("node:https");
const { createRequire } = require("node:module");
const { compileFunction } = require("node:vm");
const { parentPort, workerData } = require("node:worker_threads");

const { script } = workerData;

// Calls that only read, so a process can repeat them.
const LIST = /pool\.(info\w*|monitoring|accounting|showback)$|\.monitoring$|^hooklog\.info$/;

// A thread answers no other call while it converts a list. This is about 400 virtual machines.
const MAX_LIST_BYTES = 512 * 1024;

// Without TCP's probes, a connection to a zone whose node is lost would stay open for ever.
const KEEP_ALIVE_MILLISECONDS = 15_000;

// During a call for a list: the function that leaves the list to a process.
const currentList = new AsyncLocalStorage();

for (const protocol of [http, https]) {
  // oned serves a limited number of connections at a time. Idle ones would keep other clients waiting.
  protocol.globalAgent.keepAlive = false;
  const { request } = protocol;
  protocol.request = (...args) => watch(request(...args), currentList.getStore());
}

function watch(request, giveUp) {
  request.setSocketKeepAlive(true, KEEP_ALIVE_MILLISECONDS);
  return request.on("response", (response) => {
    if (!giveUp || Number(response.headers["content-length"]) <= MAX_LIST_BYTES) return;
    giveUp();
    response.destroy();
  });
}

const requireOfScript = createRequire(script);
const source = `${readFileSync(script, "utf8")}\n;return onmessage;`;
const evaluate = compileFunction(source, ["require", "postMessage", "onmessage"], { filename: script });

parentPort.on("message", ({ id, message }) => {
  const postMessage = (data) => parentPort.postMessage({ id, answer: JSON.stringify({ data }) });
  try {
    const event = JSON.parse(message);
    const giveUp = LIST.test(event.data?.config?.command) && (() => parentPort.postMessage({ id, answer: "null" }));
    currentList.run(giveUp, evaluate(requireOfScript, postMessage), event);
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

// Loaded into FireEdge. FireEdge starts a Node.js process for each call that it relays to oned, with the library tiny-worker. This file
// replaces the library's class by one that runs the same script in a few lasting threads (worker-thread.cjs).
// Long lists keep their process, which delays no other call and gives its memory back.
const { readFileSync } = require("node:fs");
const { createRequire } = require("node:module");
const { dirname, join } = require("node:path");
const { setFlagsFromString } = require("node:v8");
const { runInNewContext } = require("node:vm");
const { Worker } = require("node:worker_threads");

// In these releases, a worker gets one message and sends one answer (src/server/utils/index.worker.js).
const KNOWN_RELEASES = /^7\.[024]\./;
const KNOWN_LIBRARY = "2.3.0";

// One thread can convert a list while the other answers small calls.
const DEFAULT_THREADS = 2;
const MAX_THREADS = 16;

// oned serves `MAX_CONN` connections at a time. The rest of them stays free for probes, drivers and other clients.
const SHARE_OF_CONNECTIONS = 0.8;
const DEFAULT_MAX_CONN = 15;

// A call that takes longer waits for something else than oned, such as a web server or a lost zone.
const SLOT_MILLISECONDS = 1000;

// For this long, a user's list that was too long goes straight to a process, so that oned does not make it twice.
const LONG_LIST_MILLISECONDS = 10 * 60 * 1000;

// V8 lets a heap grow to four times its live data between collections. Collecting earlier makes up for the threads' memory.
const PROCESS_OPTIONS = ["--heap-growing-percent=20", "--max-semi-space-size=4", "--require", join(__dirname, "worker-process.cjs")];

// FireEdge has passed a list on after this time.
const COLLECT_AFTER_MILLISECONDS = 1000;

const NO_ANSWER = { data: { err: "the worker has exited" } };

// Spreads a burst of calls to one zone. A slow call gives its slot up, so that it blocks nobody.
class Slots {
  #free;
  #waiting = [];

  constructor(count) {
    this.#free = count;
  }

  async during(work) {
    if (this.#free-- <= 0) await new Promise((resolve) => this.#waiting.push(resolve));
    const result = work();
    let timer;
    await Promise.race([result.catch(() => {}), new Promise((resolve) => (timer = setTimeout(resolve, SLOT_MILLISECONDS)))]);
    clearTimeout(timer);
    this.#free++;
    this.#waiting.shift()?.();
    return result;
  }
}

// A thread has any number of calls at a time, so calls to a zone that does not answer delay no others.
class Thread {
  #worker;
  #nextId = 0;
  // The function that takes the answer, by the id of each call that has none yet.
  #waiting = new Map();
  hasExited = false;

  constructor(workerData) {
    this.#worker = new Worker(join(__dirname, "worker-thread.cjs"), { workerData, execArgv: [] });
    this.#worker.on("message", ({ id, answer }) => this.#finish(id, JSON.parse(answer)));
    this.#worker.on("error", (error) => console.error(`workers: a thread has failed: ${error.message}`));
    this.#worker.on("exit", () => {
      this.hasExited = true;
      for (const id of this.#waiting.keys()) this.#finish(id, NO_ANSWER);
    });
    this.#worker.unref();
  }

  get calls() {
    return this.#waiting.size;
  }

  // The answer is null for a list that is too long for a thread.
  call(data) {
    const id = this.#nextId++;
    // tiny-worker passes messages as JSON too.
    this.#worker.postMessage({ id, message: JSON.stringify({ data }) });
    return new Promise((resolve) => this.#waiting.set(id, resolve));
  }

  #finish(id, answer) {
    const onAnswer = this.#waiting.get(id);
    this.#waiting.delete(id);
    onAnswer?.(answer);
  }
}

// Returns a class with the part of tiny-worker's interface that FireEdge uses. Other scripts get the library's own class.
function sharedWorkerClass(ForkedWorker, script, maxThreads) {
  const slotsPerZone = Math.max(1, Math.floor(configuredMaxConn() * SHARE_OF_CONNECTIONS));
  const zones = new Map();
  const longLists = new Set();
  let threads = [];
  // FireEdge's copies of a long list would still be in memory when the next list arrives.
  setFlagsFromString("--expose-gc");
  const collection = setTimeout(runInNewContext("gc"), COLLECT_AFTER_MILLISECONDS).unref();

  function leastBusyThread() {
    threads = threads.filter((thread) => !thread.hasExited);
    if (threads.length < maxThreads && threads.every((thread) => thread.calls > 0)) {
      threads.push(new Thread({ script }));
    }
    return threads.reduce((best, thread) => (thread.calls < best.calls ? thread : best));
  }

  function callInProcess(data) {
    // The library sends JSON texts, which the default serialization would copy into JSON again.
    const options = { execArgv: [...process.execArgv, ...PROCESS_OPTIONS], serialization: "advanced" };
    const worker = new ForkedWorker(script, [], options);
    worker.postMessage(data);
    return new Promise((resolve) => {
      worker.onmessage = resolve;
      worker.onerror = () => resolve(NO_ANSWER);
      worker.child.on("close", worker.onerror);
    }).finally(() => {
      worker.terminate();
      collection.refresh();
    });
  }

  async function call(data) {
    const { rpc, user, command, paramsCommand } = data?.config ?? {};
    const key = JSON.stringify([rpc, user, command, paramsCommand]);
    if (!zones.has(rpc)) zones.set(rpc, new Slots(slotsPerZone));
    const slots = zones.get(rpc);
    if (!longLists.has(key)) {
      const answer = await slots.during(async () => leastBusyThread().call(data));
      if (answer) return answer;
      longLists.add(key);
      setTimeout(() => longLists.delete(key), LONG_LIST_MILLISECONDS).unref();
    }
    return slots.during(async () => callInProcess(data));
  }

  return class {
    constructor(...args) {
      if (args.length !== 1 || args[0] !== script) return new ForkedWorker(...args);
    }

    postMessage(data) {
      call(data)
        .catch((error) => ({ data: { err: error.message } }))
        .then((answer) => this.onmessage?.(answer));
    }

    terminate() {
      this.onmessage = undefined;
    }
  };
}

// The other zones of a federation are assumed to have the same limit.
function configuredMaxConn() {
  const setting = /^\s*MAX_CONN\s*=\s*"?(\d+)/im.exec(readFileSync("/etc/one/oned.conf", "utf8"));
  return Number(setting?.[1] ?? DEFAULT_MAX_CONN);
}

function configuredThreads() {
  const text = process.env.WORKER_THREADS?.trim() || String(DEFAULT_THREADS);
  if (/^\d+$/.test(text) && Number(text) <= MAX_THREADS) return Number(text);
  throw new Error(`WORKER_THREADS is "${text}", and must be a number from 0 to ${MAX_THREADS}`);
}

function install(program) {
  const maxThreads = configuredThreads();
  if (maxThreads === 0) return;
  const requireOfFireEdge = createRequire(program);
  const release = readFileSync(join(__dirname, "release"), "utf8").trim();
  const { version } = requireOfFireEdge("tiny-worker/package.json");
  if (!KNOWN_RELEASES.test(release) || version !== KNOWN_LIBRARY) {
    throw new Error(`FireEdge ${release} with tiny-worker ${version} is not known to work with shared threads`);
  }
  const ForkedWorker = requireOfFireEdge("tiny-worker");
  const library = require.cache[requireOfFireEdge.resolve("tiny-worker")];
  library.exports = sharedWorkerClass(ForkedWorker, join(dirname(program), "index.worker.js"), maxThreads);
  require("./views-first.cjs");
}

// The processes that FireEdge forks load this file too.
if (process.argv[1]?.endsWith("/dist/index.js")) {
  try {
    install(process.argv[1]);
  } catch (error) {
    console.warn(`workers: FireEdge starts a process for each call: ${error.message}`);
  }
}

// A part of guard-routes.cjs. For some routes, FireEdge runs a command as oneadmin, and answers nobody until it ends. This file runs
// that command as the user and in the background. It calls the route's handler twice: to learn the command, and with its result.
const childProcess = require("node:child_process");
const { join } = require("node:path");
const { loginOf } = require("./oned.cjs");

// Takes the place of spawnSync while a handler runs.
let substitute;

// The last command of each user. Each command is a Ruby process, so a user gets one at a time.
const queues = new Map();

function withSubstitute(spawnSync, work) {
  substitute = spawnSync;
  try {
    work();
  } finally {
    substitute = undefined;
  }
}

// Resolves with a result as that of spawnSync.
function run([program, args], { user, password }) {
  const env = { ...process.env, RUBYOPT: `${process.env.RUBYOPT ?? ""} -r${join(__dirname, "save_template.rb")}` };
  return new Promise((resolve) => {
    const onExit = (error, stdout, stderr) => resolve({ status: error ? 1 : 0, stdout, stderr });
    const words = [...args, "--user", user, "--password", password];
    childProcess.execFile(program, words, { env, encoding: "buffer" }, onExit).stdin.end();
  });
}

function enqueue(user, work) {
  const result = (queues.get(user) ?? Promise.resolve()).then(work, work);
  queues.set(user, result);
  return result.finally(() => queues.get(user) === result && queues.delete(user));
}

// `handler` must run at most one command, and leave its answer to the next handler.
function inBackground(handler) {
  return (request, response, next) => {
    let command;
    const record = (...call) => void (command = call);
    withSubstitute(record, () => handler(request, response, () => {}));
    if (!command) return next();
    const login = loginOf(request);
    enqueue(login.user, () => run(command, login))
      .then((result) => withSubstitute(() => result, () => handler(request, response, next)))
      .catch(next);
  };
}

function attach() {
  const { spawnSync } = childProcess;
  childProcess.spawnSync = (...call) => (substitute ?? spawnSync)(...call);
}

module.exports = { attach, inBackground };

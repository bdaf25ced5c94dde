// Gives a test a folder in place of the pod, with FireEdge's program at dist/index.js.
const fs = require("node:fs");
const { tmpdir } = require("node:os");
const { dirname, join } = require("node:path");

module.exports = function createPod(files) {
  const pod = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "pod-")));
  // The code under test has listeners of its own for the exit, which must run first.
  process.once("beforeExit", () => process.on("exit", () => fs.rmSync(pod, { recursive: true })));
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(pod, name)), { recursive: true });
    fs.writeFileSync(join(pod, name), text);
  }
  const inPod = (path) => (typeof path === "string" ? path.replace(/^(?=\/(run|etc)\/one)|^.*\/fireedge(?=\/release$)/, pod) : path);
  const redirect = (owner, name, original = owner[name]) => (owner[name] = (...args) => original(...args.map(inPod)));
  for (const name of ["exists", "mkdir", "readFile", "readdir", "readlink", "symlink", "unlink"]) redirect(fs, `${name}Sync`);
  redirect(fs.promises, "rm");
  process.argv[1] = join(pod, "dist/index.js");
  return pod;
};

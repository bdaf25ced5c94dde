const assert = require("node:assert/strict");
const { channel } = require("node:diagnostics_channel");
const { EventEmitter } = require("node:events");
const fs = require("node:fs");
const { PassThrough } = require("node:stream");
const { test } = require("node:test");
const { setImmediate } = require("node:timers/promises");

const pod = require("./pod.cjs")({ "node_modules/multer/index.js": "class Storage {}; exports.diskStorage = () => new Storage();" });
require("../fireedge/uploads.cjs");
channel("http.server.request.start").publish({});
const headers = { referer: "/fireedge/sunstone" };

// `finish` ends the transfer in some way.
function upload(finish) {
  const folder = fs.mkdtempSync(`${pod}/uploads-`);
  const storage = require(`${pod}/node_modules/multer`).diskStorage();
  storage.getDestination = (_request, _file, done) => done(null, folder);
  const [stream, socket] = [new PassThrough(), new EventEmitter()];
  return new Promise((resolve) => {
    storage._handleFile({ headers, socket, res: new EventEmitter() }, { stream }, (error, { path }) => resolve({ error, path, folder }));
    stream.write("data");
    finish(stream, socket);
  });
}

test("a cancelled or too large upload leaves no file", async () => {
  for (const finish of [(_stream, socket) => socket.emit("close"), (stream) => stream.emit("limit")]) {
    const { error, folder } = await upload(finish);
    assert(error);
    assert.deepEqual(fs.readdirSync(folder), []);
  }
});

test("a complete upload stays unless oned refuses its image", { timeout: 60_000 }, async ({ signal }) => {
  const paths = [];
  for (const statusCode of [200, 500, 404]) {
    const { path } = await upload((stream) => stream.end());
    const request = { headers, originalUrl: "/fireedge/api/image/allocate", body: { template: `PATH=${path}` } };
    channel("http.server.response.finish").publish({ request, response: { statusCode } });
    paths.push(path);
  }
  while (fs.existsSync(paths[2])) await setImmediate(null, { signal });
  for (const path of paths.slice(0, 2)) assert.equal(fs.readFileSync(path, "utf8"), "data");
});

// Loaded into FireEdge. FireEdge 7.0 to 7.4 stores uploads with multer 1.4.3, which leaves the file of a failed upload on the volume,
// and keeps that of a cancelled one open. This file replaces the function with which multer writes a file, so that only successful
// uploads stay. The timer clean-uploads removes those later (crates/onepod-cloud/src/uploads.rs).
const { randomBytes } = require("node:crypto");
const { subscribe } = require("node:diagnostics_channel");
const fs = require("node:fs");
const { createRequire } = require("node:module");
const { basename, join, resolve } = require("node:path");
const { promisify } = require("node:util");

// A file has this suffix until it is complete. clean-uploads knows it too.
const PARTIAL_SUFFIX = ".onepod-partial";
// Has a link to each partial file of this pod. Other partial files may belong to a front-end that shares the volume.
const PARTIAL_LINKS = "/run/one/partial-uploads";
// FireEdge's statuses for an expired session and for an error message of oned. After a 500, oned may have created the image.
const REFUSALS = [401, 404];

// The paths that Sunstone has uploaded and not yet passed to oned.
const awaitingImage = new Set();
// The result of `watchUpload` for each request with files.
const uploads = new WeakMap();
let isInstalled = false;

// Waiting for a request keeps this code out of the processes that FireEdge forks for its API calls. onepod's probe sends the first one.
subscribe("http.server.request.start", () => {
  if (isInstalled) return;
  isInstalled = true;
  try {
    fs.mkdirSync(PARTIAL_LINKS, { recursive: true });
    Object.getPrototypeOf(createRequire(process.argv[1])("multer").diskStorage({}))._handleFile = handleFile;
    process.once("exit", removePartialFiles);
    removePartialFiles();
  } catch (error) {
    console.error(`uploads: failed uploads may keep their space: ${error.message}`);
  }
});

// Sunstone asks for an image once, and uploads the file again for the next attempt. Other clients may use a path a second time.
subscribe("http.server.response.finish", ({ request, response }) => {
  const template = request.body?.template;
  if (!request.originalUrl?.startsWith("/fireedge/api/image/allocate") || typeof template !== "string") return;
  for (const path of awaitingImage) {
    if (!template.includes(path)) continue;
    awaitingImage.delete(path);
    if (isFromSunstone(request) && REFUSALS.includes(response.statusCode)) discard(path, "its image was refused");
  }
});

function isFromSunstone(request) {
  return request.headers.referer?.includes("/fireedge/sunstone");
}

// `_handleFile` of multer's storage engines.
function handleFile(request, file, callback) {
  if (!uploads.has(request)) uploads.set(request, watchUpload(request));
  const upload = uploads.get(request);
  upload.incompleteFiles++;
  file.stream.on("error", upload.fail);
  file.stream.once("limit", () => upload.fail(new Error("the file is larger than max_upload_file_size (uploads.maxSize in the chart)")));
  promisify(this.getDestination)(request, file).then(async (destination) => {
    const filename = randomBytes(16).toString("hex");
    const path = join(destination, filename);
    try {
      const size = await store(file.stream, path, upload.failure);
      upload.incompleteFiles--;
      if (isFromSunstone(request)) awaitingImage.add(path);
      upload.failure.then((error) => discard(path, error.message));
      callback(null, { destination, filename, path, size });
    } catch (error) {
      console.warn(`uploads: discarded an incomplete upload: ${error.message}`);
      upload.fail(error);
      file.stream.resume();
      // multer removes a file that was too large, and throws without its path.
      callback(error, { path });
    }
  }, callback);
}

// The files of a request succeed or fail together. `failure` resolves with the first error, and never for a successful upload.
function watchUpload({ socket, res: response }) {
  const upload = { incompleteFiles: 0 };
  upload.failure = new Promise((fail) => (upload.fail = fail));
  const closed = () => upload.fail(new Error("the connection was closed"));
  if (socket.destroyed) closed();
  socket.once("close", closed);
  response.once("finish", () => {
    socket.off("close", closed);
    // FireEdge answers with 200 when multer gives up on one of several files.
    if (response.statusCode >= 400 || upload.incompleteFiles > 0) upload.fail(new Error("FireEdge has refused the request"));
  });
  return upload;
}

// Writes all of the content to the path and returns its size, or throws and leaves nothing.
async function store(content, path, failure) {
  const partial = resolve(path + PARTIAL_SUFFIX);
  const link = join(PARTIAL_LINKS, basename(path));
  fs.symlinkSync(partial, link);
  try {
    const output = fs.createWriteStream(partial);
    failure.then((error) => output.destroy(error));
    // An open file keeps its space, and NFS may report a full volume only when the file is closed.
    await new Promise((done, fail) => content.pipe(output).on("error", fail).on("close", done));
    await fs.promises.rename(partial, path);
    return output.bytesWritten;
  } finally {
    await remove(partial);
    await remove(link);
  }
}

function discard(path, reason) {
  console.warn(`uploads: removing ${path}: ${reason}`);
  awaitingImage.delete(path);
  remove(path);
}

function remove(path) {
  return fs.promises.rm(path, { force: true }).catch((error) => console.error(`uploads: ${error.message}`));
}

// Runs when FireEdge exits, and at its start in case it was killed.
function removePartialFiles() {
  for (const name of fs.readdirSync(PARTIAL_LINKS)) {
    const link = join(PARTIAL_LINKS, name);
    fs.rmSync(fs.readlinkSync(link), { force: true });
    fs.unlinkSync(link);
  }
}

// Loaded into a process of workers.cjs, which converts one long list. It saves memory in the XML-RPC library.
const { createRequire } = require("node:module");

const MAX_FAULT_BYTES = 64 * 1024;

try {
  const { prototype } = createRequire(process.argv[1])("xmlrpc/lib/deserializer");
  const { onText, deserializeMethodResponse } = prototype;
  // The library appends to its texts piece by piece, and V8 keeps a node for each piece. A copy is one flat string.
  prototype.onText = function (text) {
    onText.call(this, structuredClone(text));
  };
  // The client's listener keeps the whole answer, which FireEdge reads only for the text of a fault.
  prototype.deserializeMethodResponse = function (response, callback) {
    if (Number(response.headers["content-length"]) > MAX_FAULT_BYTES) response.removeAllListeners("data");
    deserializeMethodResponse.call(this, response, callback);
  };
} catch (error) {
  console.warn(`workers: a long list takes more memory: ${error.code}`);
}

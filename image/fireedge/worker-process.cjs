// Loaded into a process of workers.cjs, which converts one long list. The XML-RPC library appends to its texts piece by piece, and V8
// keeps a node for each piece. A copy is one flat string.
const { createRequire } = require("node:module");

try {
  const { prototype } = createRequire(process.argv[1])("xmlrpc/lib/deserializer");
  const { onText } = prototype;
  prototype.onText = function (text) {
    onText.call(this, structuredClone(text));
  };
} catch (error) {
  console.warn(`workers: a long list takes more memory: ${error.code}`);
}

// A part of guards.cjs. The token of a console names its host and port. FireEdge encrypts it without a signature, and reads it as 7-bit
// text. This file signs the token, in a field that other front-ends ignore, and keeps a tenant's text inside its own value.
const { createDecipheriv, createHash, createHmac, timingSafeEqual } = require("node:crypto");
const fs = require("node:fs");

const TOKEN_PREFIX = btoa('{"iv":');

const parse = (token) => JSON.parse(Buffer.from(token, "base64"));
const key = () => globalThis.paths.FIREEDGE_KEY;
const signatureOf = (iv, value) => createHmac("sha256", key()).update(JSON.stringify(["onepod console", iv, value])).digest();

// A handler of the route that gives out tokens. That route can also answer with a file for a desktop client.
function signAnswer(_request, response, next) {
  const { json } = response;
  response.json = (body) => {
    if (response.statusCode !== 200 || !body?.data?.startsWith?.(TOKEN_PREFIX)) return json.call(response, body);
    const token = parse(body.data);
    return json.call(response, { ...body, data: btoa(JSON.stringify({ ...token, signature: signatureOf(token.iv, token.value).toString("hex") })) });
  };
  next();
}

// The Sunstone of another zone makes tokens for this zone's guests, and may run from the plain packages.
function isFederated() {
  return /^[^#\n]*\bMODE\s*=\s*"?(MASTER|SLAVE)\b/im.test(fs.readFileSync("/etc/one/oned.conf", "utf8"));
}

// FireEdge derives the same vector for all tokens (7.0 to 7.4, `encryptConnection`).
function fixedVector() {
  return createHash("sha256").update(Buffer.from(key(), "hex")).digest().subarray(0, 16);
}

function open(token) {
  const { iv, value, signature } = parse(token);
  const isTrusted = signature ? timingSafeEqual(Buffer.from(signature, "hex"), signatureOf(iv, value)) : isFederated();
  if (!isTrusted) throw new Error("the token has no valid signature: open the console again");
  const decipher = createDecipheriv("aes-256-cbc", key(), signature ? Buffer.from(iv, "base64") : fixedVector());
  const bytes = Buffer.concat([decipher.update(value, "base64"), decipher.final()]);
  // The library tells guacd the right length only for 7-bit values.
  const narrow = (_name, item) => (typeof item === "string" ? Buffer.from(item).toString("ascii") : item);
  return JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes), narrow);
}

function attach(requireOfFireEdge) {
  requireOfFireEdge("opennebula-guacamole/lib/Crypt.js").prototype.decrypt = open;
}

module.exports = { attach, signAnswer };

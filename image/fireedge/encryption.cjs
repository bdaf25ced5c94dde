// A part of guards.cjs. It encrypts a text that a browser only carries, and must neither read nor change.
const { createCipheriv, createDecipheriv, createHmac, randomBytes } = require("node:crypto");

const CIPHER = "aes-256-gcm";
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

// `purpose` must have no dot, so that it is no text that FireEdge would sign with the same secret.
function deriveKey(secret, purpose) {
  return createHmac("sha256", secret).update(purpose).digest();
}

function encrypt(text, key) {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce);
  return Buffer.concat([nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]).toString("base64url");
}

// Throws unless `encrypt` has made the text with this key.
function decrypt(encrypted, key) {
  const bytes = Buffer.from(encrypted, "base64url");
  const decipher = createDecipheriv(CIPHER, key, bytes.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]).toString();
}

module.exports = { decrypt, deriveKey, encrypt };

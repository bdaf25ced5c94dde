// A part of guards.cjs. FireEdge's session is signed but readable, and its claim `jti` is a token of serveradmin. This file encrypts
// that claim with FireEdge's key, so that only FireEdge can present the token to oned.
const { decrypt, deriveKey, encrypt } = require("./encryption.cjs");

function withToken(claims, convert, secret) {
  return claims.jti ? { ...claims, jti: convert(claims.jti, deriveKey(secret, "onepod session")) } : claims;
}

function attach(requireOfFireEdge) {
  const jwt = requireOfFireEdge("jwt-simple");
  const { encode, decode } = jwt;
  jwt.encode = (claims, key, ...rest) => encode(withToken(claims, encrypt, key), key, ...rest);
  jwt.decode = (session, key, ...rest) => withToken(decode(session, key, ...rest), decrypt, key);
}

module.exports = { attach };

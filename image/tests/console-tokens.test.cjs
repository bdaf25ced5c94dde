const assert = require("node:assert/strict");
const { createCipheriv, createHash } = require("node:crypto");
const fs = require("node:fs");
const { test } = require("node:test");
const { attach, signAnswer } = require("../fireedge/console-tokens.cjs");

const KEY = "0123456789abcdef".repeat(2);
globalThis.paths = { FIREEDGE_KEY: KEY };
class Crypt {}
attach(() => Crypt);
const open = (token) => new Crypt().decrypt(token);

function unsigned(settings) {
  const iv = createHash("sha256").update(KEY, "hex").digest().subarray(0, 16);
  const cipher = createCipheriv("aes-256-cbc", KEY, iv);
  return btoa(JSON.stringify({ iv: iv.toString("base64"), value: cipher.update(JSON.stringify(settings), "utf8", "base64") + cipher.final("base64") }));
}

function answer(data) {
  const response = { statusCode: 200, json: (body) => body.data };
  signAnswer({}, response, () => {});
  return response.json({ data });
}

test("a signature is valid only for its own token", () => {
  const [own, other] = [5900, 5901].map((port) => JSON.parse(atob(answer(unsigned({ port })))));
  assert.deepEqual(open(btoa(JSON.stringify(own))), { port: 5900 });
  assert.throws(() => open(btoa(JSON.stringify({ ...own, value: other.value }))), /no valid signature/);
});

test("no character leaves its value", () => {
  const password = String.fromCodePoint(...Array(0x800).keys());
  assert.deepEqual(Object.keys(open(answer(unsigned({ port: 5900, password })))), ["port", "password"]);
});

test("only a federation accepts a token without a signature", ({ mock }) => {
  let mode = "STANDALONE";
  mock.method(fs, "readFileSync", () => `# MODE = MASTER\nFEDERATION = [\n  MODE = "${mode}" ]`);
  assert.throws(() => open(unsigned({})), /no valid signature/);
  mode = "SLAVE";
  assert.deepEqual(open(unsigned({})), {});
});

test("a file for a desktop client stays as it is", () => {
  assert.equal(answer(btoa("Host=a")), btoa("Host=a"));
});

const assert = require("node:assert/strict");
const { test } = require("node:test");

const response = { cookie: (_name, value) => value };
const cache = { express: { exports: { response } }, "cookie-parser": { exports: () => (_request, _response, next) => next() } };
require("../fireedge/guard-saml.cjs").attach(Object.assign((name) => cache[name].exports, { cache, resolve: String }));

function userOf(cookie) {
  const request = { cookies: { saml_user: cookie } };
  cache["cookie-parser"].exports()(request, response, () => {});
  return request.cookies.saml_user;
}

test("only the browser with the last assertion finishes a login", () => {
  const [earlier, last] = [1, 2].map(() => response.cookie("saml_user", "urn:tenant"));
  assert.equal(userOf(last), "urn:tenant");
  for (const cookie of [earlier, "urn:tenant", ["urn:tenant"], undefined]) assert.equal(userOf(cookie), undefined);
  assert.equal(response.cookie("language", "en"), "en");
});

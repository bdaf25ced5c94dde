const assert = require("node:assert/strict");
const { test } = require("node:test");

// In place of FireEdge's client for oned.
class Client {
  methodCall(_method, _parameters, callback) {
    callback(null);
  }
}
require("../fireedge/guard-user-updates.cjs").attach(() => Client);

for (const [login, template, isSent] of [
  ["serveradmin:serveradmin:token", "FIREEDGE=[LANG=de, TWO_FACTOR_AUTH_SECRET=A]", true],
  ["serveradmin:serveradmin:token", "FIREEDGE=[LANG=], TWO_FACTOR_AUTH_SECRET=A]", false],
  ["serveradmin:anna:token", "SUNSTONE=[LANG=de]", true],
]) {
  test(`${login} ${template}`, async ({ mock }) => {
    mock.method(console, "error", () => {});
    const error = await new Promise((resolve) => new Client().methodCall("one.user.update", [login, 2, template, 1], resolve));
    assert.equal(error === null, isSent);
  });
}

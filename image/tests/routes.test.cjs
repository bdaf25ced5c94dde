const assert = require("node:assert/strict");
const childProcess = require("node:child_process");
const fs = require("node:fs/promises");
const { tmpdir } = require("node:os");
const { join } = require("node:path");
const { test } = require("node:test");
const standInForOned = require("./oned.cjs");

// In place of FireEdge's library.
class Route {}
for (const method of ["get", "post", "put", "delete"]) Route.prototype[method] = (...handlers) => handlers;
// oned lets only anna see a machine, and only she is an administrator. The session of dora has ended.
standInForOned((user, kind) => {
  if (kind === "user") return user !== "dora" && { USER: { GROUPS: { ID: user === "anna" ? ["1", "0"] : "100" } } };
  return user === "anna" && {};
});
require("../fireedge/guard-routes.cjs").attach(() => ({ Route }));

// Resolves with the status of a guard, or else with the result of `work`.
function send(route, request, work = () => "passed") {
  const [method, path] = route.split(" ");
  return new Promise((resolve, reject) => {
    let result;
    const handler = (_request, _response, next) => next(void (result = work()));
    const [, ...handlers] = Route.prototype[method].call({ path }, "checkSession", handler, () => resolve(result));
    const response = { setHeader() {}, status: (status) => ({ json: () => resolve(status) }) };
    const next = (error) => (error ? reject(error) : handlers.shift()({ query: {}, params: { id: "7" }, ...request }, response, next));
    next();
  });
}

const as = (user) => ({ auth: { user, password: "token" } });
const save = (user, script) => send("post /vm/save/:id", as(user), () => childProcess.spawnSync("sh", ["-c", script, "sh"]));

for (const [route, request, expected] of [
  ["delete /files", { query: { file: "sunstone/2/a.ö b" } }, "passed"],
  ["delete /files", { query: { file: "sunstone/2/a/.." } }, 400],
  ["delete /files", { query: { file: "/a" } }, 400],
  ["delete /files", { query: { file: ["a"] } }, 400],
  ["get /system/profiles", { query: { id: "a/b" } }, 400],
  ["post /vm/save/:id", { body: { name: "Größe 1 (neu)" } }, "passed"],
  ["post /vm/save/:id", { body: { name: "--help" } }, 400],
  ["get /vm/:id/logs", as("anna"), "passed"],
  ["get /vm/:id/logs", as("ben"), 404],
  ["get /vm/:id/guacamole/:type", { headers: { authorization: "Bearer anna" } }, "passed"],
  ["get /vm/:id/guacamole/:type", { headers: { authorization: "Bearer ben" } }, 404],
  ["get /files/show", { query: { token: "ben" } }, "passed"],
  ["get /files/show", { query: { token: "dora" }, headers: { authorization: "Bearer ben" } }, 404],
  ["get /files/show", as("ben"), "passed"],
  ["post /host/flush/:id", as("anna"), "passed"],
  ["post /host/flush/:id", as("ben"), 404],
]) {
  test(`${route} ${JSON.stringify(request)}`, async () => assert.equal(await send(route, request), expected));
}

// What the browser gets if FireEdge answers with this data.
function answer(path, data) {
  const response = { statusCode: 200, json: (body) => body.data };
  const [, guard] = Route.prototype.get.call({ path }, "checkSession");
  guard({}, response, () => {});
  return response.json({ data });
}

test("a user gets only the devices of hosts, and only the name of a cluster", () => {
  const shown = { ID: "0", HOST_SHARE: { PCI_DEVICES: { PCI: { CLASS: "0200" } } } };
  const host = { ...shown, TEMPLATE: { NOTE: "private" } };
  for (const [hosts, expected] of [[host, [shown]], [[host, host], [shown, shown]], [undefined, []]]) {
    assert.deepEqual(answer("/hostpool/admininfo", { HOST_POOL: { HOST: hosts } }), { HOST_POOL: { HOST: expected } });
  }
  assert.deepEqual(answer("/cluster/admininfo/:id", { ID: "0", NAME: "a", TEMPLATE: { NOTE: "private" } }), { ID: "0", NAME: "a" });
});

test("the comments of a ticket are text", () => {
  const comments = [{ body: "1 < 2\n&", html_body: "<p>1 &lt; 2</p>" }, { html_body: "<b>" }];
  const shown = answer("/zendesk/comments/:id", [{ comments }])[0].comments;
  assert.deepEqual(shown.map((comment) => comment.html_body), ["1 &#60; 2<br>&#38;", "&#60;b&#62;"]);
});

test("a command runs as its user, and FireEdge gets its failure", async () => {
  const { status, stderr } = await save("anna", 'echo "$@" >&2; exit 1');
  assert.deepEqual([status, String(stderr)], [1, "--user anna --password token\n"]);
});

test("a command holds up only its user's next one", async (context) => {
  const folder = await fs.mkdtemp(join(tmpdir(), "routes-"));
  context.after(() => fs.rm(folder, { recursive: true }));
  childProcess.spawnSync("mkfifo", [join(folder, "copy")]);
  const results = await Promise.all([
    save("anna", `cd '${folder}'; timeout 60 cat copy >>order`),
    save("anna", `cd '${folder}'; cat order`),
    save("ben", `cd '${folder}'; echo copied | timeout 60 tee copy`),
  ]);
  assert.equal(String(results[1].stdout), "copied\n");
});

// The files that change FireEdge's HTTP server.
const assert = require("node:assert/strict");
const { once } = require("node:events");
const { createServer } = require("node:http");
const { connect } = require("node:net");
const { text } = require("node:stream/consumers");
const { test } = require("node:test");

require("../fireedge/guard-scripts.cjs").attach();
for (const name of ["keep-alive", "request-timeout", "views-first"]) require(`../fireedge/${name}.cjs`);

async function send(head) {
  const answer = (request, response) => request.resume().on("end", () => response.end("<head></head><script></script>"));
  const server = createServer({ requestTimeout: 200 }, answer).listen(0, "127.0.0.1");
  await once(server, "listening");
  const client = connect(server.address().port, "127.0.0.1");
  client.write(`${head}\r\nHost: localhost\r\nConnection: close\r\n\r\n`);
  return [await text(client), server.close()];
}

test("only Sunstone's page gets the script that orders its requests", async () => {
  assert.match((await send("GET /fireedge/sunstone/vm HTTP/1.1"))[0], /<head><script /);
  assert.match((await send("GET /fireedge/api/vm HTTP/1.1"))[0], /<head><\/head>/);
});

test("each page allows only its own scripts", async () => {
  const nonces = new Set();
  for (const path of ["/fireedge/sunstone", "/fireedge/sunstone/vm", "/FireEdge/Sunstone"]) {
    const [page] = await send(`GET ${path} HTTP/1.1`);
    const [, nonce] = /^Content-Security-Policy: script-src 'nonce-(.{24})' 'strict-dynamic'/m.exec(page);
    assert.deepEqual(new Set(page.match(/<script.*?>/g)), new Set([`<script nonce="${nonce}">`]));
    nonces.add(nonce);
  }
  assert.equal(nonces.size, 3);
});

test("an idle connection outlasts that of a proxy", async () => {
  assert((await send("GET / HTTP/1.1"))[1].keepAliveTimeout > 600_000);
});

test("a request whose body never arrives is ended", async () => {
  assert.match((await send("POST / HTTP/1.1\r\nContent-Length: 9"))[0], /^HTTP\/1.1 408/);
});

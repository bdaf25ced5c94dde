// Logs a tenant in to Sunstone in each way, and fails if a session does not work, or if oned accepts anything of it as a token.
// The arguments are the tenant's name and password. The password is also a SAML response, so that no identity provider is needed.
const assert = require("node:assert/strict");
const { createRequire } = require("node:module");

const requireOfFireEdge = createRequire("/usr/lib/one/fireedge/dist/");
const [user, password] = process.argv.slice(1);
const TOTP_SECRET = "A".repeat(16);

function send(method, path, body, session) {
  const headers = { "content-type": "application/json", ...session };
  return fetch(`http://127.0.0.1:2616/fireedge/api/${path}`, { method, headers, body: JSON.stringify(body), redirect: "manual" });
}

function isAccepted(login) {
  const client = requireOfFireEdge("xmlrpc").createClient("http://127.0.0.1:2633/RPC2");
  return new Promise((resolve) => client.methodCall("one.user.info", [login, -1], (_error, [isGranted]) => resolve(isGranted)));
}

// Returns the headers of the session, if there is one.
async function logIn(path, body) {
  let answer = await send("POST", path, body);
  // 7.0 ends a SAML login in Sunstone's page.
  const cookie = answer.headers.get("set-cookie")?.split(";")[0];
  if (cookie?.startsWith("saml_user=")) {
    // Another browser must not use this login up.
    await send("GET", "../sunstone", undefined, { cookie: `saml_user=${user}` });
    answer = await send("GET", "../sunstone", undefined, { cookie });
  }
  const token = /eyJ[\w-]+\.[\w.-]+/.exec(`${[...answer.headers]} ${await answer.text()}`)?.[0];
  if (!token) return undefined;
  const { aud, jti } = JSON.parse(Buffer.from(token.split(".")[1], "base64url"));
  assert(!(await isAccepted(`${aud}:${jti}`)), `the session of ${path} has a token of serveradmin`);
  const session = { authorization: `Bearer ${token}`, cookie: `FireedgeToken=${encodeURIComponent(JSON.stringify({ token }))}` };
  assert.equal((await (await send("GET", "user/info?zone=0", undefined, session)).json()).data.USER.NAME, user);
  return session;
}

async function main() {
  assert(await isAccepted(`${user}:${password}`));
  assert(await logIn("auth/acs", { SAMLResponse: password }), "SAML");
  const credentials = { user, token: password };
  const template = `FIREEDGE = [TWO_FACTOR_AUTH_SECRET = ${TOTP_SECRET}]`;
  assert((await send("PUT", "user/update/2", { template, replace: 1 }, await logIn("auth", credentials))).ok);
  assert(!(await logIn("auth", credentials)), "one factor");
  // FireEdge accepts only the present code, and the clock may pass to the next one meanwhile.
  const time = Date.now() / 1000;
  const withCode = (seconds) => {
    const code = requireOfFireEdge("speakeasy").totp({ secret: TOTP_SECRET, encoding: "base32", time: time + seconds });
    return logIn("auth", { ...credentials, tfatoken: code, token2fa: code });
  };
  assert((await withCode(0)) ?? (await withCode(30)), "two factors");
}

main();

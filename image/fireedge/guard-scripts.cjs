// A part of guards.cjs. Sunstone inserts some foreign text into its page as HTML, and FireEdge serves users' files from the page's
// origin. This file has the browser run only the scripts that FireEdge has put into the page, and the scripts that these load.
const { randomBytes } = require("node:crypto");
const { subscribe } = require("node:diagnostics_channel");

const POLICY = "Content-Security-Policy";
const NONCE_BYTES = 18;

// Express ignores the case of a path.
const PAGE = /^\/fireedge\/sunstone/i;

// Sunstone's libraries compile code, and its modules may come from other servers (remotes-config.yaml).
function policyOfPage(nonce) {
  return `script-src 'nonce-${nonce}' 'strict-dynamic' 'unsafe-eval'; object-src 'none'; base-uri 'none'`;
}

function restrictPage({ request, response }) {
  if (!PAGE.test(request.url)) return;
  const nonce = randomBytes(NONCE_BYTES).toString("base64");
  response.setHeader(POLICY, policyOfPage(nonce));
  // FireEdge would compress the page before it arrives here.
  delete request.headers["accept-encoding"];
  const end = response.end.bind(response);
  response.end = (body, ...rest) => {
    const isPage = typeof body === "string" && !response.hasHeader("content-length");
    return end(isPage ? body.replace(/<script\b/g, `<script nonce="${nonce}"`) : body, ...rest);
  };
}

// A handler of the route that shows a user's file.
function sandboxFile(_request, response, next) {
  response.setHeader(POLICY, "sandbox allow-downloads");
  next();
}

// This must precede views-first.cjs, whose script then gets the nonce too.
function attach() {
  subscribe("http.server.request.start", restrictPage);
}

module.exports = { attach, sandboxFile };

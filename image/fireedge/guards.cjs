// Loaded into FireEdge. It attaches the guards to FireEdge's libraries before FireEdge uses them.
const { existsSync, readFileSync } = require("node:fs");
const { createRequire } = require("node:module");

// The processes that FireEdge forks load this file too, and the simulated FireEdge has none of the libraries.
if (process.argv[1]?.endsWith("/dist/index.js") && !existsSync("/usr/lib/onesim")) {
  const requireOfFireEdge = createRequire(process.argv[1]);
  require("./oned.cjs").attach(requireOfFireEdge);
  require("./guard-sessions.cjs").attach(requireOfFireEdge);
  require("./guard-routes.cjs").attach(requireOfFireEdge);
  require("./guard-consoles.cjs").attach(requireOfFireEdge);
  require("./console-tokens.cjs").attach(requireOfFireEdge);
  require("./guard-events.cjs").attach(requireOfFireEdge);
  require("./guard-user-updates.cjs").attach(requireOfFireEdge);
  require("./guard-scripts.cjs").attach();
  if (readFileSync(process.argv[1]).includes("saml_user")) require("./guard-saml.cjs").attach(requireOfFireEdge);
}

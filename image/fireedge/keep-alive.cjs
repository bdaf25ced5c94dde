// Loaded into FireEdge. Node.js closes an idle connection after 5 s, and a proxy that reuses it at that moment answers 502: it cannot
// repeat a login or an upload. Proxies keep idle connections for up to 10 minutes, so FireEdge waits longer and they close first.
const { subscribe } = require("node:diagnostics_channel");

subscribe("http.server.request.start", ({ server }) => {
  server.keepAliveTimeout = 620_000;
});

// A part of guards.cjs. It has the routes of FireEdge 7.0 to 7.4 that make a file's path or a command's arguments from a request,
// that act with FireEdge's own rights, or that pass foreign HTML on.
// Each guard is a handler of the route itself, after FireEdge's check of the session, so it sees the parameters as the route does.
const answers = require("./answers.cjs");
const commands = require("./commands.cjs");
const consoleTokens = require("./console-tokens.cjs");
const permissions = require("./permissions.cjs");
const scripts = require("./guard-scripts.cjs");

const ID = { pattern: /^\d{1,10}$/, description: "a number" };
const NAME = { pattern: /^(?!-)[^"'\\`$&|;<>\p{Cc}]+$/u, description: "a name without quotes and any of \\$&|;<>, that does not begin with -" };
const BASENAME = { pattern: /^(?!\.\.?$)[^/\p{Cc}]+$/u, description: "a name without a folder" };
const APP = { pattern: /^(sunstone|provision)$/, description: "sunstone" };
// FireEdge compares the first two folders with the user's own, which suffices if no part of the name is empty, . or ..
const FILE = { pattern: /^(?!(.*\/)?\.{0,2}(\/|$))\P{Cc}+$/su, description: "a name in your own folder, as /files lists it" };

const ROUTES = {
  "get /files": [forms("query", { app: APP })],
  "get /files/show": [forms("query", { app: APP, file: FILE }), permissions.requireCurrentSession, scripts.sandboxFile],
  "post /files": [forms("query", { app: APP })],
  "put /files": [forms("query", { name: FILE })],
  "delete /files": [forms("query", { file: FILE })],
  "get /cluster/admininfo/:id": [answers.onlyNameOfCluster],
  "get /hostpool/admininfo": [answers.onlyDevicesOfHosts],
  "post /host/flush/:id": [permissions.requireAdministratorForFlush],
  "get /zendesk/comments/:id": [answers.commentsAsText],
  "get /system/profiles": [forms("query", { id: BASENAME })],
  "get /system/vmmconfig": [forms("query", { hypervisor: BASENAME })],
  "get /vm/:id/logs": [forms("params", { id: ID }), permissions.requireLocalVm],
  "get /vm/:id/guacamole/:type": [forms("params", { id: ID }), permissions.requireVmOfConsole, consoleTokens.replaceToken],
  "post /vm/save/:id": [forms("params", { id: ID }), forms("body", { name: NAME })],
  "post /marketapp/vmimport/:id": [forms("params", { id: ID }), forms("body", { marketId: NAME, vmname: NAME })],
  "post /marketapp/export/:id": [
    forms("params", { id: NAME }),
    forms("body", { name: NAME, datastore: NAME, file: NAME, tag: NAME, template: NAME, vmname: NAME }),
  ],
};

const ROUTES_WITH_COMMANDS = ["post /vm/save/:id", "post /marketapp/vmimport/:id", "post /marketapp/export/:id"];

// The routes that FireEdge has not registered yet.
const unattached = new Set(Object.keys(ROUTES));

// A handler that refuses a request unless these parameters have their forms. Missing ones are FireEdge's concern.
function forms(source, expected) {
  return (request, response, next) => {
    for (const [name, { pattern, description }] of Object.entries(expected)) {
      const value = request[source]?.[name];
      if (value && (typeof value === "object" || !pattern.test(value))) {
        return response.status(400).json({ id: 400, message: "Bad Request", data: `${name} must be ${description}` });
      }
    }
    next();
  };
}

function attach(requireOfFireEdge) {
  commands.attach();
  const { prototype } = requireOfFireEdge("express").Route;
  for (const method of ["get", "post", "put", "delete"]) {
    const register = prototype[method];
    prototype[method] = function (checkSession, ...handlers) {
      const route = `${method} ${this.path}`;
      if (handlers.length > 0) unattached.delete(route);
      if (ROUTES_WITH_COMMANDS.includes(route)) handlers[0] = commands.inBackground(handlers[0]);
      return register.call(this, checkSession, ...(ROUTES[route] ?? []), ...handlers);
    };
  }
}

module.exports = { attach, unattached };

// A part of guard-routes.cjs. Its handlers let oned decide for the routes in which FireEdge acts with its own rights.
const oned = require("./oned.cjs");

const OWN_USER = -1;
const GROUP_ONEADMIN = "0";

// Makes a handler that refuses a request if `check` fails.
function requires(check) {
  return (request, response, next) =>
    check(request).then(
      () => next(),
      // This is FireEdge's status for oned's refusals. Sunstone ends the session after a 401.
      (error) => response.status(404).json({ id: 404, message: "Not Found", data: error.message }),
    );
}

// FireEdge reads the logs of this zone, whichever zone the request names.
const requireLocalVm = requires(async (request) => oned.info(oned.loginOf(request), "vm", request.params.id));

const requireVmOfConsole = requires(async (request) => {
  // Since 7.2, FireEdge itself asks for the machine as the user.
  if (request.auth) return;
  const endpoint = oned.endpointOf(request.query.zone);
  // FireEdge must use the zone that was asked, and not its own choice for an unknown one.
  if (!endpoint) delete request.query.zone;
  await oned.info(oned.loginOf(request), "vm", request.params.id, endpoint);
});

// Before 7.4.1, the route that shows a file takes the session from its query, and checks only the signature.
const requireCurrentSession = requires(async ({ auth, query }) => {
  if (!auth) await oned.info(oned.loginOfSession(String(query.token)), "user", OWN_USER);
});

const requireAdministratorForFlush = requires(async (request) => {
  const { USER } = oned.parse(await oned.info(oned.loginOf(request), "user", OWN_USER));
  if ([USER.GROUPS.ID].flat().includes(GROUP_ONEADMIN)) return;
  throw new Error("only members of the group oneadmin can flush a host in Sunstone: `onehost flush` acts with your own rights");
});

module.exports = { requireAdministratorForFlush, requireCurrentSession, requireLocalVm, requireVmOfConsole };

// A part of guards.cjs. Since 7.2, FireEdge stores the secret of a second factor as serveradmin, in an attribute that also has the
// user's own settings. This file refuses such a call unless it sets that attribute alone.
const CLIENT = "xmlrpc/lib/client.js";

const AS_SERVERADMIN = /^([^:]+):\1:/;
const ONE_ATTRIBUTE = /^FIREEDGE=\[[^\]]*\]$/;

function attach(requireOfFireEdge) {
  const { prototype } = requireOfFireEdge(CLIENT);
  const { methodCall } = prototype;
  prototype.methodCall = function (method, parameters, callback) {
    const [login, id, template] = parameters;
    const isRefused = method.endsWith(".user.update") && AS_SERVERADMIN.test(login) && !ONE_ATTRIBUTE.test(template);
    if (!isRefused) return methodCall.call(this, method, parameters, callback);
    const error = new Error(`cannot store the second factor of the user ${id}: remove each ] from the values of its attribute FIREEDGE`);
    console.error(error.message);
    process.nextTick(callback, error);
  };
}

module.exports = { attach, CLIENT };

// Stands in for oned and for FireEdge's libraries behind fireedge/oned.cjs. A session is its user's name, and JSON replaces XML.
// `show` gets the user, the kind and the id of an object, and the zone's address. It returns the object, or nothing to refuse.
module.exports = function standInForOned(show) {
  const createClient = (endpoint) => ({
    options: { headers: {} },
    async methodCall(method, [login, id], answer) {
      const object = await show(login.replace(/:token$/, ""), method.split(".")[1], id, endpoint);
      answer(null, object ? [true, JSON.stringify(object)] : [false, "oned refuses"]);
    },
  });
  const libraries = {
    "fast-xml-parser": { XMLParser: class { parse = JSON.parse; } },
    "jwt-simple": { decode: (aud) => ({ aud, jti: "token" }) },
    xmlrpc: { createClient },
  };
  globalThis.paths ??= {};
  require("../fireedge/oned.cjs").attach((name) => libraries[name]);
};

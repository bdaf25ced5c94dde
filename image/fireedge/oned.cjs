// A part of guards.cjs. It asks oned with the login of a user of Sunstone, so that oned decides what that user may see.
const LOCAL_ZONE = "http://localhost:2633/RPC2";

let jwt;
let xmlParser;
let xmlrpc;

// Throws unless FireEdge has made the session. oned checks its age.
function loginOfSession(session) {
  const { aud, jti } = jwt.decode(session.replace(/^Bearer /i, ""), globalThis.paths.FIREEDGE_KEY);
  return { user: aud, password: jti };
}

// FireEdge has verified the session. Since 7.2 it keeps the result, and 7.0 has it only in the request's token.
function loginOf(request) {
  return request.auth ?? loginOfSession(request.headers.authorization);
}

// FireEdge knows the zones after the first login.
function endpointOf(zoneId) {
  return globalThis.zones?.find(({ id }) => String(id) === String(zoneId))?.rpc;
}

// Resolves with the object's XML. `kind` is a name as in `one.vm.info`. A refusal of oned is an error with its text.
function info({ user, password }, kind, id, endpoint = LOCAL_ZONE) {
  return new Promise((resolve, reject) => {
    const client = endpoint.startsWith("https:") ? xmlrpc.createSecureClient(endpoint) : xmlrpc.createClient(endpoint);
    client.options.headers.Connection = "close";
    client.methodCall(`one.${kind}.info`, [`${user}:${password}`, Number(id)], (error, answer) => {
      if (answer?.[0] === true) resolve(answer[1]);
      else reject(error ?? new Error(answer[1]));
    });
  });
}

// All values are strings. An element that occurs more than once is an array.
function parse(xml) {
  return xmlParser.parse(xml);
}

function attach(requireOfFireEdge) {
  const { XMLParser } = requireOfFireEdge("fast-xml-parser");
  xmlParser = new XMLParser({ parseTagValue: false });
  xmlrpc = requireOfFireEdge("xmlrpc");
  jwt = requireOfFireEdge("jwt-simple");
}

module.exports = { attach, endpointOf, info, loginOf, loginOfSession, parse };

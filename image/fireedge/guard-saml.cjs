// A part of guards.cjs. FireEdge 7.0 finishes a SAML login for the browser whose cookie has the user's name. This file adds a random
// ticket to that cookie, so that only the browser that has brought the assertion gets the session.
const { randomUUID } = require("node:crypto");

const COOKIE = "saml_user";

// The value of the last cookie, by the user's name.
const tickets = new Map();

function redeem(cookies) {
  const ticket = cookies[COOKIE];
  const user = typeof ticket === "string" && ticket.slice(ticket.indexOf(":") + 1);
  if (user && tickets.get(user) === ticket) cookies[COOKIE] = user;
  else delete cookies[COOKIE];
}

function attach(requireOfFireEdge) {
  const { response } = requireOfFireEdge("express");
  const { cookie } = response;
  response.cookie = function (name, value, options) {
    if (name !== COOKIE || !value) return cookie.call(this, name, value, options);
    tickets.set(String(value), `${randomUUID()}:${value}`);
    return cookie.call(this, name, tickets.get(String(value)), options);
  };
  const makeParser = requireOfFireEdge("cookie-parser");
  const makeGuardedParser = (...options) => {
    const parse = makeParser(...options);
    return (request, answer, next) =>
      parse(request, answer, () => {
        redeem(request.cookies);
        next();
      });
  };
  requireOfFireEdge.cache[requireOfFireEdge.resolve("cookie-parser")].exports = Object.assign(makeGuardedParser, makeParser);
}

module.exports = { attach };

// A part of guard-routes.cjs. Its handlers change what a route answers.

// Makes a handler that passes the data of a successful answer through `change`, which also gets the request.
function changes(change) {
  return (request, response, next) => {
    const { json } = response;
    response.json = (body) => {
      const hasData = response.statusCode === 200 && body?.data;
      return json.call(response, hasData ? { ...body, data: change(body.data, request) } : body);
    };
    next();
  };
}

// FireEdge reads all hosts as serveradmin, for every user. Sunstone's forms need only the devices that a guest can get.
const onlyDevicesOfHosts = changes(({ HOST_POOL }) => {
  const hosts = [HOST_POOL?.HOST ?? []].flat();
  return { HOST_POOL: { HOST: hosts.map(({ ID, HOST_SHARE }) => ({ ID, HOST_SHARE: { PCI_DEVICES: HOST_SHARE?.PCI_DEVICES } })) } };
});

// The same for a cluster, whose name Sunstone shows with a machine.
const onlyNameOfCluster = changes(({ ID, NAME }) => ({ ID, NAME }));

function toHtml(text) {
  return text.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`).replace(/\r?\n/g, "<br>");
}

// Sunstone inserts a comment's `html_body` into its page. The support server also sends the comment as text, in `body`.
const commentsAsText = changes((data) =>
  JSON.parse(JSON.stringify(data), function (name, value) {
    return name === "html_body" ? toHtml(String(this.body ?? value)) : value;
  }),
);

module.exports = { changes, commentsAsText, onlyDevicesOfHosts, onlyNameOfCluster };

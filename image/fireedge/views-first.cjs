// A part of workers.cjs. At its start, Sunstone 7.2 and 7.4 asks for the groups, the default labels and the user's views at once. It
// chooses the page as soon as it has the first two (`isSessionVerified`), and without the views, every link leads to the dashboard.
// Only the start of a process for the groups has hidden that race. This file adds a script to Sunstone's page that orders the requests.
// Ordering the answers in the server is not enough, because a busy browser can finish a short answer before an earlier long one.
const { subscribe } = require("node:diagnostics_channel");

// Runs in the browser. After each login, it sends the request for the labels only when that for the views has ended.
function sendLabelsAfterViews({ prototype }) {
  const { open, send } = prototype;
  let viewsEnded = Promise.resolve();
  prototype.open = function (method, url, ...rest) {
    const path = String(url).split("?", 1)[0];
    if (path.endsWith("/api/sunstone/views")) {
      viewsEnded = new Promise((resolve) => this.addEventListener("loadend", resolve));
    } else if (path.endsWith("/api/system/default-labels")) {
      // Sunstone opens the request for the views later in the same task, so the wait begins in the next task.
      this.send = (body) => setTimeout(() => viewsEnded.then(() => send.call(this, body)));
    }
    return open.call(this, method, url, ...rest);
  };
}

const SCRIPT = `<script>(${sendLabelsAfterViews})(XMLHttpRequest)</script>`;

subscribe("http.server.request.start", ({ request, response }) => {
  if (!request.url.startsWith("/fireedge/sunstone")) return;
  // FireEdge would compress the page before it arrives here.
  delete request.headers["accept-encoding"];
  const end = response.end.bind(response);
  response.end = (body, ...rest) => {
    const isPage = typeof body === "string" && !response.hasHeader("content-length");
    return end(isPage ? body.replace("</head>", () => `${SCRIPT}</head>`) : body, ...rest);
  };
});

// Loaded into FireEdge. Node.js ends a request that has not arrived completely within the server's `requestTimeout` of 5 minutes,
// which is too short for a disk image. This file takes that timeout over, and restarts it whenever an upload makes progress.
// The timeout does not apply to the wait for a response, nor to WebSockets, which Node.js does not report as requests.
const { subscribe } = require("node:diagnostics_channel");

const CHECKS_PER_TIMEOUT = 20;

let timeout;

subscribe("http.server.request.start", ({ server, socket, request, response }) => {
  timeout ??= server.requestTimeout;
  server.requestTimeout = 0;
  if (!timeout) return;

  let bytesRead = socket.bytesRead;
  // Counting checks instead of reading the clock leaves out the time in which FireEdge itself was blocked.
  let checksLeft = CHECKS_PER_TIMEOUT;
  const timer = setInterval(() => {
    if (request.complete || socket.destroyed) {
      clearInterval(timer);
    } else if (isUpload(request) && socket.bytesRead > bytesRead) {
      bytesRead = socket.bytesRead;
      checksLeft = CHECKS_PER_TIMEOUT;
    } else if (--checksLeft === 0) {
      if (isUpload(request)) console.warn(`uploads: ending an upload that has made no progress for ${timeout / 1000} s`);
      if (!response.headersSent) socket.write("HTTP/1.1 408 Request Timeout\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
      socket.destroy();
    }
  }, timeout / CHECKS_PER_TIMEOUT);
  request.once("close", () => clearInterval(timer));
});

// multer sets `files` after FireEdge has checked the session, so a client without a login gets no more time than Node.js gives it.
function isUpload(request) {
  return request.files !== undefined;
}

#!/bin/sh
# Serves a raw disk on port 8000 of two loopback addresses, and with TLS on port 8443. /METHODS?URL redirects those methods to the URL, and
# /LATER?URL does so only after the estimate of the size, which ends with a HEAD. The file `addresses` gets the address of each request.
set -eu
mkdir /var/tmp/servers
cd /var/tmp/servers
setsid python3 -c '
import ssl, threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
DISK = b"disk\n" * 200000
estimated = set()
class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        with open("addresses", "a") as addresses:
            print(self.server.server_address[0], file=addresses)
        methods, _, target = self.path.partition("?")
        is_moved = self.command in methods or "LATER" in methods and self.path in estimated
        self.send_response(302 if is_moved else 200)
        self.send_header(*(("Location", target) if is_moved else ("Content-Length", len(DISK))))
        self.end_headers()
        if self.command == "HEAD":
            estimated.add(self.path)
        elif not is_moved:
            self.wfile.write(DISK)
    do_HEAD = do_GET
for address in "127.0.0.1", "127.0.0.2":
    threading.Thread(target=ThreadingHTTPServer((address, 8000), Handler).serve_forever).start()
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain("/srv/mirror.pem")
server = ThreadingHTTPServer(("127.0.0.1", 8443), Handler)
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
' >/dev/null 2>&1 &

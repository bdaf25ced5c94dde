#!/bin/sh
# Writes disk images to /var/tmp/web, and serves them on port 8000. The references lead to ordinary files of that folder.
set -eu
mkdir /var/tmp/web /var/tmp/staging
cd /var/tmp/web
seq --separator , 300000 | head --bytes 1M >disk.raw
for format in qcow2 vmdk vdi; do qemu-img convert -O $format disk.raw disk.$format; done
qemu-img convert -O qcow2 -c -o compat=0.10 disk.raw old.qcow2
qemu-img convert -O vmdk -o subformat=streamOptimized disk.raw stream.vmdk
genisoimage -quiet -o disk.iso disk.raw
cp disk.qcow2 'Größe 1 (neu).qcow2'

for format in qcow2 qed; do qemu-img create -q -f $format -F raw -b "$PWD/disk.raw" overlay.$format; done
qemu-img create -q -f vmdk -F vmdk -b "$PWD/disk.vmdk" overlay.vmdk
qemu-img create -q -f qcow2 -o "data_file=$PWD/data" external.qcow2 1M
qemu-img create -q -f vmdk -o subformat=monolithicFlat flat.vmdk 1M
sed -i "s,flat-flat,$PWD/&," flat.vmdk
qemu-img convert -f raw -O qcow2 overlay.qcow2 nested.qcow2

for packer in gzip bzip2 xz; do $packer --keep disk.raw disk.qcow2 overlay.qcow2; done
setsid python3 -c '
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
class Handler(SimpleHTTPRequestHandler):
    def send_header(self, name, value):
        is_malformed = (self.command, name) == ("HEAD", "Content-Length") and "malformed-length" in self.path
        super().send_header(name, value + " + 1" if is_malformed else value)
ThreadingHTTPServer(("127.0.0.1", 8000), Handler).serve_forever()
' >/dev/null 2>&1 &

#!/bin/sh
# Writes the files that people have to /var/tmp/files. Each has the content of disk.raw, which does not shrink when it is compressed.
set -eu
mkdir /var/tmp/files
cd /var/tmp/files
head --bytes 4M /dev/urandom >disk.raw
for format in qcow2 vmdk vdi vhdx qed; do qemu-img convert -O $format disk.raw disk.$format; done
qemu-img convert -O vpc -o force_size disk.raw disk.vhd
qemu-img convert -O vmdk -o subformat=streamOptimized disk.raw stream.vmdk
cp disk.qcow2 "Anna's disk.qcow2"
cp disk.vhdx "Anna's disk.vhdx"
cp disk.qcow2 bitmap.qcow2 && qemu-img bitmap --add bitmap.qcow2 backup
qemu-img create -q -f qcow2 -F raw -b "$PWD/disk.raw" overlay.qcow2
qemu-img create -q -f qcow2 huge.qcow2 500T

echo '<?xml version="1.0"?><Envelope/>' >appliance.ovf
tar -cf appliance.ova appliance.ovf stream.vmdk
tar -cJf disk.tar.xz disk.raw
python3 -m zipfile -c disk.zip disk.qcow2
for packer in gzip bzip2 xz; do $packer --keep disk.raw disk.qcow2 overlay.qcow2; done
gzip --keep disk.vhdx
xz --keep --format=lzma disk.qcow2
{ printf '\50\265\57\375' && cat disk.raw; } >disk.qcow2.zst
{ printf '\3757zXZ\0' && cat disk.raw; } >damaged.xz

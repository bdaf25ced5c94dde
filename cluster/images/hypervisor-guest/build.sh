#!/bin/bash
# build.sh FILE: makes a bootable qcow2 disk with the distribution's kernel, busybox and ./init.
set -euo pipefail
cd "$(dirname "$0")"

depends() { apt-cache depends --important "$1" | awk '$2 ~ /^linux-(image|modules|binary)-[0-9]/ { print $2 }'; }

# Only unpacked: an installation would also build the distribution's initramfs.
if grep -qx ID=ubuntu /etc/os-release; then flavor=virtual; else flavor=amd64; fi
image=$(depends "linux-image-$flavor")
depends "$image" | xargs apt-get download -q "$image"
mkdir -p kernel/usr/lib root/{bin,context,dev,modules,proc,sys}
ln -s usr/lib kernel/lib
for package in *.deb; do dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C kernel; done
version=$(ls kernel/lib/modules)
depmod --basedir kernel "$version"

modprobe --dirname kernel --set-version "$version" --show-depends --all virtio_pci virtio_net virtio_scsi ahci ata_piix sr_mod isofs |
  awk '$1 == "insmod" && !seen[$2]++ { print $2 }' |
  while read -r module; do
    cp "$module" root/modules/
    basename "$module"
  done >root/modules/order
# busybox cannot read Ubuntu's compressed modules, and kmod can.
ldd /bin/kmod | grep -o '/[^ ]*' | xargs cp --parents --target-directory root
cp /bin/kmod root/insmod
cp /bin/busybox root/bin/
cp init root/
(cd root && find . | busybox cpio -o -H newc) >initrd

echo 'DEFAULT linux initrd=initrd quiet no_timer_check' >syslinux.cfg
cp kernel/boot/vmlinuz-* linux
mformat -C -i disk -t 80 -h 16 -s 63 ::
mcopy -i disk linux initrd syslinux.cfg ::
syslinux --install disk
qemu-img convert -f raw -O qcow2 disk "$1"

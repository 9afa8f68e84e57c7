#!/bin/sh
# system.sh RELEASE NATIVE TARGET: makes what is on a card, in TARGET/boot and TARGET/root: a Debian for arm64, of the one for
# this computer's processor in NATIVE, with a kernel for 16 KiB pages, as a Pi 5 has. No program of arm64 is run: what
# installing has left in /etc and /var is the same for all processors, and the programs are in their packages.
set -eu
release=$1 native=$2 target=$3
PATH=$PATH:/usr/sbin:/sbin
own=$(dpkg --print-architecture)

packages=$(dpkg-query --admindir="$native/var/lib/dpkg" --show --showformat='${Package},')
mmdebstrap --quiet --architectures=arm64 --variant=extract \
  --include="${packages}busybox-static,linux-image-arm64-16k,udev" "$release" "$target/unpacked"

# Of the kernel's thousands of modules, QEMU's machine `virt` needs only these. They are unpacked here, where that is fast.
version=$(ls "$target/unpacked/usr/lib/modules")
cd "$target/unpacked/usr/lib/modules/$version"
needed='/(virtio[^/]*|(net_)?failover|ext4|jbd2|mbcache|crc[^/]*|libcrc32c|v?fat|nls_(ascii|cp437|utf8)|overlay|autofs4)\.ko'
find kernel -type f | grep -Ev "$needed" | xargs rm
find kernel -name '*.xz' -exec unxz {} +

cp --archive "$native" "$target/root"
cd "$target/root"
rm -rf lib64 usr/lib64 usr/lib/*-linux-gnu usr/bin/*-linux-gnu etc/ld.so.cache
cp --archive ../unpacked/usr/. usr/
rm -rf usr/lib/linux-image-* usr/share/doc usr/share/locale usr/share/man
sed -i "s/^Architecture: $own\$/Architecture: arm64/" var/lib/dpkg/status
echo arm64 > var/lib/dpkg/arch
for file in var/lib/dpkg/info/*:"$own".*; do
  mv "$file" "${file%:"$own".*}:arm64.${file##*:"$own".}"
done

# As on a card of Raspberry Pi OS. Without a machine-id file systemd would turn on all units anew at the first start.
: > etc/machine-id
echo raspberrypi > etc/hostname
mkdir -p boot/firmware etc/systemd/system/multi-user.target.wants
printf '/dev/vda2 / ext4 noatime 0 1\n/dev/vda1 /boot/firmware vfat defaults 0 2\n' > etc/fstab
ln -s /lib/systemd/system/systemd-networkd.service etc/systemd/system/multi-user.target.wants/

# Raspberry Pi OS without a user: a dialog replaces the login prompt and blocks multi-user.target, and so cloud-init's last stage.
cat > usr/lib/systemd/system/userconfig.service << 'END'
[Service]
Type=oneshot
ExecStart=/bin/sleep infinity
[Install]
WantedBy=multi-user.target
END
cat > usr/lib/systemd/system/cloud-final.service << 'END'
[Unit]
After=multi-user.target
[Service]
Type=oneshot
StandardOutput=journal+console
ExecStart=/bin/sh -c 'echo Page size: $$(getconf PAGESIZE); echo The boot has finished'
END
for unit in userconfig cloud-final; do
  ln -s "/lib/systemd/system/$unit.service" etc/systemd/system/multi-user.target.wants/
done
rm -f etc/systemd/system/getty.target.wants/getty@tty1.service
# It also keeps its journal in memory.
mkdir -p usr/lib/systemd/journald.conf.d
printf '[Journal]\nStorage=volatile\n' > usr/lib/systemd/journald.conf.d/40-rpi-volatile-storage.conf

# Debian's kernel finds its disk with modules alone.
depmod --basedir "$PWD" "$version"
early=$target/early
mkdir -p "$early/bin" "$early/modules" "$early/dev" "$early/proc" "$early/root"
cp ../unpacked/usr/bin/busybox "$early/bin/"
number=10
for driver in virtio_mmio virtio_blk ext4; do
  modprobe --dirname "$PWD" --set-version "$version" --show-depends "$driver"
done | while read -r action module _; do
  [ "$action" = insmod ] || continue
  cp "$module" "$early/modules/$number-${module##*/}"
  number=$((number + 1))
done
cat > "$early/init" << 'END'
#!/bin/busybox sh
busybox mount -t devtmpfs dev /dev
for module in /modules/*; do busybox insmod "$module" 2> /dev/null; done
until [ -b /dev/vda2 ]; do busybox sleep 0.1; done
busybox mount -o ro -t ext4 /dev/vda2 /root
busybox mount -t proc proc /proc
first=/sbin/init
for word in $(busybox cat /proc/cmdline); do
  case $word in init=*) first=${word#init=} ;; esac
done
busybox umount /proc
busybox mount --move /dev /root/dev
exec busybox switch_root /root "$first"
END
chmod +x "$early/init"

# Named as the firmware of a Pi 4 expects it.
mkdir "$target/boot"
(cd "$early" && find . | cpio --create --format=newc --quiet | gzip -1) > "$target/boot/initramfs8"
gzip -1 < "../unpacked/boot/vmlinuz-$version" > "$target/boot/kernel8.img"
echo "console=ttyAMA0 net.ifnames=0 quiet" > "$target/boot/cmdline.txt"
rm -rf "$target/unpacked" "$early"

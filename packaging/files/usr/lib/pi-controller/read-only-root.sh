#!/bin/sh
# The first program of a machine whose system partition is only read: the kernel starts it as `init=`, with that partition as its
# root, and it starts systemd.
#
#   /usr, /var/lib/dpkg                          the system partition, which is written only while packages are installed
#   /etc /home /opt /root /srv /usr/local /var   the data partition
#   all else                                     the system partition, too; changes are in memory, and gone at the next start
#
# Where there is no data partition it makes one, behind a system partition that it makes smaller. Whatever fails, systemd is
# started, and /run/pi-controller-read-only-root says why.
#
# With a file "two-systems" beside it, the card gets partitions for a second system as well, which second-system.sh fills:
#
#   1 boot, 2 system | 3 boot, 5 system | 6 data          (4 holds 5 and 6)
#
# Each system has an /etc of its own: etc on the data partition, or etc-NUMBER where there is one for its partition.
#
# The card's settings put a copy of this file beside the package: the machine has to start whatever becomes of that.
#
#   read-only-root.sh --write    before packages are installed, for dpkg
#   read-only-root.sh --read     after that
PATH=/usr/sbin:/usr/bin:/sbin:/bin
problem=/run/pi-controller-read-only-root
own=.pi-controller
kept="etc home opt root srv usr/local var"
# MBR types of the data partition: "no file system" until all is on it, then Linux.
unfinished=da
finished=83
# Of a boot partition, and of one that holds others.
fat=c
extended=5
# In sectors of 512 bytes.
mebibyte=2048
# An upgrade takes as much on either partition.
least_spare=$((1024 * mebibyte))
most_spare=$((3072 * mebibyte))

say() {
  echo "Pi-Controller: $1" > /dev/console
}

# Notes why, for the errors beside the card's settings.
fail() {
  printf '%s\n' "$1" > $problem
  say "The system partition is not read-only: $1"
  return 1
}

move_mounts() {
  for directory in dev proc run sys; do mount -n --move "$1/$directory" "$2/$directory"; done
}

# Sets name and number of the system's partition, its disk, and the device of the data partition, empty when there is none.
find_partitions() {
  path=$(readlink -f "/sys/dev/block/$(mountpoint --fs-devno /)")
  [ -e "$path/partition" ] || return 1
  name=${path##*/} number=$(cat "$path/partition") disk=${path%/*} data='' type=''
  disk=${disk##*/}
  find_data
}

# Prints the device of a partition; nothing when there is none.
device_of() {
  for partition in "/sys/block/$disk/$disk"*; do
    [ "$(cat "$partition/partition")" != "$1" ] || echo "/dev/${partition##*/}"
  done
}

type_of() {
  # Without the spaces before it.
  # shellcheck disable=SC2005,SC2046
  [ -z "$(device_of "$1")" ] || echo $(sfdisk --part-type "/dev/$disk" "$1")
}

find_data() {
  data_number=$((number + 1))
  case $(type_of 3)/$(type_of 4) in
    "$fat/$extended") data_number=6 ;;
    # The power went while the partitions were written: none of them is in use.
    "$unfinished/$extended") data='' type='' && return ;;
  esac
  data=$(device_of $data_number) type=$(type_of $data_number)
}

# Where the data partition has a directory of this system.
place_of() {
  if [ "$1" = etc ] && [ -d "$2/etc-$number" ]; then echo "$2/etc-$number"; else echo "$2/$1"; fi
}

mount_data() {
  e2fsck -p "$data" > /dev/null
  [ $? -lt 4 ] && mount -o noatime "$data" "$1" && [ -e "$1/whole" ]
}

# --- The usual start ---

# Puts the root together in /mnt/root.
build_root() {
  modprobe -q overlay
  mount -t tmpfs -o mode=0755 memory /mnt && mkdir /mnt/upper /mnt/work /mnt/root || return 1
  mount -t overlay -o lowerdir=/,upperdir=/mnt/upper,workdir=/mnt/work root /mnt/root || return 1
  cd /mnt/root && mkdir -p $own/system $own/data && mount_data $own/data || return 1
  mount --bind /usr usr || return 1
  for directory in $kept; do mount --bind "$(place_of "$directory" $own/data)" "$directory" || return 1; done
  mount --bind /var/lib/dpkg var/lib/dpkg || return 1
  # Not these mounts, but the partition itself is what cannot be written.
  for directory in usr var/lib/dpkg; do mount -o remount,bind,rw "$directory" || return 1; done
}

# The same files at the same places, with a system partition that can be written, as somebody has chosen.
build_writable_root() {
  mount -o remount,rw / && mkdir -p /$own/data && mount_data /$own/data || return 1
  for directory in $kept; do
    [ "$directory" != var ] || mount --bind /var/lib/dpkg /mnt || return 1
    mount --bind "$(place_of "$directory" /$own/data)" "/$directory" || return 1
  done
  mount --move /mnt /var/lib/dpkg
}

label_of() {
  blkid --probe --match-tag LABEL --output value "$(device_of "$1")"
}

# The second boot partition begins as a copy of the first. A computer would show two drives called bootfs, although settings and reset
# codes belong on the first. The Pi itself needs no label, so it starts even if this fails.
relabel_second_boot() {
  [ "$data_number" = 6 ] && label=$(label_of 3) && [ -n "$label" ] && [ "$label" = "$(label_of 1)" ] || return 0
  fatlabel "$(device_of 3)" SECOND-SYS || say "Two partitions are called $label. Install dosfstools, and restart."
}

start() {
  if ! mount_data /mnt; then
    umount /mnt 2> /dev/null
    fail "the data partition is damaged or not whole: this start has the settings and the data of the first one"
    return
  fi
  [ -e /mnt/writable ] && writable=yes || writable=
  umount /mnt
  if [ -n "$writable" ]; then
    build_writable_root || fail "the data partition cannot be used"
  elif build_root; then
    move_mounts "" /mnt/root
    cd /mnt/root && pivot_root . $own/system && exec chroot . /sbin/init "$@" < /dev/console > /dev/console 2>&1
  else
    fail "the file system in memory cannot be made"
  fi
}

# --- The first start ---

# Raspberry Pi OS creates this file again when it is missing. It has up to 2 GiB, which would be counted and copied as data.
remove_swap_file() {
  # A swap file in fstab is the user's own, and nothing would create it again.
  if [ ! -f /var/swap ] || grep -qs '^[[:space:]]*/var/swap[[:space:]]' /etc/fstab; then return; fi
  mount -o remount,rw / && rm /var/swap
  mount -o remount,ro /
}

# What ./install has downloaded and built would take space on each partition. Its next run starts over.
remove_build_cache() {
  if [ ! -d /var/cache/pi-controller-build ]; then return; fi
  mount -o remount,rw / && rm -rf /var/cache/pi-controller-build
  mount -o remount,ro /
}

# A partition cannot be changed while it is in use. So all that is needed goes to memory, and this script goes on there.
leave_system() {
  mount -t tmpfs -o mode=0755 memory /mnt || return 1
  cd /mnt && mkdir -p system data dev proc run sys etc tmp usr/bin usr/sbin usr/lib usr/lib64 || return 1
  for link in bin sbin lib lib64; do [ ! -L "/$link" ] || cp -P "/$link" . || return 1; done
  for program in cat chroot cp du dumpe2fs e2fsck mkdir mkfs.ext4 mount mountpoint partx pivot_root readlink resize2fs rm sed sfdisk \
    sh sleep sync touch umount; do
    file=$(command -v $program) || return 1
    for needed in "$file" $(ldd "$file" | sed -n 's/^[^/]*\(\/[^ ]*\) .*/\1/p'); do
      [ -e ".$needed" ] || { mkdir -p ".${needed%/*}" && cp -L "$needed" ".$needed"; } || return 1
    done
  done
  cp "$0" make && cp /etc/mke2fs.conf etc/ || return 1
  [ ! -e "${0%/*}/two-systems" ] || touch two-systems
  move_mounts "" /mnt
  pivot_root . system && exec chroot . /bin/sh /make --make "$name" "$number" "$disk" "$@" < /dev/console > /dev/console 2>&1
}

# Leaves the system partition what it has, and a share of what is free when the data are copied, 3 GiB at most: half of it, or as
# much as the second system and the data get.
divide_card() {
  system=/dev/$name
  first=$(cat "/sys/class/block/$name/start") size=$(cat "/sys/class/block/$name/size")
  room=$(($(cat "/sys/block/$disk/size") - first))
  others="$(device_of 3)$(device_of 4)"
  sfdisk --dump "/dev/$disk" > table
  if [ "$(type_of 3)/$(type_of 4)" = $unfinished/$extended ]; then
    # What is left of an interrupted attempt.
    others='' && sed -i '/^[^ ]*[3-9] : /d' table
  fi
  [ -n "$(sed -n '/^label: dos/p' table)" ] || { fail "the card has no MBR"; return 1; }
  mount -o ro "$system" /system && cd /system || return 1
  # shellcheck disable=SC2086
  copied=$(($(du --summarize --one-file-system --total --block-size=512 $kept | sed -n 's/\ttotal$//p')))
  cd / && umount /system
  e2fsck -f -p "$system"
  [ $? -lt 4 ] || { fail "the system partition is damaged"; return 1; }
  block=$(dumpe2fs -h "$system" 2> /dev/null | sed -n 's/^Block size: *//p')
  used=$(($(resize2fs -P "$system" 2> /dev/null | sed -n 's/.*: *//p') * (block / 512)))
  boot=0 systems=1
  if [ -e two-systems ]; then
    if [ "$number" != 2 ] || [ -n "$others" ] || [ -z "$(device_of 1)" ]; then
      fail "a second system takes a card with a boot and a system partition, and no others"
      return 1
    fi
    # Each partition in an extended one has a sector before it.
    boot=$(device_of 1) systems=2
    boot=$(cat "/sys/class/block/${boot##*/}/size")
    room=$((room - boot - 3 * mebibyte))
  fi
  spare=$(((room - systems * used - copied) / (systems + 1)))
  [ $spare -lt $most_spare ] || spare=$most_spare
  target=$(((used + spare) / mebibyte * mebibyte))
  [ $spare -ge $least_spare ] || { fail "the card is too small, or too full"; return 1; }
  if [ $target -lt "$size" ]; then resize2fs "$system" ${target}s || { fail "the system partition cannot be made smaller"; return 1; }; fi
  sed "s|^\($system .*size= *\)[0-9]*|\1$target|" table > new
  behind=$((first + target))
  if [ -e two-systems ]; then
    inner=$((behind + boot + mebibyte))
    cat >> new << END
start=$behind, size=$boot, type=$unfinished
start=$inner, size=$((2 * mebibyte + room - target)), type=$extended
start=$((inner + mebibyte)), size=$target, type=$finished
start=$((inner + 2 * mebibyte + target)), size=$((room - 2 * target)), type=$unfinished
END
  else
    echo "start=$behind, size=$((room - target)), type=$unfinished" >> new
  fi
  if ! write_table "/dev/$disk" < new || { [ -e two-systems ] && ! write_table --part-type "/dev/$disk" 3 $fat; } \
    || ! partx --update "/dev/$disk"; then
    fail "the card's partitions cannot be changed"
    return 1
  fi
  if [ $target -gt "$size" ]; then resize2fs "$system"; fi
}

write_table() {
  sfdisk --quiet --no-reread --no-tell-kernel "$@"
}

fill_data() {
  mkfs.ext4 -q -F -L pi-data "$data" && mount "$data" /data && mount -o ro "/dev/$name" /system || return 1
  for directory in $kept; do
    mkdir -p "/data/$directory" && cp -a "/system/$directory/." "/data/$directory/" || return 1
  done
  rm -rf /data/var/lib/dpkg && mkdir /data/var/lib/dpkg || return 1
  # What is mounted at / is no partition any more.
  sed -i 's|^[^#[:space:]]*[[:space:]][[:space:]]*/[[:space:]]|#&|' /data/etc/fstab || return 1
  # MODULES=dep, the setting of Raspberry Pi OS, fails without a block device behind /. FSTYPE keeps fsck in the initramfs.
  mkdir -p /data/etc/initramfs-tools/conf.d || return 1
  printf 'MODULES=most\nFSTYPE=ext4\n' > /data/etc/initramfs-tools/conf.d/pi-controller-read-only-root || return 1
  mkdir -p /data/etc/dpkg/dpkg.cfg.d || return 1
  printf 'pre-invoke="%s --write"\npost-invoke="%s --read"\n' "$program" "$program" \
    > /data/etc/dpkg/dpkg.cfg.d/pi-controller-read-only-root || return 1
  # The second system needs a boot partition that differs in nothing but its files.
  [ $data_number != 6 ] || cp "$(device_of 1)" "$(device_of 3)" || return 1
  sync && touch /data/whole && sync && umount /data /system
}

make_data() {
  say "Making the data partition. Leave the power on: this takes a minute or two."
  umount /system || { fail "the system partition is in use"; return 1; }
  find_data
  if [ -z "$data" ]; then
    divide_card || return 1
    find_data
  elif [ "$type" != $unfinished ]; then
    fail "the partition behind the system's is somebody else's"
    return 1
  fi
  if ! fill_data || ! write_table --part-type "/dev/$disk" $data_number $finished; then
    fail "the data partition cannot be filled"
  fi
}

# --- Where it begins ---

program=/usr/lib/pi-controller-read-only-root/init
case $1 in
  --write)
    [ -d /$own/system ] || exit 0
    systemctl stop pi-controller-read-only-root.service 2> /dev/null
    exec mount -o remount,rw /$own/system
    ;;
  --read)
    [ -d /$own/system ] || exit 0
    # Not at once when a program runs that was replaced.
    systemd-run --quiet --collect --unit=pi-controller-read-only-root --property=Restart=on-failure --property=RestartSec=20 \
      --property=StartLimitIntervalSec=0 mount -o remount,ro /$own/system
    exit 0
    ;;
  --make)
    name=$2 number=$3 disk=$4 data=
    shift 4
    make_data
    umount /data /system 2> /dev/null
    mount -o ro "/dev/$name" /system
    move_mounts "" /system
    cd /system && pivot_root . mnt && exec chroot . $program "$@" < /dev/console > /dev/console 2>&1
    ;;
esac

mountpoint -q /proc || mount -t proc proc /proc
mountpoint -q /sys || mount -t sysfs sys /sys
mountpoint -q /dev || mount -t devtmpfs dev /dev
mountpoint -q /run || mount -t tmpfs -o mode=0755 run /run
# With which the data partition was made.
mountpoint -q /mnt && umount -l /mnt
if [ ! -e $problem ]; then
  mount -o remount,ro /
  if ! find_partitions; then
    fail "the system is on no partition of a disk"
  elif [ "$type" = $finished ]; then
    relabel_second_boot
    start "$@"
  else
    remove_swap_file
    remove_build_cache
    leave_system "$@" || fail "the tools that make the data partition are missing"
  fi
fi
umount -l /mnt 2> /dev/null
mount -o remount,rw /
exec /sbin/init "$@"

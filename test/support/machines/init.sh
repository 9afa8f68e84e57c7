# shellcheck shell=sh
# The first process of a machine: finishes what systemd-nspawn has set up, then becomes systemd.
set -eu

# nspawn mounts cgroups v1 read-only, but units get limits of their own only where systemd can write.
for hierarchy in /sys/fs/cgroup/*/; do
  if mountpoint -q "$hierarchy"; then mount -o remount,bind,rw "$hierarchy"; fi
done

# fake_sysctl NAME VALUE: covers a setting with a file. The computer's real value stays, and stays read-only.
fake_sysctl() {
  file=/run/fake-sysctl/$(basename "$1")
  echo "$2" > "$file"
  mount --bind "$file" "/proc/sys/$1"
}

prepare_for_containers() {
  # Volumes and network namespaces of containers propagate between mount namespaces.
  mount --make-rshared /

  # Network settings apply to the machine's own namespace only, so Docker, kube-proxy and CNI plugins may change them.
  writable=$(mktemp --directory --tmpdir=/run)
  mount -t proc proc "$writable"
  mount --bind "$writable/sys/net" /proc/sys/net
  umount --lazy "$writable"
}

prepare_for_kubelet() {
  # The kubelet overwrites these unless they have its values already, and they apply to the whole computer.
  mkdir /run/fake-sysctl
  fake_sysctl vm/overcommit_memory 1
  fake_sysctl vm/panic_on_oom 0
  fake_sysctl kernel/panic 10
  fake_sysctl kernel/panic_on_oops 1
  fake_sysctl kernel/keys/root_maxkeys 1000000
  fake_sysctl kernel/keys/root_maxbytes 25000000

  # The kubelet does not start without a kernel log to watch. This is a second null device. With a link,
  # ProtectKernelLogs would hide /dev/null itself from the peer.
  [ -e /dev/kmsg ] || mknod /dev/kmsg c 1 3
}

if [ -d /opt/kubernetes ] || [ -e /usr/sbin/dockerd ]; then prepare_for_containers; fi
[ ! -d /opt/kubernetes ] || prepare_for_kubelet
exec /lib/systemd/systemd

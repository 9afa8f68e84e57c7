#!/bin/sh
# boot.sh NAME NAMESPACE CGROUP DIRECTORY SYSTEM [KUBERNETES TOOLS]: boots a machine, and exits when it is powered off.
# Its root is an overlay of DIRECTORY on the file system SYSTEM. With the directories KUBERNETES and TOOLS, it can run a kubelet.
# Run it in a mount namespace of its own, so that nothing stays mounted.
set -eu
name=$1 namespace=$2 cgroup=$3 directory=$4 system=$5
shift 5

mkdir -p "$directory/upper" "$directory/work" "$directory/root"
mount -t overlay "$name" "$directory/root" \
  -o "lowerdir=$system,upperdir=$directory/upper,workdir=$directory/work"
if [ ! -e "$directory/root/etc/machine-id" ]; then
  # As on a new card: an identity of its own.
  : > "$directory/root/etc/machine-id"
  chroot "$directory/root" ssh-keygen -q -t ed25519 -N "" -f /etc/ssh/ssh_host_ed25519_key
fi

# The machine gets a control group below CGROUP, in each hierarchy (cgroups v1) or in the only one (v2).
for hierarchy in /sys/fs/cgroup/*/cgroup.procs /sys/fs/cgroup/cgroup.procs; do
  [ -e "$hierarchy" ] || continue
  parent=${hierarchy%/*}/$cgroup
  for group in "$parent" "$parent/$namespace"; do
    mkdir -p "$group"
    for of in cpus mems; do
      [ ! -e "$group/../cpuset.$of" ] || cat "$group/../cpuset.$of" > "$group/cpuset.$of"
    done
  done
  if [ -e "$parent/cgroup.controllers" ]; then
    controllers=$(cat "$parent/cgroup.controllers")
    for controller in $controllers; do echo "+$controller" > "$parent/cgroup.subtree_control"; done
  fi
  echo $$ > "$group/cgroup.procs"
done

if [ $# -gt 0 ]; then
  # containerd's overlays cannot be stacked on the machine's own, so its data gets a plain directory.
  mkdir -p "$directory/rancher"
  # Kernel modules and the clock belong to the whole computer.
  set -- --bind-ro="$1:/opt/kubernetes" --bind-ro="$2:/opt/kubernetes-tools" \
    --bind="$directory/rancher:/var/lib/rancher" --drop-capability=CAP_SYS_MODULE,CAP_SYS_TIME
  # runc needs system calls that nspawn filters by default.
  export SYSTEMD_SECCOMP=0
fi

if [ -e "$directory/root/usr/sbin/dockerd" ]; then
  # As for containerd above.
  mkdir -p "$directory/docker"
  set -- "$@" --bind="$directory/docker:/var/lib/docker" --drop-capability=CAP_SYS_MODULE,CAP_SYS_TIME
  export SYSTEMD_SECCOMP=0
fi

if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  export SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1
else
  export SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=0
  # Since version 256, systemd refuses cgroups v1 unless the kernel's command line insists.
  set -- "$@" --setenv=SYSTEMD_PROC_CMDLINE="SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1 systemd.unified_cgroup_hierarchy=0"
fi
exec systemd-nspawn --quiet --directory="$directory/root" --machine="$namespace" --hostname="$name" \
  --register=no --keep-unit --kill-signal=SIGRTMIN+3 --resolv-conf=off --link-journal=no \
  --network-namespace-path="/run/netns/$namespace" --capability=all "$@" \
  /bin/sh -c "$(cat "$(dirname "$0")/init.sh")"

// Test machines have no block devices, so the disk is a folder that fstab binds, and a file says whether it is plugged in.
import type { Machine } from "./machine.ts";

export const K3S_DATA = "/var/lib/rancher/k3s";
const DISK = "/var/lib/rancher/ssd";
const PLUGGED_IN = "/etc/ssd-is-plugged-in";

/** Stops a server's K3s, and moves its data to a disk that will be missing at the next boot. */
export async function moveDataToUnpluggedDisk(server: Machine): Promise<void> {
  const script = `systemctl stop k3s
    mv ${K3S_DATA} ${DISK}
    mkdir ${K3S_DATA} /etc/systemd/system/var-lib-rancher-k3s.mount.d
    echo '${DISK} ${K3S_DATA} none bind,nofail 0 0' >> /etc/fstab
    printf '[Unit]\\nAssertPathExists=${PLUGGED_IN}\\n' > /etc/systemd/system/var-lib-rancher-k3s.mount.d/plug.conf`;
  await server.run(["sh", "-ec", script]);
}

export async function plugInDisk(server: Machine): Promise<void> {
  await server.run(["touch", PLUGGED_IN]);
}

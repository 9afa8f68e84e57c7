import { type RootAccess, removeEmptyFolders, runChecked, UNIT_FOLDER } from "@pi-controller/hosts";
import { ADOPTION_FOLDER, ADOPTION_MARK, k3sState } from "@pi-controller/hosts/k3s";
import { MeshError } from "@pi-controller/schema";
import { findForeignK3s } from "./foreign-facts.ts";
import { buildKubeconfig } from "./k3s-secrets.ts";
import { withdrawDevices } from "./pod-devices.ts";

export async function readForeignKubeconfig(access: RootAccess): Promise<string> {
  const k3s = await findForeignK3s(access);
  if (k3s?.role === "server") return buildKubeconfig(access, k3s.dataFolder, "admin");
  throw new MeshError("FAILED_PRECONDITION", "This machine runs no K3s server that could be adopted");
}

export async function adoptK3s(access: RootAccess, authority: string): Promise<void> {
  if ((await findForeignK3s(access))?.authority !== authority) {
    throw new MeshError("FAILED_PRECONDITION", "K3s on this machine is no longer in that cluster");
  }
  await access.write(ADOPTION_MARK, `${authority}\n`, 0o600);
}

/** Also works after K3s was uninstalled, or while its configuration is broken. */
export async function detachK3s(access: RootAccess): Promise<void> {
  if (!(await access.exists(ADOPTION_FOLDER))) return;
  const { state } = await k3sState(access);
  // The mark may have outlasted the adopted K3s, and one of ours needs the devices.
  if (state === "foreign" || state === "removed") {
    await withdrawDevices(access);
    await removeEmptyFolders(access, ["/etc/cdi", `${UNIT_FOLDER}/pi-controller.service.wants`]);
    await runChecked(access, "systemctl", ["daemon-reload"]);
  }
  await access.remove(ADOPTION_FOLDER);
}

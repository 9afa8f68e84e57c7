import {
  K3S_VOLUMES_FOLDER,
  type RootAccess,
  removeEmptyFolders,
  removeUnit,
  runChecked,
  unfinished,
} from "@pi-controller/hosts";
import {
  DATA_FOLDER,
  k3sDataPaths,
  ownRecord,
  PROGRAM,
  RANCHER_FOLDER,
  roles,
  SETTINGS_FOLDER,
  unitOf,
} from "@pi-controller/hosts/k3s";
import { removeCommands } from "./k3s-commands.ts";
import { clearLeftovers } from "./k3s-leftovers.ts";
import { removePluginFiles } from "./network-plugins.ts";
import { withdrawDevices } from "./pod-devices.ts";

const PATHS = [
  "/run/k3s",
  "/var/lib/cni",
  "/var/lib/kubelet",
  "/var/log/containers",
  "/var/log/pods",
  "/etc/rancher/node",
  PROGRAM,
  unfinished(PROGRAM),
  // Last, because it holds the record that marks this K3s as ours.
  SETTINGS_FOLDER,
];
const PARENT_FOLDERS = [
  K3S_VOLUMES_FOLDER,
  DATA_FOLDER,
  RANCHER_FOLDER,
  "/etc/rancher",
  "/etc/cdi",
  // The kubelet creates these for FlexVolume plugins.
  "/usr/libexec/kubernetes/kubelet-plugins/volume/exec",
  "/usr/libexec/kubernetes/kubelet-plugins/volume",
  "/usr/libexec/kubernetes/kubelet-plugins",
  "/usr/libexec/kubernetes",
];

export async function removeK3s(access: RootAccess): Promise<void> {
  if ((await ownRecord(access)) === undefined) return;
  for (const role of roles) await removeUnit(access, unitOf(role));
  await withdrawDevices(access);
  // Must run before the data is deleted, because it may contain the machine's only iptables.
  await clearLeftovers(access);
  await removePluginFiles(access);
  await removeCommands(access);
  for (const path of [...(await k3sDataPaths(access)), ...PATHS]) await access.remove(path);
  await removeEmptyFolders(access, PARENT_FOLDERS);
  await runChecked(access, "systemctl", ["daemon-reload"]);
}

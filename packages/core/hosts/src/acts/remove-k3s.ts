import { type RootAccess, unfinished } from "../root-access.ts";
import { DATA_FOLDER, ownRecord, PROGRAM, roles, SETTINGS_FOLDER, unitOf } from "./k3s-state.ts";
import { withdrawDevices } from "./pod-devices.ts";
import { runChecked } from "./run-checked.ts";
import { removeUnit } from "./systemd.ts";

/** Of containers, volumes and networks, in the memory of the running system. */
const MOUNTS = /^\/(run\/k3s|var\/lib\/kubelet|var\/lib\/rancher\/k3s|run\/netns\/cni-)/;
const INTERFACES = /^(cni0|flannel\.1|flannel-v6\.1|flannel-wg|flannel-wg-v6|kube-ipvs0)$/;
const FIREWALL_RULES = /\b(KUBE|CNI)-|flannel/i;
const FOLDERS = [
  "/run/k3s",
  "/run/flannel",
  "/var/lib/cni",
  "/var/lib/kubelet",
  "/var/log/containers",
  "/var/log/pods",
  DATA_FOLDER,
  "/etc/rancher/node",
  PROGRAM,
  unfinished(PROGRAM),
  // Last: whose K3s it was is written there.
  SETTINGS_FOLDER,
];
const EMPTY_FOLDERS = ["/var/lib/rancher", "/etc/rancher", "/etc/cdi"];

/** Ends K3s and its pods and removes their files, mounts, interfaces and firewall rules. */
export async function removeK3s(access: RootAccess): Promise<void> {
  if ((await ownRecord(access)) === undefined) return;
  for (const role of roles) {
    await removeUnit(access, unitOf(role));
  }
  await withdrawDevices(access);
  await endPods(access);
  await unmount(access);
  await removeNetwork(access);
  for (const path of FOLDERS) await access.remove(path);
  await access.run("rmdir", ["--ignore-fail-on-non-empty", ...EMPTY_FOLDERS]);
  await runChecked(access, "systemctl", ["daemon-reload"]);
}

/** Pods outlive K3s: their processes are in a slice of their own, those that watch over them were left by its unit. */
async function endPods(access: RootAccess): Promise<void> {
  await access.run("pkill", ["--signal=KILL", "--full", `^${DATA_FOLDER}/data/[^/]+/bin/containerd-shim`]);
  await access.run("systemctl", ["kill", "--signal=KILL", "kubepods.slice"]);
  await access.run("systemctl", ["stop", "kubepods.slice"]);
}

async function unmount(access: RootAccess): Promise<void> {
  const mounts = ((await access.read("/proc/self/mounts")) ?? "")
    .split("\n")
    // Spaces in names are written in octal there.
    .map((line) => (line.split(" ")[1] ?? "").replaceAll("\\040", " "))
    .filter((path) => MOUNTS.test(path));
  // What was mounted last lies on top.
  for (const path of mounts.toReversed()) await runChecked(access, "umount", ["--lazy", path]);
}

async function removeNetwork(access: RootAccess): Promise<void> {
  const links = JSON.parse((await runChecked(access, "ip", ["-json", "link", "show"])) || "[]") as readonly {
    readonly ifname: string;
    readonly master?: string;
  }[];
  for (const { ifname, master } of links) {
    if (master === "cni0" || INTERFACES.test(ifname)) await access.run("ip", ["link", "delete", ifname]);
  }
  for (const tables of ["iptables", "ip6tables"]) {
    const { exitCode, stdout } = await access.run(`${tables}-save`, []);
    const lines = stdout.split("\n");
    const others = lines.filter((line) => !FIREWALL_RULES.test(line));
    if (exitCode === 0 && others.length < lines.length) {
      await runChecked(access, `${tables}-restore`, [], { input: others.join("\n") });
    }
  }
}

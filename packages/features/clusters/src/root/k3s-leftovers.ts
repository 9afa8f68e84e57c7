import {
  K3S_VOLUMES_FOLDER,
  listFolder,
  NOT_FOUND_EXIT_CODE,
  type ProgramResult,
  type RootAccess,
  runChecked,
  UNIT_MARK,
} from "@pi-controller/hosts";
import { DATA_FOLDER, roles, unitOf } from "@pi-controller/hosts/k3s";
import { anyPlugin, PLUGIN_FOLDERS, pluginCommandsScript, runPluginCommands } from "./network-plugins.ts";

// The leftovers in the running system after K3s has stopped. The patterns are valid both in JavaScript and for `grep -E`,
// because `clearLeftovers` and the script for administrators share them.
const SHIMS = `^${DATA_FOLDER}/data/[^/]+/bin/containerd-shim`;
const PODS_SLICE = "kubepods.slice";
const MOUNTS = `^(/run/netns/cni-|(/run/k3s|/var/lib/kubelet|${DATA_FOLDER}|${PLUGIN_FOLDERS.join("|")})(/|$))`;
/** The mounts to keep: disks that the owner has mounted for K3s' data or for volumes. */
const KEPT_MOUNTS = `^(${DATA_FOLDER}$|${K3S_VOLUMES_FOLDER}(/|$))`;
const NAMESPACES_FOLDER = "/run/netns";
const NAMESPACE_PREFIX = "cni-";
const BRIDGE = "cni0";
const INTERFACES = `^(${BRIDGE}|kube-ipvs0|nodelocaldns|${anyPlugin("interfaces")})$`;
const PACKET_RULES = `KUBE-|CNI-|${anyPlugin("packetRules")}`;
/** K3s uses its own iptables from these folders on a machine that has none. */
const BUNDLED_PROGRAMS = [`${DATA_FOLDER}/data/current/bin`, `${DATA_FOLDER}/data/current/bin/aux`];

/** Kills the pods of a stopped K3s, and removes their mounts, namespaces, interfaces and packet rules. Keeps all data. */
export async function clearLeftovers(access: RootAccess): Promise<void> {
  await killPods(access);
  // The network comes first: a mount that stays must not leave the machine cut off by a dead plug-in.
  await runPluginCommands(access);
  await removeInterfaces(access);
  for (const tables of ["iptables", "ip6tables"]) await removePacketRules(access, tables);
  await unmount(access);
  await removeNamespaces(access);
}

/** Pods outlive K3s: they run in their own slice, and stopping the unit leaves their shims alone. */
async function killPods(access: RootAccess): Promise<void> {
  await access.run("pkill", ["--signal=KILL", "--full", SHIMS]);
  await access.run("systemctl", ["kill", "--signal=KILL", PODS_SLICE]);
  await access.run("systemctl", ["stop", PODS_SLICE]);
}

/** @throws MeshError INTERNAL if a mount stays: deleting the kubelet's folder would reach into the volume behind it */
async function unmount(access: RootAccess): Promise<void> {
  // The last mount is on top. Failures are expected here, because one unmount can propagate to others.
  for (const path of (await findMounts(access)).toReversed()) await access.run("umount", ["--lazy", path]);
  for (const path of (await findMounts(access)).toReversed()) {
    await runChecked(access, "umount", ["--lazy", path]);
  }
}

async function findMounts(access: RootAccess): Promise<readonly string[]> {
  return (
    ((await access.read("/proc/self/mounts")) ?? "")
      .split("\n")
      // The kernel writes spaces in names in octal.
      .map((line) => (line.split(" ")[1] ?? "").replaceAll("\\040", " "))
      .filter((path) => new RegExp(MOUNTS).test(path) && !new RegExp(KEPT_MOUNTS).test(path))
  );
}

/** Unmounting a network namespace leaves the file that it was mounted on. */
async function removeNamespaces(access: RootAccess): Promise<void> {
  for (const name of await listFolder(access, NAMESPACES_FOLDER)) {
    if (name.startsWith(NAMESPACE_PREFIX)) await access.remove(`${NAMESPACES_FOLDER}/${name}`);
  }
}

async function removeInterfaces(access: RootAccess): Promise<void> {
  const links = JSON.parse((await runChecked(access, "ip", ["-json", "link", "show"])) || "[]") as readonly {
    readonly ifname: string;
    readonly master?: string;
  }[];
  for (const { ifname, master } of links) {
    if (master === BRIDGE || new RegExp(INTERFACES).test(ifname))
      await access.run("ip", ["link", "delete", ifname]);
  }
}

/** @param tables `iptables` or `ip6tables` */
async function removePacketRules(access: RootAccess, tables: string): Promise<void> {
  const found = await savePacketRules(access, tables);
  if (found?.exitCode !== 0) return;
  const lines = found.stdout.split("\n");
  const others = lines.filter((line) => !new RegExp(PACKET_RULES).test(line));
  if (others.length === lines.length) return;
  await runChecked(access, `${found.program}-restore`, [], { input: others.join("\n") });
}

/** Runs the machine's `iptables-save`, or else that of K3s. @returns undefined if there is neither */
async function savePacketRules(
  access: RootAccess,
  tables: string,
): Promise<(ProgramResult & { readonly program: string }) | undefined> {
  for (const program of [tables, ...BUNDLED_PROGRAMS.map((folder) => `${folder}/${tables}`)]) {
    const result = await access.run(`${program}-save`, []);
    if (result.exitCode !== NOT_FOUND_EXIT_CODE) return { ...result, program };
  }
  return undefined;
}

/**
 * The text of `k3s-killall.sh`, which K3s' documentation relies on. It is a shell script so that it still works after
 * Pi-Controller has been uninstalled.
 */
export function killAllScript(): string {
  return `#!/bin/sh
${UNIT_MARK}
# Stops K3s and all its pods, and removes their mounts and networks. Keeps all data.
if [ "$(id -u)" != 0 ]; then
  echo "Run $0 as root" >&2
  exit 1
fi
PATH="/usr/sbin:/usr/bin:/sbin:/bin:${BUNDLED_PROGRAMS.join(":")}"

for unit in ${roles.map(unitOf).join(" ")}; do systemctl stop "$unit" 2>/dev/null; done
pkill --signal=KILL --full '${SHIMS}'
systemctl kill --signal=KILL ${PODS_SLICE} 2>/dev/null
systemctl stop ${PODS_SLICE} 2>/dev/null

cut -d ' ' -f 2 /proc/self/mounts | grep -E '${MOUNTS}' |
  grep -Ev '${KEPT_MOUNTS}' | tac | sed 's/\\\\040/ /g' |
  xargs --no-run-if-empty --delimiter='\\n' --max-args=1 umount --lazy
rm -f ${NAMESPACES_FOLDER}/${NAMESPACE_PREFIX}*

${pluginCommandsScript()}
ports=$(ip -brief link show master ${BRIDGE} 2>/dev/null | sed 's/[@ ].*//')
named=$(ip -brief link show | sed 's/[@ ].*//' | grep -E '${INTERFACES}')
for interface in $ports $named; do
  ip link delete "$interface" 2>/dev/null
done
for tables in iptables ip6tables; do
  rules=$("$tables-save" 2>/dev/null) || continue
  printf '%s\\n' "$rules" | grep -Ev '${PACKET_RULES}' | "$tables-restore"
done
`;
}

// The traces that network plug-ins leave on a machine. K3s' own scripts know only Flannel's, and a machine with Cilium can lose
// its network after them (k3s-io/k3s issue 8347).
import { listFolder, type RootAccess } from "@pi-controller/hosts";

/** Its patterns are valid both in JavaScript and for `grep -E`. */
interface NetworkPlugin {
  /** Part of the names of its files in the CNI folders. */
  readonly files: string;
  /** Whole names. The pods' own interfaces vanish with their namespaces. */
  readonly interfaces?: string;
  /** Part of each of its lines in `iptables-save`. */
  readonly packetRules?: string;
  readonly folders: readonly string[];
  /** They could affect other programs, so they run only if one of its folders exists. Any of them may fail. */
  readonly commands?: readonly string[];
}

const NETWORK_PLUGINS: readonly NetworkPlugin[] = [
  {
    files: "flannel",
    interfaces: "flannel(-v6)?[.][0-9]+|flannel-wg(-v6)?",
    packetRules: "FLANNEL|flannel",
    folders: ["/run/flannel"],
  },
  {
    files: "cilium",
    interfaces: "cilium_[a-z0-9]+|lxc_health",
    packetRules: "CILIUM|cilium",
    folders: ["/run/cilium"],
    // Unpinning its links detaches its BPF programs. Its maps stay, because programs that are attached otherwise need them.
    commands: ["rm -rf /sys/fs/bpf/cilium"],
  },
  {
    files: "calico|canal",
    interfaces: "vxlan(-v6)?[.]calico|[a-z0-9-]+[.]cali|cali[0-9a-f]{11}",
    packetRules: '[ :"]cali[-:]',
    folders: ["/run/calico", "/var/lib/calico", "/var/log/calico"],
    commands: [
      // Felix marks its routes with protocol 80. The kernel does not let tunl0 be deleted.
      "ip route flush proto 80",
      "ip route flush proto bird type blackhole",
      "ip address flush dev tunl0",
      "ip link set tunl0 down",
      "nft delete table ip calico",
      "nft delete table ip6 calico",
    ],
  },
  {
    files: "kuberouter",
    interfaces: "kube-bridge|kube-dummy-if|tun-[0-9a-f]{11}",
    packetRules: "kube-router|kube-bridge",
    folders: ["/var/lib/kube-router"],
    commands: ["ip route flush proto 17"],
  },
  {
    files: "multus",
    folders: ["/run/multus"],
  },
];

export const PLUGIN_FOLDERS: readonly string[] = NETWORK_PLUGINS.flatMap(({ folders }) => folders);

/** One pattern for all plug-ins. */
export function anyPlugin(part: "files" | "interfaces" | "packetRules"): string {
  return NETWORK_PLUGINS.flatMap((plugin) => plugin[part] ?? []).join("|");
}

/** Removes the routes and programs of the plug-ins that have run here. */
export async function runPluginCommands(access: RootAccess): Promise<void> {
  for (const { commands = [], folders } of NETWORK_PLUGINS) {
    const found = await Promise.all(folders.map((folder) => access.exists(folder)));
    if (!found.includes(true)) continue;
    for (const [program = "", ...args] of commands.map((command) => command.split(" "))) {
      await access.run(program, args);
    }
  }
}

/** `runPluginCommands` as lines of a shell script. */
export function pluginCommandsScript(): string {
  return NETWORK_PLUGINS.flatMap(({ commands, folders }) => {
    const hasRun = folders.map((folder) => `[ -d ${folder} ]`).join(" || ");
    return commands ? `if ${hasRun}; then\n  ${commands.join("\n  ")}\nfi 2>/dev/null` : [];
  }).join("\n");
}

/** A later cluster would pick up a stale configuration, and start no pods. Podman shares the CNI folders, so its files stay. */
export async function removePluginFiles(access: RootAccess): Promise<void> {
  const pattern = new RegExp(anyPlugin("files"));
  for (const folder of ["/etc/cni/net.d", "/opt/cni/bin"]) {
    for (const name of await listFolder(access, folder)) {
      // Cilium renames the files of others by adding this ending.
      if (pattern.test(name.replace(/\.cilium_bak$/, ""))) await access.remove(`${folder}/${name}`);
    }
  }
  for (const folder of PLUGIN_FOLDERS) await access.remove(folder);
}

import type { HostFacts } from "@pi-controller/hosts";
import type { NodeFinding } from "../contract/index.ts";

/** The kernel's overlayfs refuses these as its upper layer, so K3s does not start (k3s-io/k3s issues 3266 and 10512). */
const WITHOUT_OVERLAYS = /^(nfs4?|cifs|smb3|9p|vfat|exfat|ntfs3?|fuseblk|fuse\.(sshfs|glusterfs))$/;
const NO_CONTAINERS = "cannot hold containers' files";
const USE_LOCAL_DISK = "Mount a local or iSCSI disk with ext4 at /var/lib/rancher";

/** Checks the file system that would hold K3s' data. */
export function fileSystemFindings({ fileSystem }: HostFacts["disk"]): NodeFinding[] {
  if (WITHOUT_OVERLAYS.test(fileSystem)) {
    const advice = `${USE_LOCAL_DISK}, or use a template with snapshotter: native.`;
    return [{ kind: "problem", message: `Its ${fileSystem} file system ${NO_CONTAINERS}`, advice }];
  }
  // Only a warning, because containerd's folder may be a mount of its own.
  if (fileSystem !== "overlay" && fileSystem !== "tmpfs") return [];
  const message = `K3s' data would be on ${fileSystem}, where containers may not start, and a restart may erase it`;
  return [
    {
      kind: "warning",
      message,
      advice: `${USE_LOCAL_DISK}, or turn off the read-only overlay in raspi-config.`,
    },
  ];
}

/** A template may choose a snapshotter that needs no overlayfs. */
export function withSnapshotter(finding: NodeFinding, snapshotter: unknown): NodeFinding {
  if (!finding.message.endsWith(NO_CONTAINERS) || (snapshotter ?? "overlayfs") === "overlayfs")
    return finding;
  const message =
    "K3s' data is on a file system that makes containers slow, and can damage a server's database";
  return { kind: "warning", message, advice: `${USE_LOCAL_DISK}.` };
}

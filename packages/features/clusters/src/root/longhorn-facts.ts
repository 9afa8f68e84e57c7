import { findDisk, type RootAccess } from "@pi-controller/hosts";
import type { LonghornFacts } from "../node-procedures.ts";

/** Debian's package for each program that Longhorn runs on the host ("Installation Requirements", Longhorn 1.10). */
const PACKAGES: Readonly<Record<string, string>> = {
  iscsiadm: "open-iscsi",
  "mount.nfs4": "nfs-common",
  cryptsetup: "cryptsetup",
  dmsetup: "dmsetup",
  // It also needs bash, grep, awk and util-linux, which Debian cannot be without.
  curl: "curl",
};
const PROGRAM_FOLDERS = ["/usr/sbin", "/usr/bin", "/sbin", "/bin", "/usr/local/sbin", "/usr/local/bin"];

/** Inspects what Longhorn needs of a machine. Installs and loads nothing. */
export async function readLonghornFacts(access: RootAccess): Promise<LonghornFacts> {
  const succeeds = async (program: string, ...args: string[]): Promise<boolean> =>
    (await access.run(program, args)).exitCode === 0;
  const missingPackages: string[] = [];
  for (const [program, name] of Object.entries(PACKAGES)) {
    if (!(await isInstalled(access, program))) missingPackages.push(name);
  }
  return {
    missingPackages,
    hasIscsiModule:
      (await access.exists("/sys/module/iscsi_tcp")) || (await succeeds("modinfo", "iscsi_tcp")),
    // Debian enables only the socket, which starts the daemon on demand.
    isIscsidEnabled:
      (await succeeds("systemctl", "is-enabled", "iscsid.socket")) ||
      (await succeeds("systemctl", "is-enabled", "iscsid.service")),
    isMultipathActive: await succeeds("systemctl", "is-active", "--quiet", "multipathd.service"),
    disk: await findDisk(access, ["/var/lib/longhorn"], { measure: true }),
  };
}

async function isInstalled(access: RootAccess, program: string): Promise<boolean> {
  for (const folder of PROGRAM_FOLDERS) {
    if (await access.exists(`${folder}/${program}`)) return true;
  }
  return false;
}

// Follows "Installation Requirements" in the manual of Longhorn 1.10.
import { diskNames, isSsd } from "@pi-controller/schema";
import type { NodeFinding } from "../contract/index.ts";
import type { LonghornFacts } from "../node-procedures.ts";
import type { TemplateManifest } from "../templates/template.ts";
import { finding, mountFindings } from "./find-obstacles.ts";

/** A chart by its name, its repository and name, or the URL of its archive. */
const CHART = /\bchart"?:\s*["']?(?:\S{0,200}\/)?longhorn(?:-v?\d[\w.-]{0,40})?(?:["',}\s]|$)/;
const OBJECT = /^(?:HelmChart (?:.*\/)?longhorn|DaemonSet (?:.*\/)?longhorn-manager)$/;
const DATA_PATH = /(?:defaultDataPath|default-data-path)"?:\s*["']?(\/[^\s"',}]*)/;

/** The packages that only some kinds of volumes need. */
const OPTIONAL_PACKAGES: ReadonlyMap<string, string> = new Map([
  ["nfs-common", "ReadWriteMany volumes"],
  ["cryptsetup", "encrypted volumes"],
  ["dmsetup", "encrypted volumes"],
]);

export interface LonghornUse {
  /** Whether its replicas are in `/var/lib/longhorn`, the only folder whose disk is inspected. */
  readonly hasDefaultPath: boolean;
}

/** @returns undefined unless the manifests install Longhorn */
export function longhornIn(
  manifests: readonly Pick<TemplateManifest, "objects" | "text">[],
): LonghornUse | undefined {
  const text = manifests.map((it) => it.text.replaceAll(/(?:^| )#.*/gm, "")).join("\n");
  if (!CHART.test(text) && !manifests.some(({ objects }) => objects.some((it) => OBJECT.test(it))))
    return undefined;
  const path = DATA_PATH.exec(text)?.[1];
  return { hasDefaultPath: path === undefined || /^\/var\/lib\/longhorn\/?$/.test(path) };
}

/** Finds what would keep Longhorn from working on a machine. */
export function longhornFindings(
  facts: LonghornFacts,
  { hasDefaultPath }: LonghornUse,
): readonly NodeFinding[] {
  const found = facts.missingPackages.map((name) => {
    const [purpose, advice] = [OPTIONAL_PACKAGES.get(name), `Run sudo apt install ${name}.`];
    return purpose === undefined
      ? finding("problem", `Longhorn needs the package ${name}`, advice)
      : finding("warning", `Longhorn needs the package ${name} for ${purpose}`, advice);
  });
  if (!facts.isIscsidEnabled && !facts.missingPackages.includes("open-iscsi")) {
    found.push(
      finding(
        "problem",
        "Longhorn needs iscsid, which does not start at boot",
        "Run sudo systemctl enable --now iscsid.",
      ),
    );
  }
  if (!facts.hasIscsiModule) {
    const advice =
      "Restart the node if its kernel was upgraded. Otherwise install the kernel of Raspberry Pi OS or Debian.";
    found.push(finding("problem", "Longhorn needs the kernel module iscsi_tcp", advice));
  }
  if (facts.isMultipathActive) {
    const advice = "Unless you need it, run sudo systemctl disable --now multipathd.socket multipathd.";
    found.push(
      finding("warning", "multipathd may claim Longhorn's volumes, so that pods cannot mount them", advice),
    );
  }
  return [...found, ...(hasDefaultPath ? diskFindings(facts.disk) : [])];
}

function diskFindings(disk: LonghornFacts["disk"]): readonly NodeFinding[] {
  const advice = "Mount an SSD with ext4 at /var/lib/longhorn, with an entry in /etc/fstab.";
  const found = mountFindings(disk, "problem");
  if (disk.fileSystem !== "ext4" && disk.fileSystem !== "xfs") {
    found.push(
      finding(
        "problem",
        `Longhorn needs ext4 or XFS, but /var/lib/longhorn is on ${disk.fileSystem}`,
        advice,
      ),
    );
  } else if (disk.type !== "unknown" && !isSsd(disk)) {
    found.push(
      finding("warning", `Longhorn's replicas would be slow on its ${diskNames[disk.type]}`, advice),
    );
  }
  return found;
}

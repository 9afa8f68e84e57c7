import { ageText, command } from "@pi-controller/cli-kit";
import {
  backUpVolume,
  type ClusterVolume,
  deleteVolumeBackups,
  findVolumeBackups,
  listVolumeBackups,
  listVolumes,
  restoreVolume,
} from "../contract/index.ts";
import { SLOW_CALL } from "./operation.ts";

export const SAMPLE_VOLUME = "pvc-0a1b2c3d-1111-4222-8333-444455556666";

function backupText({ backedUpAt, excludedBy }: ClusterVolume): string {
  if (excludedBy !== null) return excludedBy === "app" ? "with its app" : "off";
  return backedUpAt === null ? "not yet" : ageText(backedUpAt);
}

export const volumeCommands = [
  command([listVolumes, findVolumeBackups], {
    rows: ({ items }) => items,
    columns: [
      { title: "Name", of: ({ name }) => name },
      { title: "Cluster", of: ({ cluster }) => cluster },
      { title: "Claim", of: ({ claim, namespace }) => `${namespace}/${claim}` },
      { title: "Node", of: ({ node }) => node ?? "deleted" },
      { title: "Backup", of: backupText },
      { title: "Problem", isOptional: true, of: ({ problem }) => problem ?? "" },
    ],
  }),
  command(findVolumeBackups, { example: "kitchen --kit-key" }),
  command(listVolumeBackups, {
    rows: ({ items }) => items,
    columns: [
      { title: "Id", of: ({ id }) => id },
      { title: "Age", of: ({ at }) => ageText(at) },
      { title: "Size", of: ({ bytes }) => `${Math.ceil(bytes / 1e6)} MB` },
      { title: "Tested", of: ({ testedAt }) => (testedAt === null ? "no" : "yes") },
      { title: "Keeper", isWide: true, of: ({ keeper }) => keeper },
      { title: "Target", isOptional: true, of: ({ target }) => target ?? "" },
    ],
  }),
  command([backUpVolume, restoreVolume], { ...SLOW_CALL, showsRemarks: true }),
  command(deleteVolumeBackups, SLOW_CALL),
];

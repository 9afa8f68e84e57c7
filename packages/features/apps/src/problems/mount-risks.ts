// The risks to an app's backups that follow from its mounts on one node.
import type { AppMount, BackupRisk } from "../contract/index.ts";
import { findShortage, isLeftOut } from "../mounts/checks.ts";
import { isTransient } from "../mounts/defaults.ts";

const PARTITION = /^(\/dev\/(?:[shv]d[a-z]+|mmcblk\d+|nvme\d+n\d+))p?\d*$/;

export type BackupDisk = Pick<NonNullable<AppMount["disk"]>, "device" | "mountPoint">;

/** @param place `backupDisk` is null unless the backups go to a target's folder on this node */
export function mountRisks(
  mounts: readonly AppMount[],
  { backupDisk, nodeName }: { readonly backupDisk: BackupDisk | null; readonly nodeName: string },
): BackupRisk[] {
  const saved = mounts.filter(({ uses }) => uses.includes("backup"));
  const beside = saved.filter(
    ({ disk }) => disk !== null && backupDisk !== null && driveOf(disk) === driveOf(backupDisk),
  );
  const leftOut = mounts.filter((mount) => isLeftOut(mount, "backup") && !isTransient(mount.source));
  const risks: BackupRisk[] = [];
  if (beside.length > 0)
    risks.push({
      kind: "disk",
      message: `The backups are on the same disk of ${nodeName} as ${listText(beside)}, and are lost with it. Choose a backup target on another disk.`,
    });
  if (leftOut.length > 0)
    risks.push({
      kind: "left-out",
      message: `The backups leave out ${listText(leftOut)} on ${nodeName}. Choose what to do on the app's page, or with pictl apps up --mount PATH=backup or PATH=leave.`,
    });
  const lack = lackOfRoomFor(saved);
  return lack === undefined ? risks : [...risks, roomRisk(nodeName, lack)];
}

export function roomRisk(nodeName: string, lack: string): BackupRisk {
  return {
    kind: "room",
    message: `${nodeName} has no room to restore a backup beside the current data. ${lack}.`,
  };
}

function lackOfRoomFor(saved: readonly AppMount[]): string | undefined {
  return findShortage(
    saved.flatMap(({ bytes, disk }) => (disk === null ? [] : [{ disk, bytes: bytes ?? 0 }])),
  )?.message;
}

/** The partitions of a drive fail together. File systems in memory have arbitrary names instead of devices. */
function driveOf({ device, mountPoint }: BackupDisk): string {
  return PARTITION.exec(device)?.[1] ?? (device.includes("/") ? device : mountPoint);
}

function listText(mounts: readonly AppMount[]): string {
  return mounts
    .map(({ source }) => source)
    .join(", ")
    .slice(0, 600);
}

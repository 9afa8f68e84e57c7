// A backup's details are in its snapshot's tags, so that one listing returns them all.
import type { FolderSize } from "./folder-sizes.ts";
import type { Snapshot } from "./restic.ts";

/** Only a snapshot with this tag is a backup. Others were taken while the app was writing, or lack files. */
const COMPLETE = "complete";

export interface ListedBackup {
  readonly id: string;
  readonly at: string;
  readonly bytes: number;
  readonly node: string;
  readonly revision: number;
}

/** A folder whose data had vanished when a backup was made. */
export interface Loss {
  readonly name: string;
  /** The id of the last backup that has the data. */
  readonly lastGood: string;
}

export interface Backup extends ListedBackup {
  /** Empty if the snapshot has no such tags. */
  readonly sizes: readonly FolderSize[];
  readonly losses: readonly Loss[];
}

export function tagsOf({ losses, node, revision, sizes }: Omit<Backup, "at" | "bytes" | "id">): string[] {
  const tag = (key: string, ...fields: (string | number)[]): string =>
    `${key}=${fields.map(encodeURIComponent).join(":")}`;
  const total = sizes.reduce((sum, { bytes }) => sum + bytes, 0);
  return [
    ...[COMPLETE, tag("node", node), tag("revision", revision), tag("bytes", total)],
    ...sizes.map(({ bytes, files, fullBytes, name, part }) =>
      tag("size", part, name, files, bytes, fullBytes),
    ),
    ...losses.map(({ lastGood, name }) => tag("lost", name, lastGood)),
  ];
}

export function backupsAmong(snapshots: readonly Snapshot[]): Backup[] {
  return snapshots.filter(({ tags }) => tags?.includes(COMPLETE) === true).map(backupOf);
}

export function listed({ at, bytes, id, node, revision }: Backup): ListedBackup {
  return { id, at, bytes, node, revision };
}

function backupOf({ id, tags = [], time }: Snapshot): Backup {
  const all = (key: string): string[][] =>
    tags
      .filter((tag) => tag.startsWith(`${key}=`))
      .map((tag) =>
        tag
          .slice(key.length + 1)
          .split(":")
          .map(decodeURIComponent),
      );
  const first = (key: string): string => all(key)[0]?.[0] ?? "";
  return {
    id: id.slice(0, 12),
    at: new Date(time).toISOString(),
    bytes: Number(first("bytes")),
    node: first("node"),
    revision: Number(first("revision")),
    sizes: all("size").map(([part = "", name = "", files, bytes, fullBytes]) => ({
      part,
      name,
      files: Number(files),
      bytes: Number(bytes),
      fullBytes: Number(fullBytes),
    })),
    losses: all("lost").map(([name = "", lastGood = ""]) => ({ name, lastGood })),
  };
}

// Decides which backups stay. Backups go on after data has vanished, since the rest of the app still needs them.
import { isTransient } from "../mounts/defaults.ts";
import type { FolderSize } from "./folder-sizes.ts";
import type { Backup, Loss } from "./snapshot-tags.ts";

/** Data has vanished if less than this share of its files or bytes is left. */
const REMAINING_SHARE = 0.25;
/** Smaller folders vary too much for that rule, and count only when no file is left. */
const SMALL = { files: 20, bytes: 10e6 };

/** Compares a new backup's folders with the last backup in which each was whole. @param earlier newest first */
export function findLosses(
  { revision, sizes }: Pick<Backup, "revision" | "sizes">,
  earlier: readonly Backup[],
): Loss[] {
  const [previous] = earlier;
  if (previous === undefined) return [];
  const names = new Set([...previous.sizes, ...previous.losses].map(({ name }) => name));
  return [...names].flatMap((name) => {
    if (isTransient(name.replace(/^host/, ""))) return [];
    const known = previous.losses.find((each) => each.name === name);
    const good = earlier.find(({ id }) => id === known?.lastGood) ?? previous;
    const [before, now] = [good.sizes, sizes].map((list) => list.find((each) => each.name === name));
    const isRemovedByOwner = now === undefined && known === undefined && revision !== previous.revision;
    return before !== undefined && !isRemovedByOwner && hasVanished(before, now)
      ? [{ name, lastGood: good.id }]
      : [];
  });
}

function hasVanished(before: FolderSize, now: FolderSize | undefined): boolean {
  if (now === undefined || now.files === 0) return before.files > 0;
  return (
    (before.files >= SMALL.files && now.files < before.files * REMAINING_SHARE) ||
    (before.fullBytes >= SMALL.bytes && now.fullBytes < before.fullBytes * REMAINING_SHARE)
  );
}

/** The first `keep` backups, and those that have the data that these lack. */
export function backupsToKeep(backups: readonly Backup[], keep: number): Backup[] {
  const needed = backups
    .slice(0, keep)
    .flatMap(({ id, losses }) => [id, ...losses.map(({ lastGood }) => lastGood)]);
  return backups.filter(({ id }) => needed.includes(id));
}

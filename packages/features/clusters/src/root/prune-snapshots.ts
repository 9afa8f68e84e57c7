// Limits the snapshots that operations take. They are ordered by a counter, because a Pi's clock may be wrong.
import { type RootAccess, runChecked, unfinished } from "@pi-controller/hosts";
import { isUncountedSnapshot } from "../migrations/uncounted-snapshots.ts";

const KEPT = 3;
const COUNTER_FILE = "sequence";
const OPERATION_NAME = /^before-[a-z0-9-]+-\d{14}$/;

interface Snapshot {
  readonly name: string;
  /** 0 if it has no counter. */
  readonly sequence: number;
  readonly isComplete: boolean;
}

/** Marks a snapshot in `parent` as the latest, if it is an operation's. */
export async function numberSnapshot(access: RootAccess, parent: string, name: string): Promise<void> {
  if (!OPERATION_NAME.test(name)) return;
  const last = (await listSnapshots(access, parent)).at(-1)?.sequence ?? 0;
  await access.write(`${parent}/${name}/${COUNTER_FILE}`, `${last + 1}\n`, 0o600);
}

/** Deletes the old and the interrupted snapshots of operations. Everything else in `parent` stays. */
export async function pruneSnapshots(access: RootAccess, parent: string): Promise<void> {
  const all = await listSnapshots(access, parent);
  const complete = all.filter(({ isComplete }) => isComplete);
  const kept = [...complete.slice(-KEPT), beforeNewestMinor(complete)];
  for (const { name } of all.filter((snapshot) => !kept.includes(snapshot))) {
    const folder = `${parent}/${name}`;
    // After a power cut, the rest must not pass for a whole snapshot. A full disk has no room for the mark.
    await access.write(unfinished(folder), "", 0o600).catch(() => undefined);
    await access.remove(folder);
    await access.remove(unfinished(folder));
  }
}

/** The only way back to the previous minor version, which retries of a failed upgrade must not push out. */
function beforeNewestMinor(snapshots: readonly Snapshot[]): Snapshot | undefined {
  const minors = snapshots.map(({ name }) => Number(/^before-v\d+-(\d+)-/.exec(name)?.[1] ?? -1));
  return snapshots[minors.indexOf(Math.max(0, ...minors))];
}

/** @returns the snapshots of operations, oldest first. Those without a counter sort by version, which only goes up */
async function listSnapshots(access: RootAccess, parent: string): Promise<readonly Snapshot[]> {
  if (!(await access.exists(parent))) return [];
  const listing = await runChecked(access, "find", [
    `${parent}/`,
    "-mindepth",
    "1",
    "-maxdepth",
    "1",
    "-printf",
    "%f\\0",
  ]);
  const names = listing.split("\0");
  const found: Snapshot[] = [];
  for (const name of names.filter((it) => OPERATION_NAME.test(it))) {
    const isComplete = !names.includes(unfinished(name));
    if (isComplete && !(await access.exists(`${parent}/${name}/token`))) continue;
    const sequence = Number(await access.read(`${parent}/${name}/${COUNTER_FILE}`)) || 0;
    if (sequence > 0 || !isComplete || isUncountedSnapshot(name)) found.push({ name, sequence, isComplete });
  }
  return found.toSorted(
    (a, b) => a.sequence - b.sequence || a.name.localeCompare(b.name, "en", { numeric: true }),
  );
}

// Tells a folder that has missed an edit from one that has received it, as through Git, and has built on it.
import type { AppFile } from "../contract/index.ts";
import { markOf } from "../files/folder.ts";

/** The entries for `Origin.log` that lead from one version of a file to the next. */
export function lineChanges(before: AppFile, after: AppFile): string[] {
  const [old, next] = [linesOf(before), linesOf(after)];
  const added = [...next].filter((line) => !old.has(line)).map((line) => `+${line}`);
  return [...added, ...[...old].filter((line) => !next.has(line)).map((line) => `-${line}`)];
}

/** Whether `offered` brings back a line that the changes have removed, or drops one of theirs without a replacement. */
export function revertsLines(changes: readonly string[], current: AppFile, offered: AppFile): boolean {
  const [ours, theirs] = [linesOf(current), linesOf(offered)];
  if ([...theirs].some((line) => !ours.has(line) && changes.includes(`-${line}`))) return true;
  const replacements = runsOutside(ours, theirs);
  return [...runsOutside(theirs, ours)].some(
    ([place, dropped]) =>
      dropped.length > (replacements.get(place)?.length ?? 0) &&
      dropped.some((line) => changes.includes(`+${line}`)),
  );
}

/** The lines that the other version lacks, by the common line that they follow. */
function runsOutside(other: ReadonlySet<string>, lines: ReadonlySet<string>): Map<string, string[]> {
  const runs = new Map<string, string[]>();
  let run: string[] = [];
  runs.set("", run);
  for (const line of lines) {
    if (other.has(line)) {
      run = [];
      runs.set(line, run);
    } else run.push(line);
  }
  return runs;
}

/** The marks of the lines that are not blank, in order. Repeats of a line are numbered, so that they differ. */
function linesOf({ content }: AppFile): Set<string> {
  const counts = new Map<string, number>();
  const marks = new Set<string>();
  for (const line of Buffer.from(content, "base64").toString("latin1").split(/\r?\n/)) {
    const count = (counts.get(line) ?? 0) + 1;
    counts.set(line, count);
    if (line.trim() !== "") marks.add(markOf(`${count} ${line}`));
  }
  return marks;
}

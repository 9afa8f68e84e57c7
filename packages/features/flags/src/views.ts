// API views of the stored revisions.
import { hash } from "node:crypto";
import { MeshError } from "@pi-controller/schema";
import type { Flag, FlagDefinition, FlagValues, HistoryEntry } from "./contract/index.ts";
import { type FlagNode, overrideFor } from "./definition.ts";
import type { FlagState } from "./flag-store.ts";
import { type History, overruledIn } from "./history.ts";
import type { Revision } from "./revision.ts";

type LiveRevision = Revision & { readonly definition: FlagDefinition };

/** The current revisions of the flags that are not deleted, in order of name. */
export function existingFlags({ histories }: FlagState): readonly LiveRevision[] {
  return [...histories.values()].map(([current]) => current).filter(isLive);
}

/** @throws MeshError NOT_FOUND if the flag is unknown or deleted */
export function requireFlag(name: string, revision: Revision | undefined): LiveRevision {
  if (revision !== undefined && isLive(revision)) return revision;
  throw notFound(name);
}

/** @throws MeshError NOT_FOUND if the flag is unknown */
export function requireHistory(name: string, history: History | undefined): History {
  if (history !== undefined) return history;
  throw notFound(name);
}

export function flagView(revision: LiveRevision): Flag {
  return { name: revision.name, ...revision.definition, ...changeView(revision) };
}

export function historyEntry(revision: Revision, state: HistoryEntry["state"]): HistoryEntry {
  return { ...changeView(revision), state, definition: revision.definition };
}

export function historyView(history: History): HistoryEntry[] {
  const overruled = overruledIn(history);
  const [current, ...earlier] = history;
  return [
    historyEntry(current, "current"),
    ...earlier.map((each) => historyEntry(each, overruled.includes(each) ? "overruled" : "replaced")),
  ];
}

/** Resolves the flags whose names start with `prefix`. */
export function valuesFor(state: FlagState, node: FlagNode, prefix = ""): FlagValues {
  const entries = existingFlags(state)
    .filter(({ name }) => name.startsWith(prefix))
    .map(({ definition, name }) => [name, (overrideFor(definition, node) ?? definition).value] as const);
  const version = hash("sha256", JSON.stringify(entries)).slice(0, 16);
  return { node: node.id, version, values: Object.fromEntries(entries) };
}

/** The flags that have a rejected revision that is newer than the current one. */
export function unverifiedNames({ histories, rejected }: FlagState): string[] {
  const newer = rejected.filter(({ name, number }) => number > (histories.get(name)?.[0].number ?? 0));
  return [...new Set(newer.map(({ name }) => name))].toSorted();
}

function changeView({
  changedAt,
  changedBy,
  id,
  number,
}: Revision): Omit<HistoryEntry, "state" | "definition"> {
  return { revision: number, revisionId: id, changedAt, changedBy };
}

function isLive(revision: Revision): revision is LiveRevision {
  return revision.definition !== null;
}

function notFound(name: string): MeshError {
  return new MeshError("NOT_FOUND", `Flag ${name} not found`);
}

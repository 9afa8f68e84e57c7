import type { FeatureContext, SignedRecord, SignedRecordSource } from "@pi-controller/feature";
import type { Problem } from "@pi-controller/feature/problems";
import { MeshError, MINUTE_MS, type SignatureProblem } from "@pi-controller/schema";
import { countRecords, lapseReasons } from "./contract/texts.ts";

/** Bounds how long a record that arrives with a lapsed signature goes unnoticed. */
const ALL_CLEAR_LASTS_MS = MINUTE_MS;
const SUMMARY_KEY = "lapsed signatures";
const ADMIN_RIGHT = { verb: "update", resource: "mesh" } as const;
const COMMON = {
  severity: "warning",
  remedy: "Renew what you recognize under Security, Signatures, or with: pictl security signatures renew",
  page: "security/signatures",
  manual: "concepts/signatures",
  isMeshWide: true,
} as const;

export interface LapseCheckComponents {
  readonly clock: Pick<FeatureContext["clock"], "monotonic">;
  readonly trust: Pick<FeatureContext["trust"], "view">;
  readonly sources: () => readonly SignedRecordSource[];
}

/**
 * Creates the check for lapsed signatures. It verifies every record, so an all-clear is reused while the users, rights and
 * members stay the same. The event `security.signatures.lapsed` sends the alert.
 */
export function lapseCheck({ clock, sources, trust }: LapseCheckComponents): () => Promise<Problem[]> {
  let allClear: { readonly view: typeof trust.view; readonly untilMs: number } | undefined;
  return async () => {
    const { view } = trust;
    if (allClear?.view === view && clock.monotonic() < allClear.untilMs) return [];
    const lapses: Problem[] = [];
    for (const source of sources()) lapses.push(...(await lapsesOf(source)));
    if (lapses.length > 0) return [summaryOf(lapses.length), ...lapses];
    allClear = { view, untilMs: clock.monotonic() + ALL_CLEAR_LASTS_MS };
    return [];
  };
}

async function lapsesOf(source: SignedRecordSource): Promise<Problem[]> {
  return (await source.list().catch(noneIfUnavailable)).flatMap((record) =>
    record.problem === undefined || record.isObsolete === true
      ? []
      : lapseOf(source.kind, record, record.problem),
  );
}

/** A feature that cannot read its file has a problem of its own, and must not hide the records of the others. */
function noneIfUnavailable(error: unknown): readonly SignedRecord[] {
  if (error instanceof MeshError && error.code === "UNAVAILABLE") return [];
  throw error;
}

function lapseOf(
  kind: string,
  { description, isInEffect, key, rights }: SignedRecord,
  cause: SignatureProblem,
): Problem {
  return {
    ...COMMON,
    key: `signature ${kind} ${key}`,
    title: `${description} needs a new signature`,
    text: `${lapseReasons[cause]}. It is ${isInEffect ? "still" : "not"} in effect.`,
    right: rightToSee(rights),
    causes: [SUMMARY_KEY],
  };
}

/** A problem names one right, so this takes the first of those that the record's signer needs. */
function rightToSee(rights: SignedRecord["rights"]): Problem["right"] {
  const [first] = "anyOf" in rights ? rights.anyOf : rights;
  if (first === undefined) return ADMIN_RIGHT;
  const { namespace, ...right } = first;
  return typeof namespace === "string" ? { ...right, namespace } : right;
}

/** Removing one node or user can end many signatures. This gives them one entry. */
function summaryOf(count: number): Problem {
  return {
    ...COMMON,
    key: SUMMARY_KEY,
    title: "Some jobs, rules or settings need a new signature",
    text: `${countRecords(count)} lapsed. Nodes may ignore such a record until you renew it.`,
    right: ADMIN_RIGHT,
  };
}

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
  // A problem names one right, but a description is only for those who have all of the record's rights.
  const right = sufficientRight(rights);
  const subject = right === undefined ? `One ${kind}` : description;
  return {
    ...COMMON,
    key: `signature ${kind} ${key}`,
    title: `${subject} needs a new signature`,
    text: `${lapseReasons[cause]}. It is ${isInEffect ? "still" : "not"} in effect.`,
    right: right ?? ADMIN_RIGHT,
    causes: [SUMMARY_KEY],
  };
}

/** @returns a right that is enough to sign the record; undefined if that takes several */
function sufficientRight(rights: SignedRecord["rights"]): Problem["right"] | undefined {
  const [first, ...others] = "anyOf" in rights ? rights.anyOf.slice(0, 1) : rights;
  if (first === undefined || others.length > 0) return undefined;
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

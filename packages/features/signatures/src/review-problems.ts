import type { SignedRecord, SignedRecordSource } from "@pi-controller/feature";
import type { Problem } from "@pi-controller/feature/problems";
import { MeshError, type SignatureProblem } from "@pi-controller/schema";
import { countRecords, reviewReasons } from "./contract/texts.ts";

const SUMMARY_KEY = "lapsed signatures";
const ADMIN_RIGHT = { verb: "update", resource: "mesh" } as const;
const COMMON = {
  severity: "warning",
  remedy: "Renew what you recognize under Security, Signatures, or with: pictl security signatures renew",
  page: "security/signatures",
  manual: "concepts/signatures",
  isMeshWide: true,
} as const;

/** @returns the problems of the records that are up for review, and the kinds that have any */
export async function reviewProblems(
  sources: readonly SignedRecordSource[],
): Promise<{ readonly kinds: string[]; readonly problems: Problem[] }> {
  const kinds: string[] = [];
  const problems: Problem[] = [];
  for (const source of sources) {
    const found = (await source.list().catch(noneIfUnavailable)).flatMap((record) =>
      record.problem === undefined || record.isObsolete === true
        ? []
        : problemOf(source.kind, record, record.problem),
    );
    if (found.length > 0) kinds.push(source.kind);
    problems.push(...found);
  }
  return { kinds, problems: problems.length === 0 ? [] : [summaryOf(problems.length), ...problems] };
}

/** A feature that cannot read its file has a problem of its own, and must not hide the records of the others. */
function noneIfUnavailable(error: unknown): readonly SignedRecord[] {
  if (error instanceof MeshError && error.code === "UNAVAILABLE") return [];
  throw error;
}

function problemOf(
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
    text: `${reviewReasons[cause]}. It is ${isInEffect ? "still" : "not"} in effect.`,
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

/** One theft can end many signatures. This gives them one entry. */
function summaryOf(count: number): Problem {
  return {
    ...COMMON,
    key: SUMMARY_KEY,
    title: "Some jobs, rules or settings need a new signature",
    text: `${countRecords(count)} could be a thief's or a forgery. Nodes may ignore such a record until you renew it.`,
    right: ADMIN_RIGHT,
  };
}

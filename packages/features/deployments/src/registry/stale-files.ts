// Keeps a stale file or form from reverting what somebody has changed since.
import { canonicalJson } from "@pi-controller/document";
import { MeshError } from "@pi-controller/schema";
import { NO_FILE } from "../contract/deployments.ts";
import type { DeploymentRequest } from "./model.ts";
import type { Revision, StoredDeployment } from "./revisions.ts";

/** Where a request has come from. */
export type Provenance = Pick<Revision, "base" | "origin">;

/** The comment that opens an export. */
export const baseLine = (name: string, revision: number): string =>
  `# Based on revision ${revision} of ${name}\n`;

/** The revision of a deployment that a file was exported from. */
export function baseOf(source: string, deployment: string): number | undefined {
  const [, base, name] = /^# Based on revision (\d{1,9}) of (\S+)/m.exec(source) ?? [];
  return name === deployment ? Number(base) : undefined;
}

/** What a new revision records. One from no file is protected from all files, unless it is the first. */
export function provenanceToStore(given: Provenance, revisions: readonly Revision[]): Provenance {
  if (isFile(given)) return given;
  return revisions.length > 0 ? { origin: NO_FILE } : {};
}

/** @throws MeshError FAILED_PRECONDITION if the request would revert a revision that its author has not seen */
export function requireFresh(
  request: DeploymentRequest,
  from: Provenance & Pick<Revision, "createdBy">,
  { overruled, revisions }: Pick<StoredDeployment, "overruled" | "revisions">,
): void {
  const latest = revisions.at(-1);
  if (latest === undefined || isSame(latest.request, request)) return;
  const seen = Math.max(from.base ?? 0, lastAppliedFrom(from, revisions)?.number ?? 0);
  const since = revisions.filter(({ number }) => number >= seen);
  const isOverruled = seen > latest.number && overruled.some(({ number }) => number >= seen);
  // An undo may have brought back the revision that the file is based on.
  if (
    (seen > latest.number && !isOverruled) ||
    since.some((each) => each.number === seen && isSame(each.request, latest.request))
  )
    return;
  // A fresh checkout, as in CI, may continue another file's work, but not bring back a replaced revision.
  const isStale =
    seen === 0
      ? isFile(from) &&
        latest.origin !== undefined &&
        (latest.origin === NO_FILE || revisions.some((each) => isSame(each.request, request)))
      : isOverruled ||
        from.origin === NO_FILE ||
        latest.origin === NO_FILE ||
        since.some((each) => bringsBack(each.request, latest.request, request));
  if (!isStale) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `This would revert revision ${latest.number} of ${request.name}, which ${latest.createdBy} has applied from elsewhere. ` +
      `Start again from it, on the app's page or with pictl apps export ${request.name}, or replace it with --force`,
  );
}

function isFile({ base, origin }: Provenance): boolean {
  return origin === undefined ? base !== undefined : origin !== NO_FILE;
}

/** An export that is kept in Git has a new place in each checkout, but keeps its first line. */
function lastAppliedFrom(
  from: Provenance & Pick<Revision, "createdBy">,
  revisions: readonly Revision[],
): Revision | undefined {
  const { base, createdBy, origin } = from;
  if (!isFile(from)) return undefined;
  return (
    revisions.findLast((each) => origin !== undefined && each.origin === origin) ??
    revisions.findLast((each) => base !== undefined && each.base === base && each.createdBy === createdBy)
  );
}

/** Whether a setting that has been changed would get its earlier value back. Files that take turns pass changes on unseen, as through Git. */
function bringsBack(earlier: unknown, current: unknown, offered: unknown): boolean {
  if (isSame(earlier, current)) return false;
  if (isSame(earlier, offered)) return true;
  if (!isObject(earlier) || !isObject(current) || !isObject(offered)) return false;
  return Object.keys({ ...earlier, ...current }).some((key) =>
    bringsBack(earlier[key], current[key], offered[key]),
  );
}

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null;

const isSame = (one: unknown, other: unknown): boolean =>
  canonicalJson(one ?? null) === canonicalJson(other ?? null);

// Keeps a stale file or form from reverting what somebody has changed since.
import { canonicalJson } from "@pi-controller/document";
import { MeshError } from "@pi-controller/schema";
import type { DeploymentRequest } from "./model.ts";
import type { Revision } from "./revisions.ts";

/** The origin of a change that came from no file, such as one on the page. */
export const NO_FILE = "none";

/** The comment that opens an export. */
export const baseLine = (name: string, revision: number): string =>
  `# Based on revision ${revision} of ${name}\n`;

/** @throws MeshError FAILED_PRECONDITION if the request would replace a revision that its author has not seen */
export function requireFresh(
  request: DeploymentRequest,
  { origin, source }: { readonly origin?: string | undefined; readonly source: string },
  revisions: readonly Revision[],
): void {
  const latest = revisions.at(-1);
  const isSame = (revision: Revision): boolean => canonicalJson(revision.request) === canonicalJson(request);
  if (latest === undefined || isSame(latest) || (origin !== undefined && origin === latest.origin)) return;
  const [, base, name] = /^# Based on revision (\d+) of (\S+)/m.exec(source) ?? [];
  // A fresh checkout, as in CI, may continue another file's work, but not bring back a replaced revision.
  const isBehind =
    latest.origin === NO_FILE || revisions.some((each) => each.origin === origin || isSame(each));
  // An undo may have brought back the revision that the file is based on.
  const based = revisions.find(({ number }) => number === Number(base));
  const isStale =
    name === request.name
      ? Number(base) < latest.number &&
        canonicalJson(based?.request ?? null) !== canonicalJson(latest.request)
      : origin !== undefined && latest.origin !== undefined && isBehind;
  if (!isStale) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `This would revert revision ${latest.number} of ${request.name}, which ${latest.createdBy} has applied from elsewhere. ` +
      `Start again from it, on the app's page or with pictl apps export ${request.name}, or replace it with --force`,
  );
}

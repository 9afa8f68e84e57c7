import { isDeepStrictEqual } from "node:util";
import { listsInUse, readClaims } from "@pi-controller/access";
import type { MeshContext, SignedRecord, SignedRecordSource } from "@pi-controller/feature";
import { MAX_CREDENTIALS_IN_USE, type NodeKey, shortCredentialId, type Trust } from "@pi-controller/trust";

export interface SignatureReviewComponents extends Pick<MeshContext, "logger"> {
  readonly nodeKey: NodeKey;
  readonly trust: Pick<Trust, "merge" | "observe" | "sign" | "statement" | "view">;
  readonly sources: () => readonly SignedRecordSource[];
  /** `Feature.actsFor` of all features. */
  readonly actsFor: (userId: string) => boolean;
  /** Called with the kinds that have a record which is up for review. */
  readonly onExamined: (view: object, kinds: readonly string[]) => void;
}

interface Listing {
  readonly records: readonly SignedRecord[];
  /** False if records may be missing, in which case nothing is forgotten. */
  readonly isComplete: boolean;
}

/** Examines all signed records, and tells the mesh which credentials and lists of kept signatures they need. */
export async function reviewSignatures(
  components: SignatureReviewComponents,
  options: Pick<Listing, "isComplete">,
): Promise<void> {
  const listing = { records: [] as SignedRecord[], ...options };
  const { view } = components.trust;
  const kinds: string[] = [];
  for (const source of components.sources()) {
    try {
      const records = await source.list();
      listing.records.push(...records);
      if (records.some(({ isObsolete, problem }) => problem !== undefined && isObsolete !== true))
        kinds.push(source.kind);
    } catch (error) {
      listing.isComplete = false;
      components.logger.warn({ error, kind: source.kind }, "Could not list signed records");
    }
  }
  components.onExamined(view, kinds);
  await publishCredentialUse(components, listing);
}

async function publishCredentialUse(
  { actsFor, nodeKey, trust }: SignatureReviewComponents,
  { isComplete, records }: Listing,
): Promise<void> {
  const { node } = nodeKey;
  const { apiTokens, clientCertificates } = trust.view;
  const published = trust.statement(`credential-use/${node}`)?.statement;
  const before = published?.kind === "credential-use" ? published.credentials : [];
  // Records that are up for review count too: a lost right can return, and a revocation has to be remembered.
  const signers = records
    .toSorted((one, other) => Number(one.isObsolete ?? false) - Number(other.isObsolete ?? false))
    .flatMap(({ signature }) => readClaims(signature)?.cred ?? [])
    // A token that is being signed again with its user's new key may be missing for a moment.
    .filter((id) => apiTokens.has(id) || clientCertificates.has(id) || before.includes(id))
    .map(shortCredentialId);
  const signatures = records.map(({ signature }) => signature);
  const used = [...listsInUse(trust.view, signatures, actsFor), ...signers];
  const credentials = sortedSet(isComplete ? used : [...before, ...used], MAX_CREDENTIALS_IN_USE);
  if (isDeepStrictEqual(credentials, before)) return;
  // Unlike a published statement, a merged one also applies on a full disk.
  await trust.merge([trust.sign({ kind: "credential-use", node, credentials }, [nodeKey])]);
}

/** The first `limit` distinct values, sorted. */
function sortedSet(values: readonly string[], limit: number): string[] {
  return [...new Set(values)].slice(0, limit).sort();
}

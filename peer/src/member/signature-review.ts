import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { readClaims } from "@pi-controller/access";
import { defineCollection } from "@pi-controller/document";
import type {
  KnownNodes,
  MeshContext,
  SignedRecord,
  SignedRecordSource,
  UserSignatures,
} from "@pi-controller/feature";
import { MAX_CREDENTIALS_IN_USE, type NodeKey, shortCredentialId, type Trust } from "@pi-controller/trust";
import * as z from "zod";

/** Keeps a node's notice within the size limit of a record. */
const MAX_NOTICED = 2_000;
const MAX_NAMED = 3;
const NOTICE_ID = "announced";

/** In each node's own document: short hashes of the lapsed signatures that it knows to have been announced. */
const noticesCollection = defineCollection({
  name: "lapsed-signatures",
  backup: { omitted: "derived" },
  schema: z.object({ hashes: z.array(z.string()).max(MAX_NOTICED) }),
});

export interface SignatureReviewComponents extends Pick<MeshContext, "documents" | "logger"> {
  readonly nodes: Pick<KnownNodes, "all" | "self">;
  readonly nodeKey: NodeKey;
  readonly trust: Pick<Trust, "merge" | "observe" | "sign" | "statement" | "view">;
  readonly signatures: Pick<UserSignatures, "wasAccepted">;
  readonly sources: () => readonly SignedRecordSource[];
  readonly onLapsed: (lapse: { readonly count: number; readonly message: string }) => void;
}

interface Listing {
  readonly records: readonly SignedRecord[];
  /** False if records may be missing, in which case nothing is forgotten. */
  readonly isComplete: boolean;
}

/**
 * Tells the mesh which credentials this node's records need, and the owner which records have lapsed.
 *
 * @throws MeshError if the disk is full. The next review then announces the same records again
 */
export async function reviewSignatures(
  components: SignatureReviewComponents,
  options: Pick<Listing, "isComplete">,
): Promise<void> {
  const listing = { records: [] as SignedRecord[], ...options };
  for (const source of components.sources()) {
    try {
      listing.records.push(...(await source.list()));
    } catch (error) {
      listing.isComplete = false;
      components.logger.warn({ error, kind: source.kind }, "Could not list signed records");
    }
  }
  await publishCredentialUse(components, listing);
  await announceLapses(components, listing);
}

async function publishCredentialUse(
  { nodeKey, trust }: SignatureReviewComponents,
  { isComplete, records }: Listing,
): Promise<void> {
  const { node } = nodeKey;
  const { apiTokens, clientCertificates } = trust.view;
  const published = trust.statement(`credential-use/${node}`)?.statement;
  const before = published?.kind === "credential-use" ? published.credentials : [];
  // Lapsed records count too: a lost right can return, and a revocation has to be remembered.
  const used = records
    .toSorted((one, other) => Number(one.isObsolete ?? false) - Number(other.isObsolete ?? false))
    .flatMap(({ signature }) => readClaims(signature)?.cred ?? [])
    // A token that is being signed again with its user's new key may be missing for a moment.
    .filter((id) => apiTokens.has(id) || clientCertificates.has(id) || before.includes(id))
    .map(shortCredentialId);
  const credentials = sortedSet(isComplete ? used : [...before, ...used], MAX_CREDENTIALS_IN_USE);
  if (isDeepStrictEqual(credentials, before)) return;
  // Unlike a published statement, a merged one also applies on a full disk.
  await trust.merge([trust.sign({ kind: "credential-use", node, credentials }, [nodeKey])]);
}

async function announceLapses(
  { documents, nodes, onLapsed, signatures }: SignatureReviewComponents,
  { isComplete, records }: Listing,
): Promise<void> {
  const lapsed = new Map<string, string>();
  for (const { description, digest, isObsolete, problem, signature, wasVerified } of records) {
    if (problem === undefined || isObsolete === true || lapsed.size >= MAX_NOTICED) continue;
    // Any member could have written a record that was never valid here.
    if (wasVerified ?? (await signatures.wasAccepted(digest)))
      lapsed.set(hash("sha256", signature, "base64url").slice(0, 12), description);
  }
  const own = documents.own.collection(noticesCollection);
  const before = own.get(NOTICE_ID)?.hashes ?? [];
  const hashes = sortedSet([...lapsed.keys(), ...(isComplete ? [] : before)], MAX_NOTICED);
  if (isDeepStrictEqual(hashes, before)) return;
  const announced = new Set(
    nodes
      .all()
      .flatMap((node) => documents.node(node).collection(noticesCollection).get(NOTICE_ID)?.hashes ?? []),
  );
  const news = [...lapsed].filter(([id]) => !announced.has(id)).map(([, description]) => description);
  if (news.length > 0) onLapsed({ count: news.length, message: lapseMessage(news) });
  await own.put(NOTICE_ID, { hashes });
}

/** The first `limit` distinct values, sorted. */
function sortedSet(values: readonly string[], limit: number): string[] {
  return [...new Set(values)].slice(0, limit).sort();
}

function lapseMessage(descriptions: readonly string[]): string {
  const { length } = descriptions;
  const subject = length === 1 ? "A signature has" : `${length} signatures have`;
  const named = descriptions.slice(0, MAX_NAMED).map((description) => description.slice(0, 100));
  const rest = length > MAX_NAMED ? `; and ${length - MAX_NAMED} more` : "";
  return `${subject} lapsed: ${named.join("; ")}${rest}. Open Security, Signatures, or run pictl security signatures renew`;
}

import { hash, X509Certificate } from "node:crypto";
import { type Collection, canonicalJson } from "@pi-controller/document";
import type { SignatureCheck } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { ForwardingSettings } from "../contract/index.ts";
import type { Decision } from "./records.ts";

export interface DecisionsComponents {
  /** The `decisionsCollection` of the mesh document. */
  readonly records: Collection<Decision>;
  readonly isSigned: SignatureCheck;
  /** The mesh's time, as Unix time in ms. */
  readonly now: () => number;
}

/** Irrelevant for a lasting decision: `isSigned` ignores the expiry. */
const SIGNED_FOR_MS = 1_000;
/**
 * How far a revision may be ahead of the clock. Without a limit, a stolen login could sign the highest number that there
 * is, and no user could ever replace those settings. A century allows for any clock that is merely wrong.
 */
const MAX_AHEAD_MS = 100 * 365 * 86_400_000;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** @param minRevision the latest that this node has obeyed, so that a member cannot bring back an older decision */
export async function currentDecision(
  { isSigned, now, records }: DecisionsComponents,
  minRevision: number,
): Promise<Decision | undefined> {
  const maxRevision = Math.max(now() + MAX_AHEAD_MS, minRevision + 1);
  const candidates = records
    .all()
    .filter(({ revision }) => revision >= minRevision && revision <= maxRevision);
  for (const decision of candidates.toSorted((one, other) => other.revision - one.revision)) {
    if (await isSigned(decision.signature, digestOf(decision))) return decision;
  }
  return undefined;
}

/**
 * Signs the settings as the calling user, and replaces all earlier decisions.
 *
 * @throws MeshError INVALID_ARGUMENT if `ca` holds anything but certificates
 */
export async function decide(
  { now, records }: DecisionsComponents,
  { minRevision, settings }: { readonly minRevision: number; readonly settings: ForwardingSettings | null },
  call: Pick<CallContext, "signIntent">,
): Promise<void> {
  if (settings !== null) checkAuthority(settings);
  // By time, so that of two decisions made during a partition the later one wins.
  const decision = { revision: Math.max(Math.floor(now()), minRevision + 1), settings };
  const signature = await call.signIntent(digestOf(decision), SIGNED_FOR_MS);
  const earlier = records.all().filter(({ revision }) => revision !== decision.revision);
  await records.put(String(decision.revision), { ...decision, signature });
  for (const { revision } of earlier) await records.delete(String(revision));
}

function digestOf({ revision, settings }: Omit<Decision, "signature">): string {
  // Through JSON, as in the document, which drops fields that are undefined.
  const stored: unknown = JSON.parse(JSON.stringify(settings));
  return hash("sha256", canonicalJson({ kind: "log forwarding", revision, settings: stored }));
}

function checkAuthority({ ca, transport }: ForwardingSettings): void {
  if (ca === undefined) return;
  const refusal = (problem: string) => new MeshError("INVALID_ARGUMENT", `ca: ${problem}`);
  if (transport !== "tls") throw refusal("requires the tls transport");
  if (ca.includes("PRIVATE KEY")) throw refusal("must not contain a private key");
  const certificates = ca.match(CERTIFICATE) ?? [];
  if (certificates.length === 0 || !certificates.every(isCertificate)) {
    throw refusal("must be one or more certificates in PEM format");
  }
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0;
  } catch {
    return false;
  }
}

import { hash, X509Certificate } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import {
  SignedCollection,
  type SignedCollectionComponents,
  type SignedCollectionOptions,
} from "@pi-controller/feature/signed-collection";
import type { Signer } from "@pi-controller/feature/signing";
import { MAX_VERSION_LEAD } from "@pi-controller/feature/versioned-collection";
import { MeshError } from "@pi-controller/schema";
import { type ForwardingSettings, syslogPort } from "../contract/index.ts";
import { DECISION_KIND, type Decision, decisionsCollection } from "./records.ts";

interface DecisionsComponents {
  readonly decisions: SignedCollection<Decision>;
  /** The mesh's time, as Unix time in ms. */
  readonly now: () => number;
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Not a `VersionedCollection`, because each revision has its own key, and a node keeps only the number of the latest. */
export function createDecisions(
  components: SignedCollectionComponents,
  options: Pick<SignedCollectionOptions<Decision, Decision>, "isObsolete" | "removerOf">,
): SignedCollection<Decision> {
  return new SignedCollection(components, {
    ...options,
    kind: DECISION_KIND,
    collection: decisionsCollection,
    whenLapsed: "persists",
    digestOf,
    parse: (record) => record,
    keyOf: ({ revision }) => String(revision),
    rightsOf: () => [{ verb: "update", resource: "log-forwarding" }],
    describe: ({ settings }) =>
      settings === null
        ? "End of log forwarding"
        : `Log forwarding to ${settings.host}, port ${syslogPort(settings)}`,
  });
}

/** @param minRevision the latest that this node has applied, so that a member cannot replay an older decision */
export async function currentDecision(
  { decisions, now }: DecisionsComponents,
  minRevision: number,
): Promise<Decision | undefined> {
  // Without a limit, a stolen login could sign the highest number that there is, and no user could ever replace those settings.
  const maxRevision = Math.max(now() + MAX_VERSION_LEAD, minRevision + 1);
  return (await decisions.read()).inEffect
    .filter(({ revision }) => revision >= minRevision && revision <= maxRevision)
    .toSorted((one, other) => other.revision - one.revision)[0];
}

/**
 * Signs the settings as the calling user, and replaces all earlier decisions.
 *
 * @throws MeshError INVALID_ARGUMENT if `ca` holds anything but certificates
 */
export async function decide(
  { decisions, now }: DecisionsComponents,
  { minRevision, settings }: { readonly minRevision: number; readonly settings: ForwardingSettings | null },
  call: Signer,
): Promise<void> {
  if (settings !== null) checkAuthority(settings);
  // The revision is the time, so that of two decisions made during a partition the later one wins.
  const decision = { revision: Math.max(Math.floor(now()), minRevision + 1), settings };
  const { ignored, inEffect } = await decisions.read();
  await decisions.put(decision, call);
  for (const { revision } of [...inEffect, ...ignored])
    if (revision !== decision.revision) await decisions.delete(String(revision));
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

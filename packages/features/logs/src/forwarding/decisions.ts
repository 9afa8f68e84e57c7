import { hash, X509Certificate } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { canonicalJson, type WritableDocument } from "@pi-controller/document";
import {
  SignedCollection,
  type SignedCollectionComponents,
  type SignedCollectionOptions,
} from "@pi-controller/feature/signed-collection";
import type { Signer } from "@pi-controller/feature/signing";
import { editVersion, MAX_VERSION_LEAD } from "@pi-controller/feature/versioned-collection";
import { type Random, randomInteger } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type ForwardingSettings, syslogPort } from "../contract/index.ts";
import { DECISION_KIND, type Decision, decisionsCollection, MAX_REPLACED, MAY_FORWARD } from "./records.ts";

interface DecisionsComponents {
  readonly decisions: SignedCollection<Decision>;
  readonly documents: { readonly mesh: Pick<WritableDocument, "transact"> };
  readonly random: Random;
  /** The mesh's time, as Unix time in ms. */
  readonly now: () => number;
}

interface Choice {
  /** The decision that this node follows, and that the user has therefore seen. */
  readonly current: Decision | undefined;
  /** See `currentDecision`. */
  readonly minRevision: number;
  readonly settings: ForwardingSettings | null;
}

/** Revisions that are ahead of the time count up in random steps, or concurrent decisions would have the same key. */
const MAX_STEP = 10_000;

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
    rightsOf: () => [MAY_FORWARD],
    describe: describeDecision,
  });
}

export function describeDecision({ settings }: Decision): string {
  return settings === null
    ? "End of log forwarding"
    : `Log forwarding to ${settings.host}, port ${syslogPort(settings)}`;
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

/** The decisions that the current one has beaten, and that nobody has replaced knowingly. */
export async function lostDecisions(
  { decisions }: Pick<DecisionsComponents, "decisions">,
  current: Decision | undefined,
): Promise<Decision[]> {
  if (current === undefined) return [];
  const { inEffect } = await decisions.read();
  // A replaced decision is deleted, but comes back if another node renews its signature at the same time.
  const seen = new Set(inEffect.flatMap(({ replaced = [] }) => replaced));
  return inEffect.filter(
    ({ revision, settings }) =>
      revision < current.revision && !seen.has(revision) && !isDeepStrictEqual(settings, current.settings),
  );
}

/**
 * Signs the settings as the calling user, and replaces all earlier decisions except the lost ones.
 *
 * @throws MeshError INVALID_ARGUMENT if `ca` holds anything but certificates
 */
export async function decide(
  components: DecisionsComponents,
  { current, minRevision, settings }: Choice,
  call: Signer,
): Promise<void> {
  if (settings !== null) checkAuthority(settings);
  const { decisions, documents, now, random } = components;
  const { ignored, inEffect } = await decisions.read();
  const lost = await lostDecisions(components, current);
  const hasRoom = minRevision >= now() && minRevision + MAX_STEP < now() + MAX_VERSION_LEAD;
  const latest = minRevision + (hasRoom ? randomInteger(random, MAX_STEP) : 0);
  // Turning it off withdraws the server's access to the logs.
  const revision = editVersion(latest, now(), settings === null && Boolean(current?.settings));
  const seen = current === undefined ? [] : [current.revision, ...(current.replaced ?? [])];
  const decision = await decisions.sign({ revision, settings, replaced: seen.slice(0, MAX_REPLACED) }, call);
  const isRepeated = (each: Decision) => digestOf({ ...each, revision }) === digestOf(decision);
  const replaced = [...inEffect, ...ignored].filter((each) => !lost.includes(each) || isRepeated(each));
  await documents.mesh.transact((transaction) => {
    for (const each of replaced) transaction.delete(decisionsCollection, String(each.revision));
    transaction.put(decisionsCollection, String(revision), decision);
  });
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

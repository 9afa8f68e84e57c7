import { isDeepStrictEqual } from "node:util";
import {
  abortable,
  Reconciler,
  type ReconcilerComponents,
  type Service,
  SingleTimer,
  Subscriptions,
} from "@pi-controller/runtime";
import {
  credentialId,
  type ExpiringCredential,
  hasWitnessed,
  isWitnessedByMajority,
  type NodeKey,
  type Trust,
  type TrustView,
  witnessedBy,
} from "@pi-controller/trust";
import { signatureHash } from "./carry-over.ts";
import { readClaims } from "./intent-claims.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** Half of the tokens that a user can have, so that expired ones never prevent a login. */
const MAX_CREDENTIALS = 250;
/** Together with the credentials' ids, these fit into one statement. */
const MAX_SIGNATURES = 1_600;

/** The part of a feature's `SignedRecord` that a witness needs. */
export interface WitnessedRecord {
  readonly signature: string;
  readonly digest: string;
  readonly wasVerified?: boolean;
  readonly isObsolete?: boolean;
}

export interface SignatureWitnessComponents extends ReconcilerComponents {
  readonly trust: Pick<Trust, "now" | "observe" | "publish" | "sign" | "view">;
  readonly nodeKey: NodeKey;
  /** The signed records of all features. It must reject rather than leave some out. */
  readonly records: () => Promise<readonly WitnessedRecord[]>;
  /** Whether this node has ever found a valid signature for a digest. */
  readonly wasAccepted: (digest: string) => Promise<boolean>;
}

type Entry = readonly [credential: string, hash: string];

/**
 * Keeps the signatures of an expired API token or client certificate valid, without letting its key backdate new ones. When a
 * credential expires, this node publishes a `witness` statement with the signatures that it has accepted until then.
 */
export class SignatureWitness implements Service {
  readonly name = "signature witness";
  readonly #components: SignatureWitnessComponents;
  readonly #passes: Reconciler;
  readonly #timer: SingleTimer;
  readonly #subscriptions = new Subscriptions();
  readonly #stopping = new AbortController();
  /** By the monotonic clock. Undefined before the start. */
  #pruneAtMs: number | undefined;

  constructor(components: SignatureWitnessComponents) {
    this.#components = components;
    this.#timer = new SingleTimer(components.clock, () => this.#passes.trigger());
    this.#passes = new Reconciler(components, {
      pass: () => this.#pass(),
      failureMessage: "Could not record the signatures of expired credentials",
      debounceMs: 0,
      retry: { initialMs: 1_000, maximumMs: HOUR_MS, jitterFraction: 0.2 },
    });
  }

  async start(): Promise<void> {
    const { clock, trust } = this.#components;
    this.#subscriptions.add(trust.observe(() => this.#passes.trigger()));
    // Pruning cannot be undone, and records may be missing just after a start.
    this.#pruneAtMs = clock.monotonic() + HOUR_MS;
    this.#passes.trigger();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#passes.stop();
    this.#stopping.abort();
    await this.#passes.settled();
    this.#timer.cancel();
  }

  /** False if the signature's credential has expired, and nothing shows that the signature is older. Does not verify it. */
  async predatesExpiry({ digest, signature, wasVerified }: WitnessedRecord): Promise<boolean> {
    const { nodeKey, trust, wasAccepted } = this.#components;
    const { view } = trust;
    const credential = credentialOf(signature, view);
    if (credential === undefined || !this.#hasExpired(credential)) return true;
    const hash = signatureHash(signature);
    if (witnessedBy(view, nodeKey.node, credential).includes(hash)) return true;
    if (isWitnessedByMajority(view, { credential, hash }, trust.now())) return true;
    if (hasWitnessed(view, nodeKey.node, credential)) return false;
    // The clock may have jumped past the expiry, which the timer does not notice.
    this.#passes.trigger();
    return wasVerified ?? wasAccepted(digest);
  }

  async #pass(): Promise<void> {
    const { clock, nodeKey, trust } = this.#components;
    if (this.#pruneAtMs === undefined) return;
    const { view } = trust;
    const credentials = [...view.apiTokens.values(), ...view.clientCertificates.values()];
    const leftMs = credentials.map(({ expiresAt }) => Date.parse(expiresAt) - trust.now());
    if (leftMs.length > 0) this.#timer.set(Math.min(HOUR_MS, ...leftMs.filter((ms) => ms > 0)));
    if (this.#hasJustJoined()) return;
    // Also true after a clock that was ahead has been corrected.
    const isDue = credentials.some(
      (each) => this.#hasExpired(each) !== hasWitnessed(view, nodeKey.node, each),
    );
    const prunes = clock.monotonic() >= this.#pruneAtMs && leftMs.some((ms) => ms <= 0);
    if (isDue || prunes) await this.#update({ isDue, prunes });
    if (prunes) this.#pruneAtMs = clock.monotonic() + DAY_MS;
  }

  async #update({ isDue, prunes }: { readonly isDue: boolean; readonly prunes: boolean }): Promise<void> {
    const { nodeKey, trust } = this.#components;
    // Taken first, so that the statement does not cover a credential that expires during the listing.
    const issuedAt = new Date(trust.now()).toISOString();
    const records = await abortable(this.#components.records(), this.#stopping.signal);
    const inUse = new Set(records.map(({ signature }) => signatureHash(signature)));
    const before = trust.view.witnesses.get(nodeKey.node)?.signatures ?? {};
    const kept = Object.entries(before)
      .flatMap(([id, hashes]) => hashes.map((hash): Entry => [id, hash]))
      .filter(([, hash]) => !prunes || inUse.has(hash));
    const signatures = groupWithinLimits([...kept, ...(await this.#entriesOf(records))]);
    if (!isDue && isDeepStrictEqual(signatures, before)) return;
    await trust.publish([
      trust.sign({ kind: "witness", node: nodeKey.node, issuedAt, signatures }, [nodeKey]),
    ]);
  }

  /** Includes lapsed records: a right can be given back, and a revocation has to be remembered. History comes last. */
  async #entriesOf(records: readonly WitnessedRecord[]): Promise<Entry[]> {
    const entries: Entry[] = [];
    for (const record of records.toSorted((a, b) => Number(a.isObsolete ?? 0) - Number(b.isObsolete ?? 0))) {
      const credential = credentialOf(record.signature, this.#components.trust.view);
      if (credential !== undefined && this.#hasExpired(credential) && (await this.predatesExpiry(record)))
        entries.push([credentialId(credential), signatureHash(record.signature)]);
    }
    return entries;
  }

  #hasExpired({ expiresAt }: ExpiringCredential): boolean {
    return this.#components.trust.now() >= Date.parse(expiresAt);
  }

  /** A new member would vote against the records that have not reached it yet. */
  #hasJustJoined(): boolean {
    const { nodeKey, trust } = this.#components;
    const member = trust.view.members.get(nodeKey.node);
    return member === undefined || Math.abs(trust.now() - Date.parse(member.issuedAt)) < HOUR_MS;
  }
}

/** @returns undefined for another kind of login, and for an unknown credential */
function credentialOf(signature: string, view: TrustView): ExpiringCredential | undefined {
  const claims = readClaims(signature);
  if (claims?.via === "api-token") return view.apiTokens.get(claims.cred);
  return claims?.via === "client-certificate" ? view.clientCertificates.get(claims.cred) : undefined;
}

/** Earlier entries win, so that a flood of new records cannot displace what is running. */
function groupWithinLimits(entries: readonly Entry[]): Record<string, string[]> {
  const unique = [...new Map(entries.map((entry) => [entry[1], entry])).values()].slice(0, MAX_SIGNATURES);
  const groups = [...Map.groupBy(unique, ([id]) => id)].slice(0, MAX_CREDENTIALS);
  return Object.fromEntries(groups.map(([id, group]) => [id, group.map(([, hash]) => hash)]));
}

import { createPublicKey, type KeyObject } from "node:crypto";
import {
  type Clock,
  Emitter,
  type Logger,
  limitedLogger,
  repeat,
  SerialQueue,
  type Service,
  SingleTimer,
  Subscriptions,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { JoinTokenSecret } from "../crypto/index.ts";
import { isWrongAnswer } from "../migrations/wrong-certificates.ts";
import { signStatement } from "../statements/signed-statement.ts";
import type { Envelope, SigningKey, StatementOf } from "../statements/statements.ts";
import type { Trust } from "../statements/trust.ts";
import type { TrustView } from "../statements/view.ts";
import {
  type CertificateFiles,
  keepLeaf,
  loadAuthorityKey,
  loadLeaf,
  type ServedLeaf,
} from "./certificate-files.ts";
import { type CertificateNames, isEmpty, isSameNames, normalNames } from "./certificate-names.ts";
import {
  keptKey,
  type LeafSituation,
  makeLeaf,
  planLeaf,
  renewalTimeMs,
  stateOf,
  targetOf,
} from "./leaves.ts";
import { isTokenAuthority } from "./profiles.ts";
import { type CertificateFacts } from "./read-certificate.ts";
import {
  type AuthorityChain,
  certificatesIn,
  chooseChain,
  isOverlapping,
  type Roots,
} from "./root-chains.ts";
import { withinRoot } from "./root-constraints.ts";
import { provisionalLeaf } from "./token-authority.ts";

/** This node's current names. */
export interface NodeNames {
  /** The name in the roster. */
  nodeName(): string;
  /** As returned by `namesOfNode`. */
  certificateNames(): CertificateNames;
  observe(listener: () => void): Unsubscribe;
}

export interface CertificateMembership {
  readonly node: NodeId;
  /** The node's identity key. */
  readonly key: SigningKey;
  readonly trust: Pick<Trust, "view" | "observe" | "sign" | "nextVersion" | "publish" | "now">;
}

export interface NodeCertificatesComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly names: NodeNames;
  /** The best available wall clock time, in ms. */
  readonly now: () => number;
  /** Omitted while the node has no mesh, in which case it serves a self-signed certificate. */
  readonly membership?: CertificateMembership;
  /** @param expiresAt expiry of the new certificate */
  readonly onRenewed?: (expiresAt: string) => void;
}

export interface NodeCertificatesOptions extends CertificateFiles {
  /** How often to check for due work. Polling is needed because the wall clock can be set at any time. */
  readonly checkIntervalMs?: number;
}

export interface ServedCertificates {
  readonly leaf: CertificateFacts;
  /** See `ServedLeaf`. */
  readonly namesOnly?: string | undefined;
  /** The CA that issued the leaf: this node's or its join token's. Undefined if the leaf is self-signed. */
  readonly authority: CertificateFacts | undefined;
  /** Undefined for a provisional leaf, which cannot be renewed. */
  readonly renewsAtMs: number | undefined;
}

/** What a TLS server needs, in PEM. */
interface SecureContext {
  readonly key: string;
  readonly cert: string;
  /** A chain for the same key that lists no address, for clients that ask for one of these names. */
  readonly byName?: { readonly names: readonly string[]; readonly cert: string };
  readonly ca?: string;
}

const CHECK_INTERVAL_MS = 60_000;
/**
 * How long changed names must be stable before a new certificate is requested. Every node stores every request, so
 * transient addresses should not trigger one.
 */
const SETTLE_MS = 60_000;
/** How long after a retirement a replacement may still rename the new node. */
const REPLACEMENT_MS = 10 * 60_000;
/** Delay before issuing a leaf for new names, because addresses often change together. */
const NAMES_DELAY_MS = 2_000;
const LOG_PERIOD_MS = 3_600_000;

/**
 * Supplies the API's TLS certificates. It stores the keys, asks the mesh to certify this node's CA, and renews the
 * leaf certificate.
 */
export class NodeCertificates implements Service {
  readonly name = "node-certificates";
  readonly #components: NodeCertificatesComponents;
  readonly #options: NodeCertificatesOptions;
  readonly #changes: Emitter<void>;
  readonly #limitedLogger: Logger;
  #served: ServedLeaf | undefined;
  /** Kept after its expiry, which may only be a wrong clock, because it cannot be issued again. */
  #provisional: ServedLeaf | undefined;
  #authorityKey: KeyObject | undefined;
  /** Caches the verification result between checks. */
  #judged: { readonly inputs: readonly unknown[]; readonly authority: CertificateFacts | string } | undefined;
  /** The last statement about the root, and the cross-certificate, that listeners know of. */
  #announced: { readonly root: StatementOf<"root">; readonly crossCertificate: string } | undefined;
  #names: { readonly value: CertificateNames; readonly sinceMs: number } | undefined;
  readonly #soon: SingleTimer;
  readonly #subscriptions = new Subscriptions();
  readonly #queue = new SerialQueue();
  #checkWaits = false;
  /** Whether TLS asks for client certificates. Chrome answers that by connecting again, which costs two round trips. */
  #asksClients = false;

  constructor(components: NodeCertificatesComponents, options: NodeCertificatesOptions) {
    this.#components = components;
    this.#options = options;
    this.#limitedLogger = limitedLogger(components, LOG_PERIOD_MS);
    this.#soon = new SingleTimer(components.clock, () => this.#check());
    this.#changes = new Emitter((error) =>
      components.logger.error({ error }, "A certificate listener failed"),
    );
  }

  /** @throws MeshError FAILED_PRECONDITION when files cannot be read or written, DATA_LOSS when the key is damaged */
  async start(): Promise<void> {
    const { clock, names, membership } = this.#components;
    this.#authorityKey = await loadAuthorityKey(this.#options);
    this.#served = await loadLeaf(this.#options);
    if (this.#served !== undefined && isProvisional(this.#served)) this.#provisional = this.#served;
    await this.#updateLeaf();
    this.#subscriptions.add(names.observe(() => this.#soon.set(NAMES_DELAY_MS)));
    this.#asksClients = this.#hasClientCertificates();
    if (membership !== undefined)
      this.#subscriptions.add(membership.trust.observe(() => this.#followTrust()));
    const intervalMs = this.#options.checkIntervalMs ?? CHECK_INTERVAL_MS;
    const checks = repeat(
      clock,
      intervalMs,
      () => this.#check(),
      () => undefined,
    );
    this.#subscriptions.add(checks);
    this.#check();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#soon.cancel();
    await this.#queue.drained();
  }

  /** @throws MeshError FAILED_PRECONDITION before the start */
  secureContext(): SecureContext {
    const served = this.#served;
    if (served === undefined) throw notStarted();
    const { membership } = this.#components;
    const { authority, key, leaf, namesOnly } = served;
    const issuers = (authority?.pem ?? "") + (this.#servedChain()?.crossCertificate ?? "");
    return {
      key,
      cert: leaf.pem + issuers,
      ...(namesOnly === undefined
        ? {}
        : { byName: { names: leaf.names.dnsNames, cert: namesOnly + issuers } }),
      ...(membership === undefined || !this.#asksClients ? {} : { ca: clientRoots(membership.trust.view) }),
    };
  }

  /** Calls back when the served certificate changes, and when the node starts or stops asking for client certificates. */
  observe(listener: () => void): Unsubscribe {
    return this.#changes.on(listener);
  }

  /** @throws MeshError FAILED_PRECONDITION before the start */
  served(): ServedCertificates {
    const served = this.#served;
    if (served === undefined) throw notStarted();
    const { authority, leaf, namesOnly } = served;
    const renewsAtMs = isProvisional(served) ? undefined : renewalTimeMs(leaf);
    return { leaf, namesOnly, authority, renewsAtMs };
  }

  /** Issues a new leaf now, unless it has to keep a provisional one. @throws MeshError FAILED_PRECONDITION if it cannot be written */
  renew(): Promise<void> {
    return this.#queue.run(async () => {
      const situation = this.#situation();
      if (this.#usableProvisionalLeaf(situation) !== undefined) return;
      await this.#serve(await makeLeaf(situation, targetOf(stateOf(situation, this.#served))));
    });
  }

  /**
   * Gets a provisional leaf from the CA of the token with which this node has just joined, if the token has one.
   *
   * @param view the statements with which it was admitted
   * @throws MeshError as `provisionalLeaf`; FAILED_PRECONDITION if the leaf cannot be written
   */
  certifyWithToken(node: NodeId, view: TrustView, token: JoinTokenSecret): Promise<void> {
    return this.#queue.run(async () => {
      const own = { node, name: this.#components.names.nodeName(), names: this.#currentNames().value };
      const served = await provisionalLeaf(view, token, own);
      if (served !== undefined) await this.#serve(served);
    });
  }

  /** Resolves when all pending work has finished. */
  settled(): Promise<void> {
    return this.#queue.drained();
  }

  /**
   * Creates the request with which a joining node asks the mesh to certify its CA for its current names.
   *
   * @param key the node's identity key
   * @param version the statement's version; 1 for a node that is new to the mesh
   */
  async certificateRequest(node: NodeId, key: SigningKey, version = 1): Promise<Envelope> {
    const statement = await this.#requestStatement(node, version, this.#currentNames().value);
    return signStatement(statement, [key]);
  }

  async #requestStatement(
    node: NodeId,
    version: number,
    { dnsNames, ipAddresses }: CertificateNames,
  ): Promise<StatementOf<"certificate-request">> {
    const { buildRequest } = await import("./x509-builder.ts");
    const privateKey = this.#key();
    return {
      kind: "certificate-request",
      version,
      issuedAt: new Date(this.#components.now()).toISOString(),
      node,
      request: await buildRequest(this.#components.names.nodeName(), {
        privateKey,
        publicKey: createPublicKey(privateKey),
      }),
      dnsNames: [...dnsNames],
      ipAddresses: [...ipAddresses],
    };
  }

  #hasClientCertificates(): boolean {
    return (this.#components.membership?.trust.view.clientCertificates.size ?? 0) > 0;
  }

  #followTrust(): void {
    // Not in the queue, because a client may connect as soon as it has its certificate.
    if (!this.#asksClients && this.#hasClientCertificates()) {
      this.#asksClients = true;
      this.#changes.emit();
    }
    this.#check();
  }

  #check(): void {
    if (this.#checkWaits) return;
    this.#checkWaits = true;
    this.#queue
      .run(async () => {
        this.#checkWaits = false;
        await this.#updateLeaf();
        await this.#followRoot();
        await this.#askWhenDue();
      })
      .catch((error: unknown) => this.#limitedLogger.error({ error }, "Failed to update the certificate"));
  }

  /**
   * Issues a new leaf if one is due.
   *
   * @throws MeshError FAILED_PRECONDITION if it cannot be saved; it is still served
   */
  async #updateLeaf(): Promise<void> {
    const situation = this.#situation();
    const provisional = this.#usableProvisionalLeaf(situation);
    if (provisional !== undefined) {
      if (provisional !== this.#served) await this.#serve(provisional);
      return;
    }
    const plan = planLeaf(stateOf(situation, this.#served));
    if (plan === undefined) return;
    this.#components.logger.info({ ...plan }, "Issuing a certificate");
    await this.#serve(await makeLeaf(situation, plan, keptKey(situation, plan, this.#served)));
  }

  /** Without a CA of its own, the node could only replace it with a self-signed one. */
  #usableProvisionalLeaf({ authority, nowMs }: LeafSituation): ServedLeaf | undefined {
    const provisional = this.#provisional;
    if (authority !== undefined || provisional === undefined) return undefined;
    return nowMs < provisional.leaf.notAfterMs ? provisional : undefined;
  }

  async #serve(served: ServedLeaf): Promise<void> {
    const isFirst = this.#served === undefined;
    this.#served = served;
    this.#changes.emit();
    if (!isFirst) this.#components.onRenewed?.(new Date(served.leaf.notAfterMs).toISOString());
    if (served.authority === undefined && this.#provisional !== undefined) return;
    this.#provisional = isProvisional(served) ? served : undefined;
    await keepLeaf(this.#options, served);
  }

  #servedChain(): AuthorityChain | undefined {
    const { membership, now } = this.#components;
    const authority = this.#served?.authority;
    return membership && authority && chooseChain(membership.trust.view, [authority], now());
  }

  /** Applies a replacement of the root that needs no new leaf, and tells the mesh how far this node is. */
  async #followRoot(): Promise<void> {
    const { membership } = this.#components;
    const root = membership?.trust.view.rootReplacement ?? membership?.trust.view.cancelledReplacement;
    if (membership === undefined || root === undefined) return;
    const { crossCertificate = "", verifiesWith = "none" } = this.#servedChain() ?? {};
    if (this.#announced?.root !== root || this.#announced.crossCertificate !== crossCertificate) {
      this.#announced = { root, crossCertificate };
      this.#changes.emit();
    }
    if (root.isCancelled) return;
    const { key, node, trust } = membership;
    const { generation } = root;
    const report = trust.view.rootReports.get(node);
    const isReported = report?.generation === generation && report.verifiesWith === verifiesWith;
    if (isReported || !trust.view.members.has(node)) return;
    await trust.publish([trust.sign({ kind: "root-report", node, generation, verifiesWith }, [key])]);
  }

  async #askWhenDue(): Promise<void> {
    const { membership, clock } = this.#components;
    if (membership === undefined) return;
    const { node, key, trust } = membership;
    // A former member is never certified. Its requests are not in the view either, so each would look like the first.
    if (!trust.view.members.has(node)) return;
    const { value, sinceMs } = this.#currentNames();
    // Other names would never be certified, so a change in them needs no request.
    const certifiable = (all: CertificateNames) => withinRoot(trust.view.rootCertificate, all);
    const names = certifiable(value);
    const request = trust.view.certificateRequests.get(node);
    const requested = this.#isAnsweredWrongly(membership) ? undefined : requestedNames(request, this.#key());
    // A node that is renamed just after a retirement replaces the retired one, and its admin is waiting to certify it.
    const ownName = `${this.#components.names.nodeName()}.local`;
    const isRenamed = names.dnsNames.includes(ownName) && requested?.dnsNames.includes(ownName) === false;
    const isSettled = (isRenamed && hasRecentRetirement(trust)) || clock.monotonic() - sinceMs >= SETTLE_MS;
    const isDue = requested === undefined || (!isSameNames(names, certifiable(requested)) && isSettled);
    if (isEmpty(names) || !isDue) return;
    const version = trust.nextVersion(`certificate-request/${node}`);
    const statement = await this.#requestStatement(node, version, names);
    await trust.publish([trust.sign(statement, [key])]);
    this.#components.logger.info({ names, version }, "Requested a certificate for this node's names");
  }

  #isAnsweredWrongly({ node, trust }: CertificateMembership): boolean {
    const answered = trust.view.certificates.get(node)?.requestVersion;
    const request = trust.view.certificateRequests.get(node);
    const authority = this.#authority();
    if (request === undefined || authority === undefined || answered !== request.version) return false;
    return isWrongAnswer(request, authority, this.#components.now());
  }

  #situation(): LeafSituation {
    const authorityKey = this.#key();
    const authority = this.#authority();
    const nowMs = this.#components.now();
    const nodeName = this.#components.names.nodeName();
    return { nowMs, nodeName, names: this.#currentNames().value, authority, authorityKey };
  }

  #authority(): CertificateFacts | undefined {
    const { membership } = this.#components;
    if (membership === undefined) return undefined;
    const { view } = membership.trust;
    const statement = view.certificates.get(membership.node);
    if (statement === undefined) return undefined;
    const nowMs = this.#components.now();
    const inputs = [statement, view.rootReplacement, isOverlapping(view, nowMs)];
    if (this.#judged === undefined || this.#judged.inputs.some((input, index) => input !== inputs[index])) {
      this.#judged = { inputs, authority: ownAuthority(statement, view, this.#key(), nowMs) };
    }
    const { authority } = this.#judged;
    if (typeof authority !== "string") return authority;
    const message = "The certificate that the mesh issued to this node is unusable";
    this.#limitedLogger.warn({ reason: authority }, message);
    return undefined;
  }

  #currentNames(): { readonly value: CertificateNames; readonly sinceMs: number } {
    const value = normalNames(this.#components.names.certificateNames());
    if (this.#names === undefined || !isSameNames(this.#names.value, value)) {
      this.#names = { value, sinceMs: this.#components.clock.monotonic() };
    }
    return this.#names;
  }

  #key(): KeyObject {
    if (this.#authorityKey === undefined) throw notStarted();
    return this.#authorityKey;
  }
}

function isProvisional({ authority }: ServedLeaf): boolean {
  return authority !== undefined && isTokenAuthority(authority);
}

/** The issuers that clients are told to choose a certificate by. One from an old root stays valid, because its fingerprint counts. */
function clientRoots(view: TrustView): string {
  const other = view.rootReplacement?.previous ?? view.cancelledReplacement?.certificate;
  return [...new Set([view.rootCertificate, other, view.foundingRootCertificate])].join("");
}

const notStarted = () => new MeshError("FAILED_PRECONDITION", "The certificates are not loaded yet");

/**
 * Validates the certificate that the mesh issued for this node's CA.
 *
 * @param authorityKey the node's CA key, which the certificate must match
 * @returns the certificate, or a reason to log if it is unusable
 */
function ownAuthority(
  statement: StatementOf<"certificate">,
  roots: Roots,
  authorityKey: KeyObject,
  nowMs: number,
): CertificateFacts | string {
  const certificate = chooseChain(roots, certificatesIn(statement), nowMs)?.authority;
  if (certificate === undefined) return "it is not signed by the mesh's root certificate";
  const { parsed } = certificate;
  if (!certificate.isAuthority) return "it is not a CA certificate";
  if (!parsed.publicKey.equals(createPublicKey(authorityKey)))
    return "it is for a key that this node does not have";
  return certificate;
}

/** The names in the node's last request for its current key, or undefined if there is none. */
function requestedNames(
  request: StatementOf<"certificate-request"> | undefined,
  authorityKey: KeyObject,
): CertificateNames | undefined {
  if (request === undefined) return undefined;
  const body = request.request.replaceAll(/-----[^-]+-----|\s/g, "");
  const publicKey = createPublicKey(authorityKey).export({ type: "spki", format: "der" });
  // This node signed the request itself, so finding the key's bytes in it is sufficient.
  return Buffer.from(body, "base64").includes(publicKey) ? normalNames(request) : undefined;
}

function hasRecentRetirement(trust: Pick<Trust, "now" | "view">): boolean {
  return [...trust.view.revocations.values()].some(
    ({ issuedAt, retired }) => retired !== undefined && trust.now() - Date.parse(issuedAt) < REPLACEMENT_MS,
  );
}

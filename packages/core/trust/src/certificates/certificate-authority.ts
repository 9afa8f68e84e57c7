import { createPrivateKey, createPublicKey, type KeyObject } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import type { Logger } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { deriveKey, type NodeKey } from "../crypto/index.ts";
import type { AuthorityKey } from "../keys.ts";
import { addressFilter } from "../limits/address.ts";
import { listsAddresses, reissueAuthorities } from "../migrations/listed-addresses.ts";
import type { FoundedMesh } from "../statements/building/mesh.ts";
import { readEnvelope, signStatement } from "../statements/signed-statement.ts";
import type { Envelope, StatementOf } from "../statements/statements.ts";
import type { Trust } from "../statements/trust.ts";
import type { TrustView } from "../statements/view.ts";
import { newKeyPair } from "./certificate-files.ts";
import { type CertificateNames, isEmpty, normalNames } from "./certificate-names.ts";
import { nodeAuthorityTemplate, rootCommonName, rootTemplate } from "./profiles.ts";
import { readCertificate, readRequest } from "./read-certificate.ts";
import { type Claim, privateNetworks, type ReviewPolicy, reviewRequest } from "./request-review.ts";
import { isOverlapping, isStale, type Roots } from "./root-chains.ts";
import { withinRoot } from "./root-constraints.ts";
import type { Issuer } from "./x509-builder.ts";

export interface AuthorityComponents {
  readonly trust: Pick<Trust, "view" | "sign" | "publish" | "now">;
  /** Looks up a node's name in the roster. */
  readonly nodeName: (node: NodeId) => string | undefined;
  /** Virtual addresses that any node may serve. Defaults to none. */
  readonly sharedAddresses?: () => readonly string[];
  /** The host names of apps, which no node gets. Defaults to none. */
  readonly reservedHostNames?: () => readonly string[];
  readonly logger: Logger;
}

/**
 * @returns the root certificate for a new mesh, and its private key as PKCS #8 DER, which the caller must seal and wipe
 */
export async function createRoot(
  meshName: string,
  nowMs: number,
): Promise<{ readonly certificatePem: string; readonly privateKeyPkcs8: Uint8Array }> {
  const { buildCertificate } = await import("./x509-builder.ts");
  const { privateKey, publicKey } = newKeyPair();
  const template = rootTemplate(meshName, publicKey, nowMs);
  const issuer = { commonName: rootCommonName(meshName), privateKey, publicKey };
  return {
    certificatePem: await buildCertificate(template, issuer),
    privateKeyPkcs8: new Uint8Array(privateKey.export({ type: "pkcs8", format: "der" })),
  };
}

/** The secrets from which the keys of all roots come. They are only available while the authority is unsealed. */
export type RootSecrets = Pick<AuthorityKey, "rootKey" | "seed">;

export type RootIssuer = Issuer & { readonly notAfterMs: number };

/** The mesh's newest root as an issuer. */
export function rootIssuer(roots: Roots, secrets: RootSecrets): RootIssuer {
  return issuerOf(roots.rootCertificate, rootGeneration(roots), secrets);
}

/** The number of the newest root. The one in the genesis is the first. */
export function rootGeneration({ cancelledReplacement, rootReplacement }: Roots): number {
  if (cancelledReplacement !== undefined) return cancelledReplacement.generation - 1;
  return rootReplacement?.generation ?? 1;
}

/** The roots that certify a CA now. During a replacement, these are the old one and then the new one. */
export function rootIssuers(
  roots: Roots,
  secrets: RootSecrets,
  nowMs: number,
): [RootIssuer, ...RootIssuer[]] {
  const { rootReplacement } = roots;
  const newest = rootIssuer(roots, secrets);
  if (rootReplacement === undefined || !isOverlapping(roots, nowMs)) return [newest];
  return [issuerOf(rootReplacement.previous, rootReplacement.generation - 1, secrets), newest];
}

function issuerOf(pem: string, generation: number, secrets: RootSecrets): RootIssuer {
  const { commonName, notAfterMs } = readCertificate(pem);
  const privateKey =
    generation === 1
      ? createPrivateKey({ key: Buffer.from(secrets.rootKey), format: "der", type: "pkcs8" })
      : derivedRootKey(secrets, generation);
  return { commonName, notAfterMs, privateKey, publicKey: createPublicKey(privateKey) };
}

/**
 * The key of a root that has replaced another. It comes from the authority's seed, so it is sealed to every present and
 * future admin, and admins who replace the root on both sides of a partition get interchangeable roots.
 */
export function derivedRootKey({ seed }: Pick<AuthorityKey, "seed">, generation: number): KeyObject {
  const scalar = deriveKey(seed, `root certificate ${generation}`);
  // Keeps it below the order of the curve.
  scalar[0] = (scalar[0] ?? 0) & 0x7f;
  const der = Buffer.concat([P256_KEY_PREFIX, scalar, P256_KEY_SUFFIX]);
  try {
    return createPrivateKey({ key: der, format: "der", type: "sec1" });
  } finally {
    scalar.fill(0);
    der.fill(0);
  }
}

/** The DER around the scalar of a P-256 `ECPrivateKey` (RFC 5915). OpenSSL computes the public key. */
const P256_KEY_PREFIX = Buffer.from("30310201010420", "hex");
const P256_KEY_SUFFIX = Buffer.from("a00a06082a8648ce3d030107", "hex");

const isPrivate = addressFilter(privateNetworks);

/**
 * The newest requests that have no answer, or a stale one, or one without a name or address that another node has since given up.
 * A new router often hands a node the former address of one that is still off.
 *
 * @param confirmedAddress counts as free, although several nodes request it
 */
export function waitingRequests(
  view: TrustView,
  confirmedAddress?: string,
): readonly StatementOf<"certificate-request">[] {
  const requests = [...view.certificateRequests.values()].filter(({ node }) => view.members.has(node));
  const applicants = Map.groupBy(
    requests.flatMap((request) => normalNames(request).ipAddresses),
    (address) => address,
  );
  const isFree = (address: string) =>
    isPrivate(address) && (address === confirmedAddress || applicants.get(address)?.length === 1);
  return requests.filter((request) => {
    const answer = view.certificates.get(request.node);
    if (answer === undefined || request.version > answer.requestVersion || isStale(view, answer)) return true;
    const { dnsNames, ipAddresses } = certifiedNames(answer);
    // A new card has the host name of the dead one, which keeps that name until it is revoked.
    const lacksName = request.dnsNames.some((name) => name.endsWith(".local") && !dnsNames.includes(name));
    if (lacksName && hasRevokedSince(view, answer.issuedAt)) return true;
    return normalNames(request).ipAddresses.some(
      (address) => !ipAddresses.includes(address) && isFree(address),
    );
  });
}

function hasRevokedSince({ revocations }: TrustView, time: string): boolean {
  return [...revocations.values()].some(
    ({ by, issuedAt, node }) => by !== node && Date.parse(issuedAt) > Date.parse(time),
  );
}

/** An admin's explicit request to certify the waiting nodes, unlike a password that was entered for another purpose. */
export interface CertifyOrder {
  /** An address that several nodes may have. */
  readonly shareAddress?: string | undefined;
}

/** A CA cannot be taken back, so the password that revokes a leaked token must not certify the thief's nodes. */
function needsOrder({ certificates, members, suspectJoinTokens }: TrustView, node: NodeId): boolean {
  const token = members.get(node)?.admittedBy.token;
  return token !== undefined && suspectJoinTokens.has(token) && !certificates.has(node);
}

/**
 * Issues CA certificates to all valid members that are waiting for one. Names that a node may not have are left out
 * and logged. A node with no permitted name keeps waiting. Stored CAs that list addresses are issued again.
 *
 * @param order without one, new nodes whose join token may have leaked keep waiting
 * @throws MeshError like `Trust.publish`
 */
export async function certifyWaiting(
  components: AuthorityComponents,
  authority: AuthorityKey,
  order?: CertifyOrder,
): Promise<void> {
  await answerRequests(components, authority, order);
  const { view } = components.trust;
  const waiting = new Set(waitingRequests(view).map(({ node }) => node));
  const outdated = [...view.certificates.values()].filter(
    (answer) => view.members.has(answer.node) && !waiting.has(answer.node) && listsAddresses(answer),
  );
  if (outdated.length === 0) return;
  const roots = rootIssuers(view, authority, components.trust.now());
  await reissueAuthorities(components, outdated, { authority, roots });
}

async function answerRequests(
  components: AuthorityComponents,
  authority: AuthorityKey,
  order: CertifyOrder | undefined,
): Promise<void> {
  const { trust, logger, nodeName, reservedHostNames, sharedAddresses } = components;
  const { view } = trust;
  const waiting = waitingRequests(view, order?.shareAddress).filter(
    ({ node }) => order !== undefined || !needsOrder(view, node),
  );
  if (waiting.length === 0) return;
  const claims = claimsOf(view, nodeName);
  const shared = [sharedAddresses?.() ?? [], order?.shareAddress ?? []].flat();
  const policy = { ...ownPolicy(shared), reserved: reservedHostNames?.() ?? [] };
  const certifier = {
    roots: rootIssuers(view, authority, trust.now()),
    rootCertificate: view.rootCertificate,
    policy,
    logger,
  };
  const envelopes: Envelope[] = [];
  for (const request of waiting) {
    const claim = claims.find(({ node }) => node === request.node);
    if (claim === undefined) continue;
    // After an upgrade all nodes wait at once, and certifying them in one go would stall the main thread.
    if (envelopes.length > 0) await setImmediate();
    try {
      const [certificate, nextCertificate] = await certifyRequest(request, claim, claims, certifier);
      if (certificate === undefined) continue;
      const { node, version: requestVersion } = request;
      const next = nextCertificate === undefined ? {} : { nextCertificate };
      envelopes.push(
        trust.sign({ kind: "certificate", node, requestVersion, certificate, ...next }, [authority]),
      );
    } catch (error) {
      // For example, the names may not fit in a statement. One bad request must not block the others.
      logger.warn({ node: request.node, error }, "Failed to issue a certificate for a node");
    }
  }
  if (envelopes.length > 0) await trust.publish(envelopes);
}

const NO_NAMES: CertificateNames = { dnsNames: [], ipAddresses: [] };

/** The names that each member holds and requests. */
export function claimsOf(view: TrustView, nodeName: AuthorityComponents["nodeName"]): Claim[] {
  return [...view.members.values()].map(({ admittedBy, node }) => ({
    node,
    isApproved: admittedBy.token === undefined,
    name: nodeName(node),
    requested: normalNames(view.certificateRequests.get(node) ?? NO_NAMES),
    certified: certifiedNames(view.certificates.get(node)),
  }));
}

/** Whether a member's certificate has a node name's host name. */
export function isNameCertified(view: TrustView, node: NodeId, name: string): boolean {
  return certifiedNames(view.certificates.get(node)).dnsNames.includes(`${name}.local`);
}

/** A cache, because parsing the certificates of a thousand nodes takes a Pi a second. */
const parsedNames = new WeakMap<StatementOf<"certificate">, CertificateNames>();

function certifiedNames(statement: StatementOf<"certificate"> | undefined): CertificateNames {
  if (statement === undefined) return NO_NAMES;
  const names = parsedNames.get(statement) ?? normalNames(readCertificate(statement.certificate).names);
  parsedNames.set(statement, names);
  return names;
}

/** The names under which clients knew a node of a backup. A backup may lack its certificate. */
export function inheritedNames(
  saved: Pick<TrustView, "certificates">,
  { id, name }: { readonly id: NodeId; readonly name: string },
): CertificateNames {
  const { dnsNames, ipAddresses } = certifiedNames(saved.certificates.get(id));
  return normalNames({ dnsNames: [`${name}.local`, ...dnsNames], ipAddresses });
}

export interface FirstCertificateComponents {
  /** The node's certificates from before it joins a mesh. */
  readonly certificates: { certificateRequest(node: NodeId, key: NodeKey): Promise<Envelope> };
  readonly nodeKey: NodeKey;
  readonly nodeName: string;
  readonly now: () => number;
  readonly logger: Logger;
}

/**
 * Certifies the first member while the mesh is being founded, before a `Trust` exists.
 *
 * @param inherited the names of the node that it replaces. Of these addresses, it serves only those that it has
 * @returns its request, and its certificate if any name is permitted
 */
export async function firstCertificate(
  components: FirstCertificateComponents,
  mesh: Pick<FoundedMesh, "authority" | "envelopes">,
  inherited: CertificateNames = NO_NAMES,
): Promise<readonly Envelope[]> {
  const { certificates, logger, nodeKey, nodeName, now } = components;
  const { node } = nodeKey;
  const envelope = await certificates.certificateRequest(node, nodeKey);
  const request = readEnvelope(envelope).statement;
  const genesis = mesh.envelopes
    .map((each) => readEnvelope(each).statement)
    .find((each) => each.kind === "genesis");
  if (request.kind !== "certificate-request" || genesis === undefined) {
    throw new MeshError("INTERNAL", "Cannot create a mesh without a genesis statement");
  }
  const ipAddresses = [...request.ipAddresses, ...inherited.ipAddresses];
  const requested = normalNames({ dnsNames: request.dnsNames, ipAddresses });
  const claim = { node, name: nodeName, requested, certified: inherited };
  const certifier = {
    roots: [issuerOf(genesis.rootCertificate, 1, mesh.authority)],
    rootCertificate: genesis.rootCertificate,
    policy: ownPolicy(),
    logger,
  };
  const [certificate] = await certifyRequest(request, claim, [claim], certifier);
  if (certificate === undefined) return [envelope];
  const statement = {
    kind: "certificate",
    version: 1,
    issuedAt: new Date(now()).toISOString(),
    node,
    requestVersion: request.version,
    certificate,
  } as const;
  return [envelope, signStatement(statement, [mesh.authority])];
}

export interface Certifier {
  readonly roots: readonly RootIssuer[];
  /** The newest root, in PEM. Names outside its constraints are left out. */
  readonly rootCertificate: string;
  readonly policy: ReviewPolicy;
  readonly logger: Logger;
}

/** Nodes get their own names and private addresses, and no others. */
export function ownPolicy(shared: readonly string[] = []): ReviewPolicy {
  return { domains: [], allowsAddress: isPrivate, shared };
}

/**
 * Issues a node's CA certificate for its permitted names, and logs the refused ones.
 *
 * @param claim the requesting node's claim
 * @param others the claims of all members
 * @returns PEM, one for each root; none if no name is permitted or the request has no valid key
 */
async function certifyRequest(
  request: StatementOf<"certificate-request">,
  claim: Claim,
  others: readonly Claim[],
  { roots, rootCertificate, policy, logger }: Certifier,
): Promise<string[]> {
  const key = await keyOf(request, logger);
  if (key === undefined) return [];
  const requested = withinRoot(rootCertificate, claim.requested);
  const certified = withinRoot(rootCertificate, claim.certified);
  const { granted, refused } = reviewRequest({ ...claim, requested, certified }, others, policy);
  if (refused.length > 0) {
    logger.warn(
      { node: request.node, refused },
      "A node requested certificate names that it is not allowed to use",
    );
  }
  if (isEmpty(granted)) return [];
  const { buildCertificate } = await import("./x509-builder.ts");
  const { nodeExclusions } = await import("./exclusions.ts");
  const excluded = nodeExclusions(granted, others.length);
  const subject = { name: claim.name ?? request.node, key, names: granted, excluded };
  return Promise.all(roots.map((root) => buildCertificate(nodeAuthorityTemplate(subject, root), root)));
}

async function keyOf(
  { node, request }: StatementOf<"certificate-request">,
  logger: Logger,
): Promise<KeyObject | undefined> {
  try {
    const key = await readRequest(request);
    if (key.asymmetricKeyDetails?.namedCurve === "prime256v1") return key;
    logger.warn({ node }, "A node requested a certificate for a key that is not P-256");
  } catch (error) {
    logger.warn({ node, error }, "A node sent an invalid certificate request");
  }
  return undefined;
}

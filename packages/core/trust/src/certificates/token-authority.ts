// A join token's CA lets a node serve HTTPS from the moment that it joins, when no admin is there to unseal the root's key.
import { createPrivateKey, createPublicKey } from "node:crypto";
import { homeDomains, homeLabelOf, MESH_HOST_NAME, type NodeId } from "@pi-controller/schema";
import { deriveKey, type JoinTokenSecret, seal, unseal } from "../crypto/index.ts";
import type { AuthorityKey } from "../keys.ts";
import type { StatementOf } from "../statements/statements.ts";
import type { TrustView } from "../statements/view.ts";
import { type AuthorityComponents, claimsOf, ownPolicy, rootIssuers } from "./certificate-authority.ts";
import { newKeyPair, pemOf, type ServedLeaf } from "./certificate-files.ts";
import type { CertificateNames } from "./certificate-names.ts";
import { provisionalLeafTemplate, tokenAuthorityTemplate, withoutAddresses } from "./profiles.ts";
import { readCertificate } from "./read-certificate.ts";
import { type Claim, privateNetworks, reviewRequest } from "./request-review.ts";
import { withinRoot } from "./root-constraints.ts";

export type TokenAuthority = NonNullable<StatementOf<"join-token">["authority"]>;

export interface ExpiringToken extends JoinTokenSecret {
  readonly expiresAtMs: number;
}

interface JoiningNode {
  readonly node: NodeId;
  readonly name: string;
  readonly names: CertificateNames;
}

/** In characters of JSON; enough to exclude about 100 nodes. Every peer stores it, and every TLS handshake carries it. */
const MAX_LENGTH = 24_000;

/**
 * Creates the CA of a new join token. It covers home domains and private addresses, except those of current members and apps.
 * Its key is sealed with the token, and only members get the sealed key, so neither a card nor a spent token reveals it.
 *
 * @returns undefined if the members have too many names to exclude
 */
export async function createTokenAuthority(
  { logger, nodeName, reservedHostNames, sharedAddresses, trust }: AuthorityComponents,
  authority: AuthorityKey,
  token: ExpiringToken,
): Promise<TokenAuthority | undefined> {
  const { buildCertificate } = await import("./x509-builder.ts");
  const shared = [...(sharedAddresses?.() ?? [])];
  const excluded = takenNames(claimsOf(trust.view, nodeName), shared, reservedHostNames?.() ?? []);
  const covered = withinRoot(trust.view.rootCertificate, { dnsNames: homeDomains, ipAddresses: shared });
  const permitted = { ...covered, ipAddresses: [...privateNetworks, ...covered.ipAddresses] };
  const { privateKey, publicKey } = newKeyPair();
  const [root] = rootIssuers(trust.view, authority, trust.now());
  const template = tokenAuthorityTemplate(
    { id: token.id, expiresAtMs: token.expiresAtMs, key: publicKey, permitted, excluded },
    root,
    trust.now(),
  );
  const created = {
    certificate: await buildCertificate(template, root),
    sealedKey: seal(sealingKey(token), privateKey.export({ type: "pkcs8", format: "der" }), token.id),
    excluded: [...excluded.dnsNames, ...excluded.ipAddresses],
    sharedAddresses: shared,
  };
  if (JSON.stringify(created).length <= MAX_LENGTH) return created;
  logger.warn({ token: token.id }, "The mesh is too large for a join token to issue certificates");
  return undefined;
}

/**
 * Issues the certificate that a node serves until the mesh has certified its own CA. The token's CA key is not kept, so a
 * thief with the node's card cannot impersonate others that joined with the same token.
 *
 * @param view the statements with which the node was admitted
 * @returns undefined if the token has no CA, or its CA has expired
 * @throws MeshError DATA_LOSS if the token does not unseal the key
 */
export async function provisionalLeaf(
  view: TrustView,
  token: JoinTokenSecret,
  own: JoiningNode,
): Promise<ServedLeaf | undefined> {
  const issuing = view.joinTokens.get(token.id)?.authority;
  const member = view.members.get(own.node);
  if (issuing === undefined || member === undefined) return undefined;
  const { buildCertificate } = await import("./x509-builder.ts");
  const authority = readCertificate(issuing.certificate);
  const names = grantedNames(view, issuing, own);
  const { privateKey, publicKey } = newKeyPair();
  // The sponsor's time, because a new Pi has no clock battery and may not have reached a time server.
  const joinedAtMs = Date.parse(member.issuedAt);
  if (joinedAtMs >= authority.notAfterMs) return undefined;
  const template = provisionalLeafTemplate({ name: own.name, key: publicKey, names }, authority, joinedAtMs);
  const der = Buffer.from(unseal(sealingKey(token), issuing.sealedKey, token.id));
  const issuerKey = createPrivateKey({ key: der, format: "der", type: "pkcs8" });
  der.fill(0);
  const issuer = {
    commonName: authority.commonName,
    privateKey: issuerKey,
    publicKey: createPublicKey(issuerKey),
  };
  const leaf = readCertificate(await buildCertificate(template, issuer));
  const namesOnly = await buildCertificate(withoutAddresses(template), issuer);
  return { key: pemOf(privateKey), leaf, authority, namesOnly };
}

function sealingKey({ seed }: JoinTokenSecret): Uint8Array {
  return deriveKey(seed, "join token authority");
}

/** The names that members and apps have or have requested, other than those that all nodes serve. */
function takenNames(
  claims: readonly Claim[],
  shared: readonly string[],
  reserved: readonly string[],
): CertificateNames {
  const held = claims.flatMap(({ certified, requested }) => [certified, requested]);
  const dnsNames = new Set([
    ...reserved,
    ...claims.flatMap(({ name }) => (name === undefined ? [] : [`${name}.local`])),
    ...held.flatMap((names) => names.dnsNames),
  ]);
  const ipAddresses = new Set(held.flatMap((names) => names.ipAddresses));
  const { allowsAddress } = ownPolicy();
  return {
    dnsNames: [...dnsNames].filter((name) => name !== MESH_HOST_NAME && isInHomeDomain(name)),
    ipAddresses: [...ipAddresses].filter((address) => allowsAddress(address) && !shared.includes(address)),
  };
}

function isInHomeDomain(name: string): boolean {
  return homeDomains.some((domain) => name.endsWith(`.${domain}`));
}

/** Clients reject a whole certificate if one of its names is outside its CA's constraints. */
function grantedNames(
  view: TrustView,
  { excluded, sharedAddresses }: TokenAuthority,
  { name, names, node }: JoiningNode,
): CertificateNames {
  const requested = withinRoot(view.rootCertificate, {
    ...names,
    ipAddresses: [...sharedAddresses, ...names.ipAddresses],
  });
  const claim = { node, name, requested, certified: { dnsNames: [], ipAddresses: [] } };
  const others = claimsOf(view, () => undefined);
  const { dnsNames, ipAddresses } = reviewRequest(claim, others, ownPolicy(sharedAddresses)).granted;
  return {
    dnsNames: dnsNames.filter((each) => homeLabelOf(each) !== undefined && !excluded.includes(each)),
    ipAddresses: ipAddresses.filter((each) => !excluded.includes(each)),
  };
}

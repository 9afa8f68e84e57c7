// Certificates for the host names of apps. An app has a CA of its own, because its name follows it from node to node.
import { createPrivateKey, createPublicKey } from "node:crypto";
import { homeLabelOf, isSameHost, MESH_HOST_NAME, MeshError } from "@pi-controller/schema";
import {
  type AuthorityComponents,
  claimsOf,
  type RootSecrets,
  rootIssuers,
} from "./certificate-authority.ts";
import { newKeyPair, pemOf } from "./certificate-files.ts";
import { isDnsName } from "./certificate-names.ts";
import { renewalTimeMs } from "./leaves.ts";
import { appAuthorityTemplate, appLeafTemplate } from "./profiles.ts";
import { readCertificate } from "./read-certificate.ts";
import { chooseChain, findIssuedBy, isOverlapping, type Roots } from "./root-chains.ts";
import { hasExclusions, isConstrained } from "./root-constraints.ts";

/** How long before an overlap runs out an app that depends on it is reported. */
const WARNING_MS = 14 * 24 * 3_600_000;

/** A certificate or chain, and its private key, in PEM. */
export interface CertifiedKey {
  readonly certificate: string;
  readonly key: string;
}

type Members = Pick<AuthorityComponents, "nodeName"> & {
  readonly trust: Pick<AuthorityComponents["trust"], "now" | "view">;
};

/**
 * Checks a host name against those of the members. Browsers send a host's cookies to all of its ports, so an app under a
 * node's name would receive the sessions of that node's users.
 *
 * @param host in lower case
 * @returns why an app cannot have it; undefined if it can
 */
export function appHostRefusal({ nodeName, trust }: Members, host: string): string | undefined {
  // An app's CA also covers subdomains.
  const covers = (name: string) => isLocalName(host) && name.endsWith(`.${host}`);
  if (isSameHost(MESH_HOST_NAME, host)) return `${host} is reserved for the mesh's own web page`;
  const owner = claimsOf(trust.view, nodeName).find(({ certified, name, requested }) =>
    [...(name === undefined ? [] : [`${name}.local`]), ...certified.dnsNames, ...requested.dnsNames].some(
      (each) => isSameHost(each, host) || covers(each),
    ),
  );
  return owner && `Node ${owner.name ?? owner.node} already answers to ${host}`;
}

/**
 * Creates a CA that can sign server certificates for one `.local` name and its subdomains, and for no address.
 *
 * @returns its key, and a certificate under each root that is in use; see `appChainOf`
 * @throws MeshError INVALID_ARGUMENT unless the host is one label and `.local`; ALREADY_EXISTS if a member has it
 */
export async function createAppAuthority(
  members: Members,
  authority: RootSecrets,
  host: string,
): Promise<CertifiedKey> {
  if (!isLocalName(host)) {
    throw new MeshError("INVALID_ARGUMENT", "The mesh only certifies app names such as wiki.local");
  }
  const refusal = appHostRefusal(members, host);
  if (refusal !== undefined) throw new MeshError("ALREADY_EXISTS", refusal);
  const { buildCertificate } = await import("./x509-builder.ts");
  const { privateKey, publicKey } = newKeyPair();
  const certificates = rootIssuers(members.trust.view, authority, members.trust.now()).map((root) =>
    buildCertificate(appAuthorityTemplate({ host, key: publicKey }, root), root),
  );
  return { certificate: (await Promise.all(certificates)).join(""), key: pemOf(privateKey) };
}

/**
 * Chooses what an app serves after its leaf, which depends on how far a replacement of the root is.
 *
 * @param certificates from `createAppAuthority`
 * @returns the chain in PEM, and whether it is time to certify the app again because only an old root has signed its CA,
 *   or the CA lacks exclusions
 */
export function appChainOf(
  roots: Roots,
  certificates: string,
  nowMs: number,
): { readonly chain: string; readonly isOutdated: boolean } {
  const parsed = certificates.split(/(?=-----BEGIN )/).map(readCertificate);
  // Spares the usual case the checks of signatures, since this runs at every status report.
  if (roots.rootReplacement === undefined && parsed.length === 1 && parsed.every(hasExclusions))
    return { chain: certificates, isOutdated: false };
  const chosen = chooseChain(roots, parsed, nowMs);
  const underNewRoot = findIssuedBy(roots.rootCertificate, parsed);
  return {
    chain: chosen === undefined ? certificates : chosen.authority.pem + chosen.crossCertificate,
    isOutdated:
      underNewRoot === undefined
        ? !isOverlapping(roots, nowMs + WARNING_MS)
        : isConstrained(roots.rootCertificate) && !hasExclusions(underNewRoot),
  };
}

/**
 * Generates a key and a server certificate for an app's name.
 *
 * @param authority the app's CA with its chain, which is appended to the chain; null for a self-signed certificate
 */
export async function issueAppCertificate(
  host: string,
  authority: CertifiedKey | null,
  nowMs: number,
): Promise<CertifiedKey> {
  const { buildCertificate } = await import("./x509-builder.ts");
  const { privateKey, publicKey } = newKeyPair();
  const template = appLeafTemplate({ host, key: publicKey }, nowMs);
  const issuerKey = authority === null ? privateKey : createPrivateKey(authority.key);
  const { commonName } = authority === null ? template : readCertificate(authority.certificate);
  const leaf = await buildCertificate(template, {
    commonName,
    privateKey: issuerKey,
    publicKey: createPublicKey(issuerKey),
  });
  return { certificate: leaf + (authority?.certificate ?? ""), key: pemOf(privateKey) };
}

/** Whether a chain from `issueAppCertificate` is from this CA, already valid, and not yet due for renewal. */
export function isAppCertificateCurrent(
  chain: string,
  authority: Pick<CertifiedKey, "certificate"> | null,
  nowMs: number,
): boolean {
  const leaf = readCertificate(chain);
  const issuer = authority === null ? leaf : readCertificate(authority.certificate);
  return (
    chain.endsWith(authority?.certificate ?? "") &&
    leaf.parsed.verify(issuer.parsed.publicKey) &&
    leaf.notBeforeMs <= nowMs &&
    nowMs < renewalTimeMs(leaf)
  );
}

function isLocalName(host: string): boolean {
  return isDnsName(host) && host === `${homeLabelOf(host)}.local`;
}

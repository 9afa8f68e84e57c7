import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  X509Certificate,
} from "node:crypto";
import { buildCertificate } from "../../../packages/core/trust/src/certificates/x509-builder.ts";

export const DAY_MS = 86_400_000;
const AUTHORITY_DAYS = 3650;
/** K3s reads the same variable. */
const LEAF_DAYS = Number(process.env.CATTLE_NEW_SIGNED_CERT_EXPIRATION_DAYS || 365);

/** A certificate with its key, both PEM. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

export interface Leaf {
  readonly commonName: string;
  readonly organizations?: readonly string[];
  readonly dnsNames?: readonly string[];
  readonly ipAddresses?: readonly string[];
  /** If omitted, it is valid for both uses, as etcd members need. */
  readonly usage?: "server" | "client";
}

/** A self-signed CA, valid for ten years. K3s never renews these. */
export async function makeAuthority(commonName: string): Promise<KeyPair> {
  const { privateKey, publicKey } = makeKey();
  const now = Date.now();
  const template = {
    commonName,
    subjectKey: publicKey,
    notBeforeMs: now,
    notAfterMs: now + AUTHORITY_DAYS * DAY_MS,
    authority: { pathLength: 0 },
  };
  return {
    certificate: await buildCertificate(template, { commonName, privateKey, publicKey }),
    key: toPem(privateKey),
  };
}

/** Issues a one-year certificate with a new key. Its validity starts with the CA's, so an earlier clock rejects both. */
export async function issue(authority: KeyPair, leaf: Leaf): Promise<KeyPair> {
  const { privateKey, publicKey } = makeKey();
  return { certificate: await certify(authority, leaf, publicKey), key: toPem(privateKey) };
}

/** Issues a certificate for someone else's key. */
export function certify(authority: KeyPair, leaf: Leaf, subjectKey: KeyObject): Promise<string> {
  const { dnsNames = [], ipAddresses = [], ...rest } = leaf;
  const own = new X509Certificate(authority.certificate);
  const privateKey = createPrivateKey(authority.key);
  const template = {
    ...rest,
    subjectKey,
    notBeforeMs: Date.parse(own.validFrom),
    notAfterMs: Date.now() + LEAF_DAYS * DAY_MS,
    ...(dnsNames.length + ipAddresses.length === 0 ? {} : { names: { dnsNames, ipAddresses } }),
  };
  const commonName = own.subject.replace(/^CN=/, "");
  return buildCertificate(template, { commonName, privateKey, publicKey: createPublicKey(privateKey) });
}

export function makeKey(): { readonly privateKey: KeyObject; readonly publicKey: KeyObject } {
  return generateKeyPairSync("ec", { namedCurve: "P-256" });
}

export function toPem(key: KeyObject): string {
  return key.export({ type: "sec1", format: "pem" });
}

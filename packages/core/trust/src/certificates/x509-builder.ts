// This file loads the X.509 library, so import it lazily, only when it is needed.
// @peculiar/x509 needs this polyfill before it loads.
import "reflect-metadata";
import { createPublicKey, type KeyObject, randomBytes } from "node:crypto";
import { AsnConvert } from "@peculiar/asn1-schema";
import {
  GeneralName,
  GeneralSubtree,
  GeneralSubtrees,
  id_ce_nameConstraints,
  NameConstraints,
} from "@peculiar/asn1-x509";
import * as x509 from "@peculiar/x509";
import { type CertificateNames, isEmpty } from "./certificate-names.ts";

const ECDSA = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
/** ub-common-name of RFC 5280, appendix A.1. */
const MAX_COMMON_NAME = 64;
const SERIAL_BYTES = 16;
/** Reserved by RFC 6761. A kind of name without a constraint is permitted, so unwanted kinds are confined to this domain. */
const NOWHERE = "invalid";

const { clientAuth, serverAuth } = x509.ExtendedKeyUsage;
const purposes = { server: [serverAuth], client: [clientAuth], mesh: [serverAuth, clientAuth] };

export interface CertificateTemplate {
  readonly commonName: string;
  /** Kubernetes treats these as a client's groups. */
  readonly organizations?: readonly string[];
  readonly subjectKey: KeyObject;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** Makes this a CA certificate. `permitted` and `excluded` are its name constraints, whose addresses may be networks. */
  readonly authority?: {
    readonly pathLength: number;
    readonly permitted?: CertificateNames;
    readonly excluded?: CertificateNames;
  };
  /** `mesh` is for a root: it allows servers and clients, and rules out e-mail addresses and URIs as names. */
  readonly usage?: keyof typeof purposes;
  readonly names?: CertificateNames;
}

export interface Issuer {
  readonly commonName: string;
  /** P-256. */
  readonly privateKey: KeyObject;
  readonly publicKey: KeyObject;
}

/**
 * Builds an X.509 v3 certificate (RFC 5280), signed with ECDSA and SHA-256, with a random 16-byte serial number.
 *
 * @returns PEM
 */
export async function buildCertificate(template: CertificateTemplate, issuer: Issuer): Promise<string> {
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    issuer: nameOf(issuer.commonName),
    subject: nameOf(template.commonName, template.organizations),
    notBefore: new Date(template.notBeforeMs),
    notAfter: new Date(template.notAfterMs),
    publicKey: publicKeyOf(template.subjectKey),
    extensions: await extensionsOf(template, issuer),
    signingKey: issuer.privateKey.toCryptoKey(ECDSA, false, ["sign"]),
    signingAlgorithm: ECDSA,
  });
  return `${certificate.toString("pem")}\n`;
}

/** Builds a P-256 certificate request (PKCS #10, RFC 2986), which proves possession of the key. @returns PEM */
export async function buildRequest(commonName: string, keys: Omit<Issuer, "commonName">): Promise<string> {
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    name: nameOf(commonName),
    keys: {
      publicKey: keys.publicKey.toCryptoKey(ECDSA, true, ["verify"]),
      privateKey: keys.privateKey.toCryptoKey(ECDSA, false, ["sign"]),
    },
    signingAlgorithm: ECDSA,
  });
  return `${request.toString("pem")}\n`;
}

export interface ParsedRequest {
  readonly key: KeyObject;
  /** Whether that key has signed the request, with SHA-2 or Ed25519. */
  isSigned(): Promise<boolean>;
}

/** Parses a certificate request without verifying it. @throws Error if it is malformed */
export function parseRequest(der: Uint8Array): ParsedRequest {
  const request = new x509.Pkcs10CertificateRequest(new Uint8Array(der));
  // The library's type has no name without the DOM's types, and wrongly promises a hash.
  const { name, hash }: { readonly name?: string; readonly hash?: { readonly name?: string } } =
    request.signatureAlgorithm;
  const isStrong = name === "Ed25519" || /^SHA-(256|384|512)$/.test(hash?.name ?? "");
  return {
    key: createPublicKey({ key: Buffer.from(request.publicKey.rawData), format: "der", type: "spki" }),
    isSigned: async () => isStrong && request.verify().catch(() => false),
  };
}

async function extensionsOf(template: CertificateTemplate, issuer: Issuer): Promise<x509.Extension[]> {
  const { authority, usage, names } = template;
  const { cRLSign, digitalSignature, keyCertSign } = x509.KeyUsageFlags;
  // oxlint-disable-next-line typescript/no-unsafe-enum-assignment -- the library takes a union of these bit flags
  const flags: x509.KeyUsageFlags = authority ? keyCertSign | cRLSign : digitalSignature;
  return [
    new x509.BasicConstraintsExtension(authority !== undefined, authority?.pathLength, true),
    new x509.KeyUsagesExtension(flags, true),
    usage && new x509.ExtendedKeyUsageExtension(purposes[usage]),
    new x509.SubjectKeyIdentifierExtension(await keyIdentifier(template.subjectKey)),
    new x509.AuthorityKeyIdentifierExtension(await keyIdentifier(issuer.publicKey)),
    authority?.permitted && nameConstraints(authority.permitted, authority.excluded, usage),
    names &&
      new x509.SubjectAlternativeNameExtension([
        ...names.dnsNames.map((value) => ({ type: "dns", value }) as const),
        ...names.ipAddresses.map((value) => ({ type: "ip", value }) as const),
      ]),
  ].filter((each) => each !== undefined);
}

/** @peculiar/x509 has no class for this extension. */
function nameConstraints(
  permitted: CertificateNames,
  excluded: CertificateNames | undefined,
  usage: CertificateTemplate["usage"],
): x509.Extension {
  const otherKinds =
    usage === "mesh" ? [{ rfc822Name: NOWHERE }, { uniformResourceIdentifier: NOWHERE }] : [];
  const constraints = new NameConstraints({
    permittedSubtrees: subtreesOf(permitted, otherKinds),
    // RFC 5280 does not allow an empty list.
    ...(excluded !== undefined && !isEmpty(excluded) && { excludedSubtrees: subtreesOf(excluded) }),
  });
  return new x509.Extension(id_ce_nameConstraints, true, AsnConvert.serialize(constraints));
}

/** Matches these names and their subdomains, and exactly these addresses and networks. */
function subtreesOf(
  { dnsNames, ipAddresses }: CertificateNames,
  others: readonly Partial<GeneralName>[] = [],
): GeneralSubtrees {
  const networks = ipAddresses.map((address) =>
    address.includes("/") ? address : `${address}/${address.includes(":") ? 128 : 32}`,
  );
  const bases = [
    ...dnsNames.map((dNSName) => ({ dNSName })),
    ...networks.map((iPAddress) => ({ iPAddress })),
    ...others,
  ];
  return new GeneralSubtrees(bases.map((base) => new GeneralSubtree({ base: new GeneralName(base) })));
}

/** Always UTF8String, as in stored CAs: some clients compare an issuer's name with its CA's byte by byte. */
function nameOf(commonName: string, organizations: readonly string[] = []): x509.Name {
  return new x509.Name([
    ...organizations.map((utf8String) => ({ O: [{ utf8String }] })),
    { CN: [{ utf8String: commonName.slice(0, MAX_COMMON_NAME) }] },
  ]);
}

/** Method 1 of RFC 7093 section 2, as in stored CAs: SHA-256 of the key's bits, truncated to 160 bits. */
async function keyIdentifier(key: KeyObject): Promise<string> {
  return Buffer.from(await publicKeyOf(key).getKeyIdentifier("SHA-256"), 0, 20).toString("hex");
}

function publicKeyOf(key: KeyObject): x509.PublicKey {
  return new x509.PublicKey(key.export({ type: "spki", format: "der" }));
}

/** Positive and full-length, so that it always takes the same space in DER (RFC 5280 section 4.1.2.2). */
function serialNumber(): string {
  const serial = randomBytes(SERIAL_BYTES);
  serial[0] = ((serial[0] ?? 0) & 0x7f) | 0x40;
  return serial.toString("hex");
}

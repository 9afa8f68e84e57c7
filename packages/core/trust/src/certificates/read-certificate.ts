import { type KeyObject, X509Certificate } from "node:crypto";
import { normalIp } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { CertificateNames } from "./certificate-names.ts";
import { permittedAddresses } from "./permitted-addresses.ts";
import type { ParsedRequest } from "./x509-builder.ts";

/** The fields of a certificate. They are read by OpenSSL, so no X.509 library has to be loaded. */
export interface CertificateFacts {
  /** The original PEM text. */
  readonly pem: string;
  readonly commonName: string;
  /** The alternative names. For a node's CA, also the addresses that its constraints permit. */
  readonly names: CertificateNames;
  /** SHA-256 of the DER, lower-case hexadecimal. */
  readonly fingerprint: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly isAuthority: boolean;
  readonly parsed: X509Certificate;
}

/**
 * Parses one PEM certificate.
 *
 * @throws MeshError INVALID_ARGUMENT if it is not a certificate
 */
export function readCertificate(pem: string): CertificateFacts {
  let parsed: X509Certificate;
  try {
    parsed = new X509Certificate(pem);
  } catch (error) {
    throw new MeshError("INVALID_ARGUMENT", "Not a valid PEM certificate", { cause: error });
  }
  return {
    pem,
    commonName: /(?:^|\n)CN=(.*)/.exec(parsed.subject)?.[1] ?? "",
    names: certifiedNames(parsed),
    fingerprint: parsed.fingerprint256.replaceAll(":", "").toLowerCase(),
    notBeforeMs: parsed.validFromDate.getTime(),
    notAfterMs: parsed.validToDate.getTime(),
    isAuthority: parsed.ca,
    parsed,
  };
}

function certifiedNames({ ca, raw, subjectAltName }: X509Certificate): CertificateNames {
  const names = namesOf(subjectAltName ?? "");
  // Of the mesh's CAs, only those of nodes have alternative names.
  if (!ca || subjectAltName === undefined || names.ipAddresses.length > 0) return names;
  return { ...names, ipAddresses: permittedAddresses(raw) };
}

/** Formats a hexadecimal fingerprint as browsers show it. */
export function formatFingerprint(fingerprint: string): string {
  return fingerprint.toUpperCase().match(/../g)?.join(":") ?? "";
}

/**
 * Parses Node's text form, `DNS:a, IP Address:1.2.3.4`. Node quotes values that could be mistaken for another entry.
 */
function namesOf(text: string): CertificateNames {
  const entries = text.split(", ");
  const after = (prefix: string) =>
    entries.filter((entry) => entry.startsWith(prefix)).map((entry) => entry.slice(prefix.length));
  return { dnsNames: after("DNS:"), ipAddresses: after("IP Address:").map(normalIp) };
}

const PEM =
  /^-----BEGIN (?:NEW )?CERTIFICATE REQUEST-----\s+([A-Za-z0-9+/=\s]+)-----END (?:NEW )?CERTIFICATE REQUEST-----\s*$/;
const MIN_RSA_BITS = 2_048;

/**
 * Reads a certificate request (PKCS #10, RFC 2986). Only the public key is used, and the signature proves that the
 * sender owns it. The key must be P-256, Ed25519, or RSA with at least 2,048 bits.
 *
 * @param pem untrusted input
 * @throws MeshError INVALID_ARGUMENT naming the field `request`
 */
export async function readRequest(pem: string): Promise<KeyObject> {
  const [, base64] = PEM.exec(pem.trim()) ?? [];
  if (base64 === undefined) throw invalid("must be a certificate request (PKCS #10) in PEM format");
  const { parseRequest } = await import("./x509-builder.ts");
  let request: ParsedRequest;
  try {
    request = parseRequest(Buffer.from(base64, "base64"));
  } catch (error) {
    throw invalid("must be a certificate request (PKCS #10) in PEM format", error);
  }
  if (!isStrong(request.key))
    throw invalid("must have a P-256 or Ed25519 key, or an RSA key of at least 2048 bits");
  if (!(await request.isSigned())) throw invalid("must be signed with its own key and SHA-2");
  return request.key;
}

function isStrong({ asymmetricKeyType: type, asymmetricKeyDetails }: KeyObject): boolean {
  const { namedCurve, modulusLength = 0 } = asymmetricKeyDetails ?? {};
  if (type === "ed25519") return true;
  return type === "rsa" ? modulusLength >= MIN_RSA_BITS : type === "ec" && namedCurve === "prime256v1";
}

function invalid(message: string, cause?: unknown): MeshError {
  return new MeshError("INVALID_ARGUMENT", `Invalid certificate request: ${message}`, {
    fields: [{ field: "request", message }],
    cause,
  });
}

import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { fieldError } from "@pi-controller/schema";
import type { AppRequest } from "../contract/index.ts";

const EXPIRY_WARNING_MS = 14 * 24 * 3_600_000;

/**
 * Checks the certificate that a user brings for their own domain.
 *
 * @throws MeshError INVALID_ARGUMENT naming `domain.certificate` or `domain.key`
 */
export function checkDomainCertificate(
  { certificate, host, key }: NonNullable<AppRequest["domain"]>,
  nowMs: number,
): void {
  const leaf = readLeaf(certificate);
  // Browsers ignore the common name.
  if (leaf.checkHost(host, { subject: "never", partialWildcards: false }) === undefined) {
    throw invalid("certificate", `the first certificate is not valid for ${host}`);
  }
  if (leaf.validToDate.getTime() <= nowMs) {
    throw invalid("certificate", `the certificate expired on ${expiryDayOf(leaf)}`);
  }
  if (!leaf.checkPrivateKey(readKey(key))) throw invalid("key", "the key does not belong to the certificate");
}

/** A warning for a checked certificate that has expired, or will within 14 days. Only its owner can renew it. */
export function expiryWarning(host: string, certificate: string, nowMs: number): string | undefined {
  const leaf = readLeaf(certificate);
  const leftMs = leaf.validToDate.getTime() - nowMs;
  if (leftMs > EXPIRY_WARNING_MS) return undefined;
  const verb = leftMs > 0 ? "expires" : "expired";
  return `The certificate for ${host} ${verb} on ${expiryDayOf(leaf)}: deploy the app with a new one`;
}

function readLeaf(chain: string): X509Certificate {
  // Certificates are not treated as secrets.
  if (chain.includes("PRIVATE KEY-----"))
    throw invalid("certificate", "the chain must not contain a private key");
  try {
    return new X509Certificate(chain);
  } catch {
    throw invalid("certificate", "the certificate is not in PEM format");
  }
}

function readKey(key: string): KeyObject {
  try {
    // Without a passphrase, OpenSSL may ask for one on the terminal.
    return createPrivateKey({ key, passphrase: "" });
  } catch {
    throw invalid("key", "the key must be in PEM format, without a passphrase");
  }
}

function expiryDayOf({ validToDate }: X509Certificate): string {
  return validToDate.toISOString().slice(0, 10);
}

function invalid(field: "certificate" | "key", message: string): Error {
  return fieldError("Invalid domain", `domain.${field}`, message);
}

import { readFile } from "node:fs/promises";
import { getCACertificates } from "node:tls";

/** Written by `update-ca-certificates`. */
const SYSTEM_BUNDLE = "/etc/ssl/certs/ca-certificates.crt";

/** The root certificates of Node and of the operating system, in PEM format. */
export async function trustedAuthorities(): Promise<string[]> {
  // Node reads the system's certificates only once. Reading the bundle again spares a restart after adding one.
  const bundle = await readFile(process.env.SSL_CERT_FILE ?? SYSTEM_BUNDLE, "utf8").catch(() => "");
  const current = bundle.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  const all = [...getCACertificates("default"), ...getCACertificates("system"), ...current];
  // Most are in all three lists, with lines of different lengths.
  return [...new Map(all.map((pem) => [pem.replaceAll(/\s/g, ""), pem])).values()];
}

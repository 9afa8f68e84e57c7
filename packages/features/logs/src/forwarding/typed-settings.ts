import { X509Certificate } from "node:crypto";
import { MeshError, parseInput, readHostPort } from "@pi-controller/schema";
import { type ForwardingSettings, forwardingSettingsSchema } from "../contract/index.ts";

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Splits `HOST:PORT`, and checks the CA. @throws MeshError INVALID_ARGUMENT */
export function toStoredSettings(typed: ForwardingSettings): ForwardingSettings {
  checkAuthority(typed);
  const { host, port = typed.port } = readHostPort(typed.host) ?? typed;
  if (port !== (typed.port ?? port)) {
    const message = `differs from the port in host, which is ${port}`;
    throw new MeshError("INVALID_ARGUMENT", `Invalid settings: port ${message}`, {
      fields: [{ field: "port", message }],
    });
  }
  const settings = { ...typed, host, ...(port !== undefined && { port }) };
  return parseInput(forwardingSettingsSchema, settings, "settings");
}

function checkAuthority({ ca, transport }: ForwardingSettings): void {
  if (ca === undefined) return;
  const refusal = (problem: string) => new MeshError("INVALID_ARGUMENT", `ca: ${problem}`);
  if (transport !== "tls") throw refusal("requires the tls transport");
  if (ca.includes("PRIVATE KEY")) throw refusal("must not contain a private key");
  const certificates = ca.match(CERTIFICATE) ?? [];
  if (certificates.length === 0 || !certificates.every(isCertificate)) {
    throw refusal("must be one or more certificates in PEM format");
  }
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0;
  } catch {
    return false;
  }
}

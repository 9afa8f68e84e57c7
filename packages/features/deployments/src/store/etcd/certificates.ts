// etcd accepts only clients and peers with a certificate from the store's own CA. A password would have to be set through the
// API of a store that is already open, and would leave the peer port unprotected.
import { createPrivateKey, createPublicKey, generateKeyPairSync } from "node:crypto";
import type { CertificateTemplate, Issuer } from "@pi-controller/trust/x509";

const AUTHORITY_NAME = "Object store CA";
/** A Pi may boot with any date, and nothing renews these. The end is RFC 5280's "no expiration date". */
const VALIDITY = { notBeforeMs: 0, notAfterMs: Date.UTC(9999, 11, 31, 23, 59, 59) };

/** PEM, by file name. */
export type EtcdCredentials = Readonly<Record<"ca.crt" | "ca.key" | "client.crt" | "client.key", string>>;

export async function createEtcdCredentials(): Promise<EtcdCredentials> {
  const authority = await issue({ commonName: AUTHORITY_NAME, authority: { pathLength: 0 } }, undefined);
  const client = await issue({ commonName: "client", usage: "client" }, issuerOf(authority.key));
  return {
    "ca.crt": authority.certificate,
    "ca.key": authority.key,
    "client.crt": client.certificate,
    "client.key": client.key,
  };
}

/** It has no extended key usage, because etcd's JSON gateway also presents it as a client. */
export async function createServerCertificate(
  authorityKey: string,
  names: NonNullable<CertificateTemplate["names"]>,
): Promise<Readonly<Record<"server.crt" | "server.key", string>>> {
  const { certificate, key } = await issue({ commonName: "server", names }, issuerOf(authorityKey));
  return { "server.crt": certificate, "server.key": key };
}

function issuerOf(key: string): Issuer {
  return { commonName: AUTHORITY_NAME, privateKey: createPrivateKey(key), publicKey: createPublicKey(key) };
}

/** @param issuer undefined for a self-signed certificate */
async function issue(
  subject: Pick<CertificateTemplate, "commonName" | "authority" | "usage" | "names">,
  issuer: Issuer | undefined,
): Promise<{ certificate: string; key: string }> {
  const { buildCertificate } = await import("@pi-controller/trust/x509");
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const key = privateKey.export({ type: "pkcs8", format: "pem" });
  const template = { ...subject, ...VALIDITY, subjectKey: publicKey };
  return { certificate: await buildCertificate(template, issuer ?? issuerOf(key)), key };
}

import { createPrivateKey, createPublicKey, type KeyObject } from "node:crypto";
import { newKeyPair, pemOf, type ServedLeaf } from "./certificate-files.ts";
import {
  type CertificateNames,
  isEmpty,
  isSameNames,
  normalNames,
  permittedPart,
  withLoopback,
} from "./certificate-names.ts";
import { leafTemplate, withoutAddresses } from "./profiles.ts";
import { type CertificateFacts, readCertificate } from "./read-certificate.ts";
import type { Issuer } from "./x509-builder.ts";

export interface LeafSituation {
  readonly nowMs: number;
  readonly nodeName: string;
  readonly names: CertificateNames;
  readonly authority: CertificateFacts | undefined;
  readonly authorityKey: KeyObject;
}

/** Issues the leaf certificates, by default for a new key. */
export async function makeLeaf(
  situation: LeafSituation,
  { kind, names }: LeafContent,
  privateKey: KeyObject = newKeyPair().privateKey,
): Promise<ServedLeaf> {
  const { buildCertificate } = await import("./x509-builder.ts");
  const publicKey = createPublicKey(privateKey);
  const { nodeName, nowMs, authority, authorityKey } = situation;
  const template = leafTemplate({ name: nodeName, key: publicKey, names }, nowMs);
  const bySelf = kind === "self-signed" || authority === undefined;
  const issuer: Issuer = bySelf
    ? { commonName: nodeName, privateKey, publicKey }
    : {
        commonName: authority.commonName,
        privateKey: authorityKey,
        publicKey: createPublicKey(authorityKey),
      };
  const leaf = readCertificate(await buildCertificate(template, issuer));
  const namesOnly = bySelf ? undefined : await buildCertificate(withoutAddresses(template), issuer);
  return { key: pemOf(privateKey), leaf, authority: bySelf ? undefined : authority, namesOnly };
}

/**
 * The served key, if the same CA has only been certified again. The password that creates an install command can cause that,
 * and the command pins the key.
 */
export function keptKey(
  { authority }: LeafSituation,
  { reason }: NewLeaf,
  served: ServedLeaf | undefined,
): KeyObject | undefined {
  if (reason !== "other authority" || authority === undefined) return undefined;
  const isSameIssuer = served?.authority?.parsed.publicKey.equals(authority.parsed.publicKey) === true;
  return isSameIssuer ? createPrivateKey(served.key) : undefined;
}

export function stateOf(
  { nowMs, names, authority }: LeafSituation,
  served: ServedLeaf | undefined,
): LeafState {
  const leaf = served && { leaf: { ...served.leaf, authority: served.authority?.fingerprint ?? null } };
  const own = authority && { authority: { ...authority, permitted: normalNames(authority.names) } };
  return { nowMs, names, ...leaf, ...own };
}

/** The inputs for deciding whether to renew the leaf certificate. Times are Unix times in ms. */
export interface LeafState {
  readonly nowMs: number;
  /** The node's current names, excluding loopback. */
  readonly names: CertificateNames;
  readonly leaf?: Pick<CertificateFacts, "names" | "notBeforeMs" | "notAfterMs"> & {
    /** Fingerprint of the authority's certificate; null when self-signed. */
    readonly authority: string | null;
  };
  /** The latest certificate that the mesh issued for this node's CA. */
  readonly authority?: Pick<CertificateFacts, "fingerprint" | "notAfterMs"> & {
    readonly permitted: CertificateNames;
  };
}

export interface LeafContent {
  readonly kind: "leaf" | "self-signed";
  /** Excluding loopback. */
  readonly names: CertificateNames;
}

interface NewLeaf extends LeafContent {
  readonly reason: "first" | "renewal" | "other names" | "other authority" | "clock";
}

/** Two thirds of the way through a certificate's lifetime. */
export function renewalTimeMs(leaf: { readonly notBeforeMs: number; readonly notAfterMs: number }): number {
  return leaf.notBeforeMs + ((leaf.notAfterMs - leaf.notBeforeMs) * 2) / 3;
}

/**
 * Decides whether a new leaf is due, and of which kind. A node keeps every DNS name that it was certified for, since no
 * other node can get them, so bookmarks with an old name work without a warning. The leaf is self-signed only if there
 * is no valid CA that covers any name.
 */
export function planLeaf(state: LeafState): NewLeaf | undefined {
  const target = targetOf(state);
  const reason = reasonFor(state, target);
  return reason === undefined ? undefined : { kind: target.kind, names: target.names, reason };
}

export interface LeafTarget extends LeafContent {
  readonly authority: string | null;
}

export function targetOf({ nowMs, names, authority }: LeafState): LeafTarget {
  const selfSigned = { kind: "self-signed", names, authority: null } as const;
  if (authority === undefined || nowMs >= authority.notAfterMs) return selfSigned;
  const covered = {
    dnsNames: authority.permitted.dnsNames,
    ipAddresses: permittedPart(names, authority.permitted).ipAddresses,
  };
  if (isEmpty(covered)) return selfSigned;
  return { kind: "leaf", names: covered, authority: authority.fingerprint };
}

function reasonFor({ nowMs, names, leaf }: LeafState, target: LeafTarget): NewLeaf["reason"] | undefined {
  if (leaf === undefined) return "first";
  if (leaf.authority !== target.authority) return "other authority";
  // Losing an address is no reason: a link that is down usually comes back with the same one.
  const hasNewAddress = names.ipAddresses.some((address) => !leaf.names.ipAddresses.includes(address));
  const { ipAddresses } = hasNewAddress ? target.names : leaf.names;
  if (!isSameNames(leaf.names, withLoopback({ ...target.names, ipAddresses }))) return "other names";
  // Issued while the clock was ahead, so clients would reject it as not yet valid.
  if (nowMs < leaf.notBeforeMs) return "clock";
  return nowMs >= renewalTimeMs(leaf) ? "renewal" : undefined;
}

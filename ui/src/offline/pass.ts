// The failover pass, and the key without which it is worthless.
import {
  createFailoverPass,
  FAILOVER_PROOF_TYPE,
  FAILOVER_SEPARATOR,
  type FailoverPass,
} from "@pi-controller/access/contract";
import type { Client } from "@pi-controller/client";
import { base64urlnopad } from "@scure/base";

export const base64Url = (bytes: Uint8Array): string => base64urlnopad.encode(bytes);

export interface Pass extends FailoverPass {
  /** Scripts of this origin can sign with it, but not export it. */
  readonly key: CryptoKey;
}

/** Creates a key, and gets a pass for it from the page's node. @throws MeshError from the node */
export async function requestPass(client: Pick<Client, "call">): Promise<Pass> {
  const keys = await crypto.subtle.generateKey({ name: "ECDSA", namedCurve: "P-256" }, false, [
    "sign",
    "verify",
  ]);
  const publicKey = base64Url(new Uint8Array(await crypto.subtle.exportKey("raw", keys.publicKey)));
  return { ...(await client.call(createFailoverPass, { publicKey })), key: keys.privateKey };
}

/**
 * Makes a bearer token that only one node accepts, for a few minutes.
 *
 * @param meshTimeMs the time on the nodes' clocks
 */
export async function tokenFor({ key, token }: Pass, node: string, meshTimeMs: number): Promise<string> {
  const encoder = new TextEncoder();
  const signed = [
    { alg: "ES256", typ: FAILOVER_PROOF_TYPE },
    { aud: node, iat: Math.floor(meshTimeMs / 1000) },
  ]
    .map((part) => base64Url(encoder.encode(JSON.stringify(part))))
    .join(".");
  const signature = await crypto.subtle.sign({ name: "ECDSA", hash: "SHA-256" }, key, encoder.encode(signed));
  return `${token}${FAILOVER_SEPARATOR}${signed}.${base64Url(new Uint8Array(signature))}`;
}

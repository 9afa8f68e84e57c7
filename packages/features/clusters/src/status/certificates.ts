import { X509Certificate } from "node:crypto";
import { connect } from "node:tls";
import { parseKubeconfig } from "@pi-controller/kube";
import type { KubeNodeRecord } from "../records.ts";
import type { K3sClient } from "../root/index.ts";

export const KUBELET_PORT = 10_250;
const API_PORT = 6_443;

/** @returns when the first of this node's certificates expires, in ms since 1970; undefined if K3s does not answer */
export async function firstCertificateEnd(
  host: Pick<K3sClient, "kubeconfig">,
  { address, role }: KubeNodeRecord,
): Promise<number | undefined> {
  if (address === null) return undefined;
  const ports = role === "server" ? [KUBELET_PORT, API_PORT] : [KUBELET_PORT];
  const ends = await Promise.all(ports.map((port) => certificateEnd(address, port)));
  if (role === "server" && ends.some((end) => end !== undefined)) ends.push(await adminCertificateEnd(host));
  return ends.filter((end) => end !== undefined).sort((a, b) => a - b)[0];
}

/**
 * When a server's client certificates expire. K3s issues them together; those on its ports can be much newer.
 *
 * @returns ms since 1970; undefined if there is no kubeconfig
 */
function adminCertificateEnd(host: Pick<K3sClient, "kubeconfig">): Promise<number | undefined> {
  return host.kubeconfig().then(
    (text) =>
      Date.parse(new X509Certificate(Buffer.from(parseKubeconfig(text).certificate, "base64")).validTo),
    () => undefined,
  );
}

const WITHIN_MS = 5_000;

/**
 * When the certificate on a port expires. Nothing is sent or trusted, so its issuer does not matter.
 *
 * @returns ms since 1970; undefined if nothing answers
 */
export function certificateEnd(host: string, port: number): Promise<number | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, rejectUnauthorized: false, timeout: WITHIN_MS }, () => {
      finish(Date.parse(socket.getPeerCertificate().valid_to));
    });
    const finish = (endMs: number) => {
      socket.destroy();
      resolve(Number.isNaN(endMs) ? undefined : endMs);
    };
    socket.on("error", () => finish(Number.NaN)).on("timeout", () => finish(Number.NaN));
  });
}

import { once } from "node:events";
import { type ClientRequest, request as plainRequest } from "node:http";
import { request } from "node:https";
import { connect } from "node:tls";
import { MeshError } from "@pi-controller/schema";
import type { Endpoint, Offer } from "./transfers.ts";

const REACH_TIMEOUT_MS = 15_000;
/** A Pi 4 has no AES instructions, and either end may be one. */
const CIPHERS = "TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256";

/**
 * Tries all of an offer's addresses at once, and sends nothing but a TLS handshake.
 *
 * @returns the first at which the offer's certificate answers
 * @throws MeshError UNAVAILABLE
 */
export async function reach({ addresses, ...access }: Offer, signal: AbortSignal): Promise<Endpoint> {
  const { certificate, port } = access;
  const sockets = addresses.map((host) =>
    connect({ host, port, ca: certificate }).on("error", () => undefined),
  );
  const limit = AbortSignal.any([signal, AbortSignal.timeout(REACH_TIMEOUT_MS)]);
  try {
    const attempts = sockets.map((socket, index) =>
      once(socket, "secureConnect", { signal: limit }).then(() => addresses[index] ?? ""),
    );
    return { ...access, address: await Promise.any(attempts) };
  } catch {
    signal.throwIfAborted();
    throw new MeshError(
      "UNAVAILABLE",
      `Cannot connect to TCP port ${port} at ${addresses.join(", ")}. Allow that port in the other node's firewall`,
    );
  } finally {
    for (const socket of sockets) socket.destroy();
  }
}

/** Starts a request of a transfer, on a connection of its own. */
export function requestTo(
  { address, certificate, port, socket, token }: Endpoint,
  options: { readonly method: string; readonly path?: string; readonly signal?: AbortSignal },
): ClientRequest {
  const common = { ...options, auth: `app:${token}`, agent: false };
  if (socket !== undefined) return plainRequest({ ...common, socketPath: socket });
  const started = request({ ...common, host: address, port, ca: certificate, ciphers: CIPHERS });
  started.setSocketKeepAlive(true, 60_000);
  return started;
}

// Lets a command skip the request for its node's status, if an earlier command has made it lately.
import { createHash } from "node:crypto";
import type { DetailedPeerCertificate, TLSSocket } from "node:tls";
import type { Connection } from "./contexts.ts";
import { connectAhead } from "./transport.ts";

/** The longest that a login in use goes without learning of new and revoked nodes. */
export const CHECK_EVERY_MS = 5 * 60_000;
/** A node that takes longer only loses its head start over the others. */
const HANDSHAKE_TIMEOUT_MS = 1_000;

/** The node that a login tries first. */
export function preferredUrl({ movedTo, urls }: Connection): string {
  return movedTo ?? urls[0] ?? "";
}

/**
 * A proxy's certificate says nothing about its node. A login with two roots must drop the old one as soon as it can, and one that
 * knows a single node must learn of a second before the first one fails.
 */
export function maySkipChecks(connection: Connection): boolean {
  const { nodeNames = [], rootCertificate, systemTrustHost } = connection;
  const { hostname, protocol } = new URL(preferredUrl(connection));
  const hasOneRoot = rootCertificate?.match(/BEGIN CERTIFICATE/g)?.length === 1;
  return protocol === "https:" && hostname !== systemTrustHost && hasOneRoot && nodeNames.length > 1;
}

/**
 * Whether the preferred node was checked lately, and still has the same certificates. The handshake, which the command needs
 * anyway, shows that the node is running before any change is sent to it.
 */
export async function isCheckCurrent(connection: Connection, keepAlive: boolean): Promise<boolean> {
  const { lastCheck } = connection;
  if (lastCheck === undefined || !maySkipChecks(connection)) return false;
  const ageMs = Date.now() - lastCheck.atMs;
  if (ageMs < 0 || ageMs > CHECK_EVERY_MS) return false;
  const url = new URL(preferredUrl(connection));
  const socket = await connectAhead(connection, url, { keepAlive, timeoutMs: HANDSHAKE_TIMEOUT_MS });
  return socket !== undefined && chainDigest(socket) === lastCheck.chain;
}

/** Identifies a server's certificates, which change when its mesh starts to replace the root. */
export function chainDigest(socket: TLSSocket): string {
  const chain = new Set<DetailedPeerCertificate | undefined>([socket.getPeerCertificate(true)]);
  // The loop also visits what it adds, and ends at the root, which is its own issuer.
  for (const certificate of chain) chain.add(certificate?.issuerCertificate);
  const fingerprints = [...chain].map((certificate) => certificate?.fingerprint256);
  return createHash("sha256").update(fingerprints.join()).digest("base64url");
}

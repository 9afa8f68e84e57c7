import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { Arrival } from "@pi-controller/procedures";
import { isLoopback, normalAddress } from "./client-address.ts";

/** How a request came to this peer. */
export interface ConnectionInfo {
  /** Over TLS. */
  readonly secure: boolean;
  /** In their normal form; empty when the client is gone already. */
  readonly remoteAddress: string;
  readonly localAddress: string;
  /** Whether it never left this machine: both ends are on the loopback. */
  readonly loopback: boolean;
  /** The path under which a proxy serves this peer, as `/pi`. */
  readonly pathPrefix?: string;
  /**
   * SHA-256 of the certificate that the client presented, DER, in lower-case hexadecimal. TLS has proven that the
   * client has its key, and nothing else: who issued it, and whether it is still valid, is to be judged by this.
   */
  readonly clientCertificate?: string;
  /** Who asks over the socket of this machine's own users; undefined for all other connections. */
  readonly unixUser?: string;
}

/** Nothing of it changes while a connection lives, and taking a certificate out of TLS is not free. */
const known = new WeakMap<Socket, ConnectionInfo>();

/** By the monotonic clock. */
const opened = new WeakMap<Socket, number>();

/** Notes when the connection was opened that a socket is the last layer of. */
export function noteOpened(socket: Socket, atMs: number): void {
  opened.set(socket, atMs);
}

/** How a request came, for procedures that have to know whether others can come in the same way. */
export function arrivalOf(request: IncomingMessage): Arrival {
  const isIndirect = replaced.has(request) || connectionInfo(request).loopback;
  return { connectedMs: opened.get(request.socket) ?? 0, isIndirect };
}

/** Of requests that came through a proxy. */
const replaced = new WeakMap<object, ConnectionInfo>();

/** Has one request count as having come otherwise than its connection: see `believeProxy`. */
export function replaceConnectionInfo(request: IncomingMessage, info: ConnectionInfo): void {
  replaced.set(request, info);
}

/** Has a connection over a Unix socket, which has no addresses, count as one over the loopback, of a user that the kernel names. */
export function setUnixUser(socket: Socket, unixUser: string): void {
  const address = "127.0.0.1";
  known.set(socket, {
    secure: false,
    remoteAddress: address,
    localAddress: address,
    loopback: true,
    unixUser,
  });
}

/** What is known of the connection of a request, or of a WebSocket's handshake. */
export function connectionInfo(request: Pick<IncomingMessage, "socket">): ConnectionInfo {
  const forwarded = replaced.get(request);
  if (forwarded !== undefined) return forwarded;
  const { socket } = request;
  const remembered = known.get(socket);
  if (remembered !== undefined) return remembered;
  const tls = isTls(socket) ? socket : undefined;
  const secure = tls !== undefined;
  const ends = endsOf(socket);
  const fingerprint = tls?.getPeerX509Certificate()?.fingerprint256;
  const info: ConnectionInfo = {
    secure,
    ...ends,
    ...(fingerprint === undefined
      ? {}
      : { clientCertificate: fingerprint.replaceAll(":", "").toLowerCase() }),
  };
  if (ends.remoteAddress !== "") known.set(socket, info);
  return info;
}

/** By what Node documents of TLS sockets and not by their class: that is loaded with the first of them. */
function isTls(socket: Socket): socket is TLSSocket {
  return "encrypted" in socket && socket.encrypted === true;
}

/** Where a connection comes from and where it came in. */
export function endsOf(socket: Socket): Pick<ConnectionInfo, "remoteAddress" | "localAddress" | "loopback"> {
  const remoteAddress = normalAddress(socket.remoteAddress ?? "");
  const localAddress = normalAddress(socket.localAddress ?? "");
  return { remoteAddress, localAddress, loopback: isLoopback(remoteAddress) && isLoopback(localAddress) };
}

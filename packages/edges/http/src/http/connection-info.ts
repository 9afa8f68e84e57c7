import type { IncomingMessage } from "node:http";
import { isIP, type Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { Arrival } from "@pi-controller/procedures";
import { isLoopback, normalIp, plainAddress } from "@pi-controller/runtime";
import { addressFilter } from "@pi-controller/trust";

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
  readonly clientCertificate?: string | undefined;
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

/** Of requests that came through a proxy: see `believeProxy`. */
const replaced = new WeakMap<object, ConnectionInfo>();

/** Has a connection over a Unix socket, which has no addresses, count as one over the loopback, of a user that the kernel names. */
export function setUnixUser(socket: Socket, unixUser: string): void {
  const ends = { remoteAddress: "127.0.0.1", localAddress: "127.0.0.1", loopback: true };
  known.set(socket, { secure: false, ...ends, unixUser });
}

/** What is known of the connection of a request, or of a WebSocket's handshake. */
export function connectionInfo(request: Pick<IncomingMessage, "socket">): ConnectionInfo {
  const { socket } = request;
  const remembered = replaced.get(request) ?? known.get(socket);
  if (remembered !== undefined) return remembered;
  const tls = isTls(socket) ? socket : undefined;
  const ends = endsOf(socket);
  const clientCertificate = tls?.getPeerX509Certificate()?.fingerprint256.replaceAll(":", "").toLowerCase();
  const info: ConnectionInfo = { secure: tls !== undefined, ...ends, clientCertificate };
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

/**
 * An address in the one form that it is compared in: IPv4 out of IPv6's mapped form, no zone, IPv6 as RFC 5952
 * writes it.
 *
 * @param address as a socket tells it; what is no address stays as it is
 */
export function normalAddress(address: string): string {
  return normalIp(plainAddress(address));
}

/**
 * Which clients may connect at all.
 *
 * @param networks as `192.168.1.0/24`, `fd00::/8` or one address; none allow every one
 * @returns takes an address in its normal form; the loopback is always allowed, so that nobody locks themselves out
 * @throws MeshError INVALID_ARGUMENT when one of them is no network
 */
export function clientFilter(networks: readonly string[]): (address: string) => boolean {
  const isAllowed = addressFilter(networks);
  return (address) => isLoopback(address) || isAllowed(address);
}

/**
 * Which addresses are reverse proxies, whose word counts for where a request came from.
 *
 * @param networks addresses and networks; none when empty
 * @throws MeshError INVALID_ARGUMENT when one of them is no network
 */
export function proxyFilter(networks: readonly string[]): (address: string) => boolean {
  return networks.length === 0 ? () => false : addressFilter(networks);
}

/**
 * Has a request count as the one that its proxy got. Any proxy on this machine is believed that it was asked over TLS:
 * a program that lies about that only gets other cookies. The client's address is taken from trusted proxies alone, as it
 * stands in the audit log and has its own limits.
 */
export function believeProxy(request: IncomingMessage, isProxy: (address: string) => boolean): void {
  const { headers } = request;
  const protocol = lastOf(headers["x-forwarded-proto"])?.toLowerCase();
  if (protocol === undefined && headers["x-forwarded-for"] === undefined) return;
  const direct = connectionInfo(request);
  const isTrusted = isProxy(direct.remoteAddress);
  if (!isTrusted && !direct.loopback) return;
  // Both are the proxy's own, not its client's.
  const { clientCertificate: _certificate, unixUser: _user, ...shown } = direct;
  // Traefik says `wss` of a WebSocket.
  const secure = direct.secure || protocol === "https" || protocol === "wss";
  const client = isTrusted && {
    remoteAddress: clientOf(direct.remoteAddress, headers["x-forwarded-for"], isProxy),
    pathPrefix: prefixOf(headers["x-forwarded-prefix"]),
  };
  replaced.set(request, { ...shown, secure, ...client });
}

type Header = string | readonly string[] | undefined;

/** As `/pi`; empty for none. */
function prefixOf(header: Header): string {
  const prefix = lastOf(header)?.replace(/\/+$/, "") ?? "";
  return /^(\/[A-Za-z0-9._~-]+)+$/.test(prefix) ? prefix : "";
}

/**
 * The nearest address that is no proxy: each proxy adds the one that it was asked by at the end, and what stands before
 * the first stranger's address may be made up.
 */
function clientOf(proxy: string, header: Header, isProxy: (address: string) => boolean): string {
  let client = proxy;
  const entries = String(header ?? "").split(",");
  for (const entry of entries.toReversed()) {
    const address = normalAddress(withoutPort(entry.trim()));
    if (isIP(address) === 0) return client;
    client = address;
    if (!isProxy(address)) return client;
  }
  return client;
}

/** Some proxies add the port: `192.0.2.1:4711`, `[2001:db8::1]:4711`. */
function withoutPort(text: string): string {
  return text.replace(/^\[(.*)\](:\d+)?$/, "$1").replace(/^([\d.]+):\d+$/, "$1");
}

function lastOf(header: Header): string | undefined {
  return header === undefined ? undefined : String(header).split(",").at(-1)?.trim();
}

import type { IncomingMessage } from "node:http";
import { isIP, type Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { Arrival } from "@pi-controller/procedures";
import { isLoopback, normalIp, plainAddress } from "@pi-controller/runtime";
import { addressFilter } from "@pi-controller/trust";

/** The part of a request that tells who sent it, in HTTP/1.1 and HTTP/2 alike. */
export type RequestHead = Pick<IncomingMessage, "socket" | "headers">;

/** How a request reached this peer. */
export interface ConnectionInfo {
  /** Over TLS. */
  readonly secure: boolean;
  /** Normalized; empty if the client has already disconnected. */
  readonly remoteAddress: string;
  readonly localAddress: string;
  /** The client that an untrusted proxy on this machine names. It may be forged, so it only serves to refuse a request. */
  readonly claimedAddress?: string;
  /** Both ends are loopback addresses, so the request never left this machine. */
  readonly loopback: boolean;
  /** The path under which a proxy serves this peer, such as `/pi`. */
  readonly pathPrefix?: string;
  /**
   * SHA-256 of the client certificate's DER, in lower-case hexadecimal. TLS has only proven that the client holds its key:
   * issuer and validity must still be checked, by this fingerprint.
   */
  readonly clientCertificate?: string | undefined;
  /** The client certificate itself, from which its login key is derived. Never log it. */
  readonly clientCertificateDer?: Uint8Array | undefined;
  /** The user at the other end of the local Unix socket; undefined for other connections. */
  readonly unixUser?: string;
}

/** A cache: nothing here changes during a connection, and reading a certificate from TLS is slow. */
const known = new WeakMap<Socket, ConnectionInfo>();

/** When each connection was opened, by the monotonic clock. */
const opened = new WeakMap<Socket, number>();

/** Records when a connection was opened. @param socket its top layer: the TLS socket, if there is one */
export function noteOpened(socket: Socket, atMs: number): void {
  opened.set(socket, atMs);
}

/** Describes a request's connection, for procedures that check whether this node is still reachable. */
export function arrivalOf(request: RequestHead): Arrival {
  const isIndirect = replaced.has(request) || connectionInfo(request).loopback;
  return { connectedMs: opened.get(request.socket) ?? 0, isIndirect };
}

/** Overrides for requests that came through a proxy: see `applyProxyHeaders`. */
const replaced = new WeakMap<object, ConnectionInfo>();

/** Treats a Unix socket, which has no addresses, as a loopback connection of the user that the kernel reports. */
export function setUnixUser(socket: Socket, unixUser: string): void {
  const ends = { remoteAddress: "127.0.0.1", localAddress: "127.0.0.1", loopback: true };
  known.set(socket, { secure: false, ...ends, unixUser });
}

/** Describes the connection of a request or WebSocket handshake. */
export function connectionInfo(request: Pick<IncomingMessage, "socket">): ConnectionInfo {
  const { socket } = request;
  const remembered = replaced.get(request) ?? known.get(socket);
  if (remembered !== undefined) return remembered;
  const tls = isTls(socket) ? socket : undefined;
  const ends = endsOf(socket);
  const certificate = tls?.getPeerX509Certificate();
  const info: ConnectionInfo = {
    secure: tls !== undefined,
    ...ends,
    clientCertificate: certificate?.fingerprint256.replaceAll(":", "").toLowerCase(),
    clientCertificateDer: certificate?.raw,
  };
  if (ends.remoteAddress !== "") known.set(socket, info);
  return info;
}

/** Avoids `instanceof`, which would load Node's TLS module before it is needed. */
function isTls(socket: Socket): socket is TLSSocket {
  return "encrypted" in socket && socket.encrypted === true;
}

/** The remote and local addresses of a connection. */
export function endsOf(socket: Socket): Pick<ConnectionInfo, "remoteAddress" | "localAddress" | "loopback"> {
  const remoteAddress = normalAddress(socket.remoteAddress ?? "");
  const localAddress = normalAddress(socket.localAddress ?? "");
  return { remoteAddress, localAddress, loopback: isLoopback(remoteAddress) && isLoopback(localAddress) };
}

/**
 * Normalizes an address for comparison: IPv4 instead of its IPv6-mapped form, no zone, and IPv6 as in RFC 5952. Text that is
 * not an address is returned unchanged.
 */
export function normalAddress(address: string): string {
  return normalIp(plainAddress(address));
}

/**
 * Creates the filter for client addresses. Loopback is always allowed, so that nobody can lock themselves out.
 *
 * @param networks such as `192.168.1.0/24`, `fd00::/8` or a single address; an empty list allows all
 * @returns a predicate on normalized addresses
 * @throws MeshError INVALID_ARGUMENT for an invalid network
 */
export function clientFilter(networks: readonly string[]): (address: string) => boolean {
  const isAllowed = addressFilter(networks);
  return (address) => isLoopback(address) || isAllowed(address);
}

/**
 * Creates the filter for trusted reverse proxies, whose `X-Forwarded-For` is believed.
 *
 * @param networks addresses and networks; an empty list trusts none
 * @throws MeshError INVALID_ARGUMENT for an invalid network
 */
export function proxyFilter(networks: readonly string[]): (address: string) => boolean {
  return networks.length === 0 ? () => false : addressFilter(networks);
}

/**
 * Applies a proxy's forwarding headers to a request. Any proxy on this machine may claim that the client used TLS, because a
 * lie only changes its own cookies. Only trusted proxies may name the client's address, which the audit log and the limits use.
 */
export function applyProxyHeaders(request: RequestHead, isProxy: (address: string) => boolean): void {
  const { headers } = request;
  const protocol = lastOf(headers["x-forwarded-proto"])?.toLowerCase();
  if (protocol === undefined && headers["x-forwarded-for"] === undefined) return;
  const direct = connectionInfo(request);
  const isTrusted = isProxy(direct.remoteAddress);
  if (!isTrusted && !direct.loopback) return;
  // These identify the proxy, not its client.
  const { clientCertificate: _certificate, clientCertificateDer: _der, unixUser: _user, ...shown } = direct;
  // Traefik reports `wss` for a WebSocket.
  const secure = direct.secure || protocol === "https" || protocol === "wss";
  const address = clientOf(direct.remoteAddress, headers["x-forwarded-for"], isProxy);
  const client = isTrusted
    ? { remoteAddress: address, pathPrefix: prefixOf(headers["x-forwarded-prefix"]) }
    : { claimedAddress: address };
  replaced.set(request, { ...shown, secure, ...client });
}

type Header = string | readonly string[] | undefined;

/** Such as `/pi`; empty if there is none. */
function prefixOf(header: Header): string {
  const prefix = lastOf(header)?.replace(/\/+$/, "") ?? "";
  return /^(\/[A-Za-z0-9._~-]+)+$/.test(prefix) ? prefix : "";
}

/**
 * Finds the last address that is not a proxy. Each proxy appends its client's address, so anything before that one may be
 * forged.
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

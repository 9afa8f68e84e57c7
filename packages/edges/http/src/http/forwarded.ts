import type { IncomingMessage } from "node:http";
import { isIP } from "node:net";
import { addressFilter } from "@pi-controller/trust";
import { normalAddress } from "./client-address.ts";
import { type ConnectionInfo, connectionInfo, replaceConnectionInfo } from "./connection-info.ts";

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
  const forwarded: ConnectionInfo = {
    ...direct,
    // Traefik says `wss` of a WebSocket.
    secure: direct.secure || protocol === "https" || protocol === "wss",
    ...(isTrusted
      ? {
          remoteAddress: clientOf(direct.remoteAddress, headers["x-forwarded-for"], isProxy),
          pathPrefix: prefixOf(headers["x-forwarded-prefix"]),
        }
      : {}),
  };
  // Both are the proxy's own, not its client's.
  const { clientCertificate: _certificate, unixUser: _user, ...shown } = forwarded;
  replaceConnectionInfo(request, shown);
}

/** As `/pi`; empty for none. */
function prefixOf(header: string | readonly string[] | undefined): string {
  const prefix = lastOf(header)?.replace(/\/+$/, "") ?? "";
  return /^(\/[A-Za-z0-9._~-]+)+$/.test(prefix) ? prefix : "";
}

/**
 * The nearest address that is no proxy: each proxy adds the one that it was asked by at the end, and what stands before
 * the first stranger's address may be made up.
 */
function clientOf(
  proxy: string,
  header: string | readonly string[] | undefined,
  isProxy: (address: string) => boolean,
): string {
  let client = proxy;
  for (const entry of String(header ?? "")
    .split(",")
    .toReversed()) {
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

function lastOf(header: string | readonly string[] | undefined): string | undefined {
  return header === undefined ? undefined : String(header).split(",").at(-1)?.trim();
}

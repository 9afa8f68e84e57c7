import * as z from "zod";

export interface HostPort {
  /** A host name or an IP address, without brackets. */
  readonly host: string;
  /** Absent if the text has no port. */
  readonly port?: number;
}

/** The forms that `readHostPort` accepts, for error messages. */
export const HOST_PORT_FORMS =
  "a host name or IP address with an optional port, such as nas.local:514 or [fd00::1]:514";

const MAX_PORT = 65_535;
/** Underscores are not valid in DNS host names, but containers and Windows machines have them. */
const HOST_NAME = /^\w[\w.-]{0,252}$/;
const HOST_AND_PORT = /^(?:\[([^\]]+)\]|([^:]+))(?::(\d{1,5}))?$/;

/**
 * Reads `HOST`, `HOST:PORT`, `[IPv6]`, `[IPv6]:PORT` or a bare IPv6 address, ignoring surrounding blanks.
 * A bare IPv6 address never has a port: the last group of `fd00::1:514` is part of the address.
 *
 * @returns undefined for anything else, including a URL and a port outside 1 to 65535
 */
export function readHostPort(text: string): HostPort | undefined {
  const typed = text.trim();
  if (isIpv6(typed)) return { host: typed };
  const [, bracketed, name = "", digits] = HOST_AND_PORT.exec(typed) ?? [];
  if (bracketed === undefined ? !HOST_NAME.test(name) : !isIpv6(bracketed)) return undefined;
  const host = bracketed ?? name;
  if (digits === undefined) return { host };
  const port = Number(digits);
  return port >= 1 && port <= MAX_PORT ? { host, port } : undefined;
}

/** The inverse of `readHostPort`. An IPv6 address gets brackets, as in a URL. */
export function formatHostPort({ host, port }: HostPort): string {
  return `${host.includes(":") ? `[${host}]` : host}${port === undefined ? "" : `:${port}`}`;
}

/** Accepts a zone, as in `fe80::1%eth0`. */
function isIpv6(text: string): boolean {
  const [, address] = /^([\da-f:.]{2,45})(?:%[\w.-]+)?$/i.exec(text) ?? [];
  return address !== undefined && z.ipv6().safeParse(address).success;
}

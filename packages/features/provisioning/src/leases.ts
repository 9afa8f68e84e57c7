// Reads the lease files of DHCP servers.

import { errorCode, errorMessage } from "@pi-controller/runtime";

export interface Lease {
  readonly address: string;
  /** In lower case, with colons. */
  readonly macAddress: string;
  /** The host name that the machine sent, if any. */
  readonly name: string | undefined;
}

export interface LeaseFiles {
  readonly read: (path: string) => Promise<string>;
  /** @returns the names in a directory */
  readonly list: (directory: string) => Promise<readonly string[]>;
  /** Reads the lease file of a hotspot's adapter as root. @returns null if there is none */
  readonly readHotspot: (adapter: string) => Promise<string | null>;
}

/** One record of a lease file. A later record for the same address replaces it. */
interface LeaseRecord {
  readonly address: string | undefined;
  readonly macAddress: string | undefined;
  readonly name: string | undefined;
  readonly isActive: boolean;
  /** In ms since 1970; infinite if the file gives no end. */
  readonly expiresMs: number;
}

/** Debian's dnsmasq, and Pi-hole's. */
const DNSMASQ_FILES = ["/var/lib/misc/dnsmasq.leases", "/etc/pihole/dhcp.leases"];
const NETWORK_MANAGER = "/var/lib/NetworkManager";
const ISC_FILE = "/var/lib/dhcp/dhcpd.leases";
const KEA_FILE = "/var/lib/kea/kea-leases4.csv";
/** Below this, dnsmasq's first column is not a date: 0 means forever, and builds without a real-time clock store a duration. */
const EARLIEST_DATE_S = 1_000_000_000;

/**
 * Reads the IPv4 leases of the DHCP servers on this machine.
 *
 * @param nowMs leases that ended before this time are left out
 * @returns the leases, and a sentence for each file that exists but cannot be read
 */
export async function readLeases(
  files: LeaseFiles,
  nowMs: number,
): Promise<{ readonly leases: readonly Lease[]; readonly problems: string[] }> {
  const problems: string[] = [];
  const read = (path: string): Promise<string | undefined> =>
    files.read(path).catch((error: unknown) => {
      const code = errorCode(error);
      if (code !== "ENOENT") problems.push(`Could not read ${path} (${code ?? "unknown error"})`);
      return undefined;
    });
  const servers: LeaseRecord[][] = [];
  for (const path of DNSMASQ_FILES) servers.push(dnsmasqRecords((await read(path)) ?? ""));
  for (const adapter of await hotspotAdapters(files)) {
    const path = `${NETWORK_MANAGER}/dnsmasq-${adapter}.leases`;
    try {
      // The root helper is only started when the peer cannot read the file itself.
      const text = await files
        .read(path)
        .catch((error: unknown) => (errorCode(error) === "ENOENT" ? null : files.readHotspot(adapter)));
      servers.push(dnsmasqRecords(text ?? ""));
    } catch (error) {
      problems.push(`Could not read ${path}. ${errorMessage(error)}`);
    }
  }
  servers.push(iscRecords((await read(ISC_FILE)) ?? ""));
  const keaCurrent = await read(KEA_FILE);
  // A directory that cannot be entered is reported once, not for each of its files.
  if (!problems.some((problem) => problem.includes(KEA_FILE))) {
    const texts = [...(await keaEarlierTexts(read)), keaCurrent];
    servers.push(texts.flatMap((text) => keaRecords(text ?? "")));
  }
  return { leases: servers.flatMap((records) => currentLeases(records, nowMs)), problems };
}

/**
 * NetworkManager runs a dnsmasq for each shared connection. Often only root may list its directory, so the pid files say
 * which lease files should exist: that way root is only asked while a hotspot runs.
 */
async function hotspotAdapters({ list }: LeaseFiles): Promise<string[]> {
  const listings = await Promise.all([NETWORK_MANAGER, "/run"].map((path) => list(path).catch(() => [])));
  const interfaces = listings
    .flat()
    .flatMap(
      (name) => (/^dnsmasq-(.+)\.leases$/.exec(name) ?? /^nm-dnsmasq-(.+)\.pid$/.exec(name))?.[1] ?? [],
    );
  return [...new Set(interfaces)];
}

/** Kea's periodic cleanup merges `.2` and `.1` into `.completed`, which then becomes `.2` (kea-lfc(8)). Oldest first. */
async function keaEarlierTexts(
  read: (path: string) => Promise<string | undefined>,
): Promise<(string | undefined)[]> {
  const completed = await read(`${KEA_FILE}.completed`);
  return completed === undefined ? [await read(`${KEA_FILE}.2`), await read(`${KEA_FILE}.1`)] : [completed];
}

/** One per line: expiry, MAC address, address, name or `*`, client id (dnsmasq(8), `--dhcp-leasefile`). */
function dnsmasqRecords(text: string): LeaseRecord[] {
  return text.split("\n").map((line) => {
    const [expiry, macAddress, address, name] = line.trim().split(/\s+/);
    const expiresMs = Number(expiry) < EARLIEST_DATE_S ? Infinity : Number(expiry) * 1_000;
    return { address, macAddress, name: name === "*" ? undefined : name, isActive: true, expiresMs };
  });
}

/** Declarations as in dhcpd.leases(5). */
function iscRecords(text: string): LeaseRecord[] {
  return [...text.matchAll(/^lease (\S+) \{$(.*?)^\}/gms)].map(([, address, body = ""]) => ({
    address,
    macAddress: /^\s*hardware ethernet ([^;]+);/m.exec(body)?.[1],
    name: /^\s*client-hostname "([^"]*)";/m.exec(body)?.[1],
    isActive: /^\s*binding state active;/m.test(body),
    expiresMs: iscExpiryMs(body),
  }));
}

/** `ends` has a weekday and a date in UTC, or seconds since 1970 (`db-time-format local`), or `never`. */
function iscExpiryMs(body: string): number {
  const [, date, time] = /^\s*ends \d (\S+) (\S+);/m.exec(body) ?? [];
  if (date !== undefined) return Date.parse(`${date.replaceAll("/", "-")}T${time}Z`);
  return Number(/^\s*ends epoch (\d+);/m.exec(body)?.[1] ?? Infinity) * 1_000;
}

/** CSV with a header. State 0 is a lease in use, and a lifetime of 0 deletes one. */
function keaRecords(text: string): LeaseRecord[] {
  const [columns = [], ...rows] = text.split("\n").map((line) => line.trim().split(","));
  // Kea may be in the middle of appending a row, which must not replace the complete one before it.
  const complete = rows.filter((values) => values.length > columns.indexOf("state"));
  return complete.map((values) => {
    const field = (name: string): string | undefined => values[columns.indexOf(name)];
    return {
      address: field("address"),
      macAddress: field("hwaddr"),
      name: field("hostname")?.replace(/\.$/, ""),
      isActive: field("state") === "0" && field("valid_lifetime") !== "0",
      expiresMs: Number(field("expire")) * 1_000,
    };
  });
}

/** The last record of each address, if it is still valid. Lines that are not IPv4 leases are left out. */
function currentLeases(records: readonly LeaseRecord[], nowMs: number): Lease[] {
  const latest = new Map(records.map((record) => [record.address, record]));
  return [...latest.values()].flatMap(({ address = "", macAddress = "", name, isActive, expiresMs }) => {
    const isLease = /^[\d.]+$/.test(address) && /^[0-9a-f]{2}(:[0-9a-f]{2}){5}$/i.test(macAddress);
    if (!isLease || !isActive || expiresMs <= nowMs) return [];
    return [{ address, macAddress: macAddress.toLowerCase(), name: name === "" ? undefined : name }];
  });
}

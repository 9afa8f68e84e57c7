// What DHCP servers note of the machines that they have given an address.

export interface Lease {
  readonly address: string;
  /** In lower case, with colons. */
  readonly macAddress: string;
  /** What the machine calls itself; undefined when it told none. */
  readonly name: string | undefined;
}

/** Where Debian's packages keep leases of IPv4, and what reads them. */
export const leaseFiles: readonly { readonly path: string; readonly parse: (text: string) => Lease[] }[] = [
  { path: "/var/lib/misc/dnsmasq.leases", parse: dnsmasqLeases },
  { path: "/var/lib/dhcp/dhcpd.leases", parse: iscLeases },
  { path: "/var/lib/kea/kea-leases4.csv", parse: keaLeases },
];

/** One a line: expiry, MAC address, address, name or `*`, client id (dnsmasq(8), `--dhcp-leasefile`). */
function dnsmasqLeases(text: string): Lease[] {
  return text.split("\n").flatMap((line) => {
    const [, macAddress, address, name] = line.split(" ");
    return leaseOf(address, macAddress, name === "*" ? undefined : name);
  });
}

/** Declarations, of which the last one of an address counts (dhcpd.leases(5)). */
function iscLeases(text: string): Lease[] {
  const byAddress = new Map<string, Lease | undefined>();
  for (const [, address = "", body = ""] of text.matchAll(/^lease (\S+) \{\n(.*?)^\}/gms)) {
    const isActive = /^\s*binding state active;/m.test(body);
    const macAddress = /^\s*hardware ethernet ([^;]+);/m.exec(body)?.[1];
    const [lease] = leaseOf(address, macAddress, /^\s*client-hostname "([^"]*)";/m.exec(body)?.[1]);
    byAddress.set(address, isActive ? lease : undefined);
  }
  return [...byAddress.values()].filter((lease) => lease !== undefined);
}

/** CSV with a header, to which changes are appended: the last line of an address counts. State 0 is a lease in use. */
function keaLeases(text: string): Lease[] {
  const [header = "", ...lines] = text.split("\n");
  const columns = header.trim().split(",");
  const byAddress = new Map<string, Lease | undefined>();
  for (const line of lines) {
    const values = line.trim().split(",");
    const field = (name: string) => values[columns.indexOf(name)];
    const isInUse = field("state") === "0" && field("valid_lifetime") !== "0";
    const [lease] = leaseOf(field("address"), field("hwaddr"), field("hostname")?.replace(/\.$/, ""));
    byAddress.set(field("address") ?? "", isInUse ? lease : undefined);
  }
  return [...byAddress.values()].filter((lease) => lease !== undefined);
}

/** None for a line that is something else, or half written. */
function leaseOf(address = "", macAddress = "", name = ""): Lease[] {
  if (!/^[\d.]+$/.test(address) || !/^[0-9a-f]{2}(:[0-9a-f]{2}){5}$/i.test(macAddress)) return [];
  return [{ address, macAddress: macAddress.toLowerCase(), name: name === "" ? undefined : name }];
}

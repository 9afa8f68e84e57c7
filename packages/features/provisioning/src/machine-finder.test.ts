import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { type MachineFinderParts, machineFinder } from "./machine-finder.ts";

const interfaces = (): ReturnType<NonNullable<MachineFinderParts["interfaces"]>> => ({
  eth0: [
    {
      address: "192.168.1.7",
      cidr: "192.168.1.7/24",
      netmask: "255.255.255.0",
      family: "IPv4",
      mac: "dc:a6:32:00:00:07",
      internal: false,
    },
  ],
});
const HEADER = "IP address       HW type     Flags       HW address            Mask     Device\n";
const neighbour = (address: string, macAddress: string, flags = "0x2") =>
  `${address}      0x1         ${flags}         ${macAddress}     *        eth0\n`;

/** Lease files as written by dnsmasq 2.90, ISC dhcpd 4.4.3 and Kea 2.2. */
const DNSMASQ = `1766600000 dc:a6:32:00:00:20 192.168.1.20 shed 01:dc:a6:32:00:00:20
1766600000 3c:22:fb:00:00:21 192.168.1.21 laptop *
duid 00:01:00:01:2c
`;
const ISC = `# The format of this file is documented in the dhcpd.leases(5) manual page.
# This lease file was written by isc-dhcp-4.4.3-P1

# authoring-byte-order entry is generated, DO NOT DELETE
authoring-byte-order little-endian;

server-duid "\\000\\001\\000\\0012\\277\\361\\023b\\314t\\304W\\357";

lease 192.168.1.30 {
  starts 4 2026/12/24 15:04:53;
  ends 5 2026/12/25 03:04:53;
  cltt 4 2026/12/24 15:04:53;
  binding state active;
  next binding state free;
  rewind binding state free;
  hardware ethernet b8:27:eb:00:00:30;
  uid "\\001\\270'\\353}";
  set vendor-class-identifier = "udhcp 1.35.0";
  client-hostname "roof";
}
lease 192.168.1.31 {
  binding state active;
  hardware ethernet b8:27:eb:00:00:31;
}
lease 192.168.1.31 {
  binding state free;
  hardware ethernet b8:27:eb:00:00:31;
}
`;
const KEA = `address,hwaddr,client_id,valid_lifetime,expire,subnet_id,fqdn_fwd,fqdn_rev,hostname,state,user_context
192.168.1.40,d8:3a:dd:00:00:40,01:d8:3a:dd:00:00:40,7200,1798131896,1,0,0,pond,0,
192.168.1.41,d8:3a:dd:00:00:41,,4000,1766600000,1,0,0,old,0,
192.168.1.41,d8:3a:dd:00:00:41,,4000,1766600000,1,0,0,old,2,
192.168.1.42,d8:3a:d`;

const BEFORE_EXPIRY_MS = 1_766_599_000_000;

function world(
  files: Readonly<Record<string, string>>,
  isKnown: MachineFinderParts["machines"]["isKnown"] = () => false,
) {
  const clock = new VirtualClock({ startMs: BEFORE_EXPIRY_MS });
  const probed: string[] = [];
  const find = machineFinder({
    machines: { isKnown },
    host: { readHotspotLeases: async () => null },
    clock,
    interfaces,
    async read(path) {
      const text = files[path];
      const code = text === undefined ? "ENOENT" : "EACCES";
      if (text === undefined || text === "") throw Object.assign(new Error(code), { code });
      return text;
    },
    list: async () => [],
    async probe(address) {
      probed.push(address);
    },
  });
  return { find, probed, clock };
}

describe("finding Raspberry Pis without a peer", () => {
  it("reads the leases of three DHCP servers without probing any address", async () => {
    const { find, probed } = world({
      "/var/lib/misc/dnsmasq.leases": DNSMASQ,
      "/var/lib/dhcp/dhcpd.leases": ISC,
      "/var/lib/kea/kea-leases4.csv": KEA,
    });
    const { items, problems, ranges } = await find();
    const foundBy = ["leases"];
    expect(items).toEqual([
      { address: "192.168.1.20", macAddress: "dc:a6:32:00:00:20", name: "shed", foundBy },
      { address: "192.168.1.30", macAddress: "b8:27:eb:00:00:30", name: "roof", foundBy },
      { address: "192.168.1.40", macAddress: "d8:3a:dd:00:00:40", name: "pond", foundBy },
    ]);
    expect({ problems, ranges, probed }).toEqual({ problems: [], ranges: ["192.168.1.0/24"], probed: [] });
  });

  it("lists a Pi once even if its lease has another address, and omits nodes", async () => {
    const files = {
      "/proc/net/arp": `${HEADER}${neighbour("192.168.1.99", "dc:a6:32:00:00:20")}${neighbour("192.168.1.5", "dc:a6:32:00:00:05")}${neighbour("192.168.1.6", "00:00:00:00:00:00", "0x0")}`,
      "/var/lib/misc/dnsmasq.leases": DNSMASQ,
      "/var/lib/kea/kea-leases4.csv": "",
    };
    const { find, probed } = world(files, ({ address }) => address === "192.168.1.5");
    const { items, problems } = await find("192.168.1.0/24");
    expect(items).toEqual([
      {
        address: "192.168.1.99",
        macAddress: "dc:a6:32:00:00:20",
        name: "shed",
        foundBy: ["range", "leases"],
      },
    ]);
    expect(problems).toEqual(["Could not read /var/lib/kea/kea-leases4.csv (EACCES)"]);
    expect([probed.length, probed[0], probed.at(-1)]).toEqual([254, "192.168.1.1", "192.168.1.254"]);
  });

  it("merges a Pi's Ethernet and Wi-Fi addresses, and omits Pis awaiting approval", async () => {
    const pairs = [
      ["192.168.1.10", "b8:27:eb:ad:78:e4"],
      ["192.168.1.11", "b8:27:eb:f8:2d:b1"],
      ["192.168.1.20", "dc:a6:32:03:cd:b9"],
      ["192.168.1.21", "dc:a6:32:03:cd:ba"],
      ["192.168.1.30", "b8:27:eb:00:00:30"],
    ] as const;
    const files = {
      "/proc/net/arp": HEADER + pairs.map(([address, macAddress]) => neighbour(address, macAddress)).join(""),
    };
    const { find } = world(files, ({ macAddress }) => macAddress === "b8:27:eb:55:55:65");
    const { items } = await find();
    expect(items.map(({ address }) => address)).toEqual(["192.168.1.10", "192.168.1.20"]);
    expect(items.map(({ otherAddresses }) => otherAddresses)).toEqual([["192.168.1.11"], ["192.168.1.21"]]);
  });

  it("lists every address of several Pis with consecutive MAC addresses", async () => {
    const names = ["greenhouse", "garage", "*", "*", "*"];
    const leases = names.map(
      (name, index) => `1766600000 dc:a6:32:00:10:0${index} 192.168.1.1${index} ${name} *\n`,
    );
    const { find } = world({ "/var/lib/misc/dnsmasq.leases": leases.join("") });
    const { items } = await find();
    const listed = items.map(({ name, address, otherAddresses = [] }) => [name, address, ...otherAddresses]);
    expect(listed).toEqual([
      ["greenhouse", "192.168.1.10"],
      ["garage", "192.168.1.11", "192.168.1.12"],
      [null, "192.168.1.13", "192.168.1.14"],
    ]);
  });

  it.each([
    ["10.0.0.0/24", "must be within one of this node's private networks: 192.168.1.0/24"],
    ["192.168.0.0/16", "must have at most 256 addresses"],
    ["8.8.8.0/24", "must be within one of this node's private networks"],
  ])("rejects %s without probing any address", async (range, message) => {
    const { find, probed } = world({});
    const error = { code: "INVALID_ARGUMENT", message: expect.stringContaining(message) as string };
    await expect(find(range)).rejects.toMatchObject(error);
    expect(probed).toEqual([]);
  });

  it("allows one scan every ten seconds", async () => {
    const { clock, find, probed } = world({});
    await find("192.168.1.8/30");
    await expect(find("192.168.1.8/30")).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
    await clock.advance(10_000);
    await find("192.168.1.8/30");
    expect(probed).toEqual(["192.168.1.9", "192.168.1.10", "192.168.1.9", "192.168.1.10"]);
  });
});

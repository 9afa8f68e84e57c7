import type { NetworkInterfaceInfo } from "node:os";
import { describe, expect, it } from "vitest";
import { dialableOn, type LocalInterface, originsOn, subnetMatcher, usableInterfaces } from "./interfaces.ts";

function info(
  address: string,
  prefixBits: number,
  more: Partial<NetworkInterfaceInfo> = {},
): NetworkInterfaceInfo {
  const family = address.includes(":") ? "IPv6" : "IPv4";
  const base = { address, netmask: "", mac: "", internal: false, cidr: `${address}/${prefixBits}` };
  return { ...base, family, scopeid: 0, ...more };
}

const ETHERNET: LocalInterface = {
  name: "eth0",
  family: "IPv4",
  address: "192.168.1.7",
  addresses: ["192.168.1.7", "fe80::7", "fd00::7", "2001:db8::7"],
  loopback: false,
  networks: ["192.168.1.7/24"],
  infos: [],
};
const ETHERNET_IPV6: LocalInterface = {
  ...ETHERNET,
  family: "IPv6",
  address: "fd00::7",
  networks: ["fd00::7/64", "2001:db8::7/64"],
};

describe("usableInterfaces", () => {
  it("returns interfaces with an IPv4 address or a dialable IPv6 address", () => {
    const found = usableInterfaces({
      lo: [info("127.0.0.1", 8, { internal: true }), info("::1", 128, { internal: true })],
      eth0: [info("192.168.1.7", 24), info("fe80::7", 64), info("fd00::7", 64), info("2001:db8::7", 64)],
      wlan0: [info("fd00::8", 64)],
      veth1: [info("fe80::1", 64)],
    });
    expect(found.map(({ name, address, loopback }) => [name, address, loopback])).toEqual([
      ["lo", "127.0.0.1", true],
      ["eth0", "192.168.1.7", false],
      ["wlan0", "fd00::8", false],
      ["eth0", "fd00::7", false],
    ]);
    expect([found[1], found[3]]).toEqual(
      [ETHERNET, ETHERNET_IPV6].map((local) => ({ ...local, infos: expect.any(Array) })),
    );
  });

  it("lists the details of a link's own address first, since ciao uses the first", () => {
    const found = usableInterfaces({ eth0: [info("10.0.0.1", 24), info("10.0.1.1", 24)] });
    expect(found.map(({ infos }) => infos[0]?.address)).toEqual(["10.0.0.1", "10.0.1.1"]);
  });

  it("returns at most 32, preferring IPv4 on dual-stack interfaces", () => {
    const bridges = Array.from({ length: 31 }, (_, index) => [
      `br-${index}`,
      [info(`172.18.${index}.1`, 24), info(`fd00:${index}::1`, 64)],
    ]);
    const found = usableInterfaces({ ...Object.fromEntries(bridges), eth0: [info("fd00::7", 64)] });
    expect(found).toHaveLength(32);
    expect(found.at(-1)).toMatchObject({ name: "eth0" });
  });
});

describe("subnetMatcher", () => {
  it("accepts only source addresses in the interface's network", () => {
    expect(subnetMatcher(ETHERNET)("192.168.1.200")).toBe(true);
    expect(subnetMatcher(ETHERNET)("192.168.2.200")).toBe(false);
    expect(subnetMatcher(ETHERNET)("127.0.0.1")).toBe(false);
    expect(subnetMatcher(ETHERNET)("fd00::8")).toBe(false);
    expect(subnetMatcher(ETHERNET_IPV6)("2001:db8::8")).toBe(true);
    expect(subnetMatcher(ETHERNET_IPV6)("2001:db8:1::8")).toBe(false);
  });
});

describe("originsOn", () => {
  it("returns only origins in the interface's network", () => {
    const urls = [
      "https://192.168.1.20:8080/reboot?now",
      "https://admin:secret@192.168.1.21:8080",
      "https://192.168.2.20:8080",
      "http://127.0.0.1:8080",
      "http://2130706433/",
      "http://169.254.169.254/latest/meta-data",
      "http://[::1]:8080",
      "https://router.example:8080",
      "ftp://192.168.1.20",
      "192.168.1.20",
    ];
    expect(originsOn(ETHERNET, urls)).toEqual(["https://192.168.1.20:8080", "https://192.168.1.21:8080"]);
    const overIpv6 = ["https://[fd00::20]:8080/reboot", "https://[fd01::20]:8080", "https://[fe80::20]:8080"];
    expect(originsOn(ETHERNET_IPV6, [...urls, ...overIpv6])).toEqual(["https://[fd00::20]:8080"]);
  });
});

describe("dialableOn", () => {
  const addresses = [
    "/ip4/192.168.1.7/tcp/4101",
    "/ip6/fd00::7/tcp/4101",
    "/ip4/10.0.0.7/tcp/4101",
    "/ip4/127.0.0.1/tcp/4101",
  ];

  it("returns the interface's addresses of the family in use", () => {
    expect(dialableOn(ETHERNET, addresses)).toEqual(["/ip4/192.168.1.7/tcp/4101"]);
    expect(dialableOn(ETHERNET_IPV6, addresses)).toEqual(["/ip6/fd00::7/tcp/4101"]);
  });

  it("falls back to the other family if the peer listens only on that", () => {
    expect(dialableOn(ETHERNET, addresses.slice(1))).toEqual(["/ip6/fd00::7/tcp/4101"]);
  });

  it("returns all addresses on the loopback interface", () => {
    expect(dialableOn({ ...ETHERNET, loopback: true }, addresses)).toEqual(addresses);
  });
});

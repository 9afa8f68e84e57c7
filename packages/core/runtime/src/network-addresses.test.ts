import { describe, expect, it } from "vitest";
import {
  containerAddresses,
  dockerAddresses,
  hasUsableAddress,
  networksOverlap,
  plainAddress,
  senderOf,
  transientAddressesIn,
  tunnelAddresses,
  virtualAddressesIn,
} from "./network-addresses.ts";

describe("plainAddress", () => {
  it.each([
    ["192.168.1.7", "192.168.1.7"],
    ["::ffff:192.168.1.7", "192.168.1.7"],
    ["::ffff:c0a8:107", "192.168.1.7"],
    ["fe80::1%eth0", "fe80::1"],
    ["::1", "::1"],
    ["::127.0.0.1", "::127.0.0.1"],
    ["0x7f.1", "0x7f.1"],
    ["fe80::1%br-0.1", "fe80::1"],
    ["", ""],
    ["no address", "no address"],
  ])("converts %j to %j", (address, plain) => {
    expect(plainAddress(address)).toBe(plain);
  });
});

describe("senderOf", () => {
  it("treats an IPv6 /64 as one sender", () => {
    expect(senderOf("2001:db8:1:2:3:4:5:6")).toBe(senderOf("2001:db8:1:2::99"));
    expect(senderOf("2001:db8:1:2::1")).not.toBe(senderOf("2001:db8:1:3::1"));
  });

  it("distinguishes link-local addresses, although they share one /64", () => {
    expect(senderOf("fe80::1%eth0")).not.toBe(senderOf("fe80::2%eth0"));
  });

  it("distinguishes Tailscale's addresses, although they share one /64", () => {
    expect(senderOf("fd7a:115c:a1e0::1")).not.toBe(senderOf("fd7a:115c:a1e0::2"));
  });

  it("treats an IPv4 address and its IPv6-mapped form as one sender", () => {
    expect(senderOf("::ffff:10.0.0.1")).toBe(senderOf("10.0.0.1"));
    expect(senderOf("10.0.0.1")).not.toBe(senderOf("10.0.0.2"));
  });
});

describe("networksOverlap", () => {
  it.each([
    ["10.42.0.0/16", "10.42.7.9/24", true],
    ["10.42.0.0/16", "10.0.0.0/8", true],
    ["10.42.0.0/16", "10.43.0.0/16", false],
    ["10.42.0.0/16", "10.42.255.255", true],
    ["fd00::/8", "fd7a::1", true],
    ["0.0.0.0/0", "fd7a::1", false],
    ["0.0.0.0/0", "door.local", false],
    ["127.0.0.0/8", "127.1", false],
  ])("compares %s with %s: %s", (one, other, expected) => {
    expect([networksOverlap(one, other), networksOverlap(other, one)]).toEqual([expected, expected]);
  });
});

describe("transientAddressesIn", () => {
  it("returns temporary, deprecated, duplicate and tentative addresses", () => {
    const list = [
      "00000000000000000000000000000001 01 80 10 80       lo",
      "fd00000000000000dea632fffe000001 02 40 00 00     eth0",
      "fd000000000000001234567890abcdef 02 40 00 01     eth0",
      "20010db8000100000000000000000007 02 40 00 20     eth0",
      "20010db8000000000000000000000007 02 40 00 c0     eth0",
      "20010db8000000000000000000000008 02 40 00 88     eth0",
      "fe80000000000000dea632fffe000001 02 40 20 80     eth0",
      "",
    ];
    expect([...transientAddressesIn(list.join("\n"))]).toEqual([
      "fd00::1234:5678:90ab:cdef",
      "2001:db8:1::7",
      "2001:db8::7",
      "2001:db8::8",
    ]);
  });

  it("returns nothing for malformed input", () => {
    expect(transientAddressesIn("no such file\n1 2 3 4 ff lo").size).toBe(0);
  });
});

const at = (cidr: string) =>
  ({
    address: cidr.split("/")[0] ?? "",
    cidr,
    family: "IPv4",
    internal: false,
    mac: "",
    netmask: "",
  }) as const;

describe("virtualAddressesIn", () => {
  it("returns /32 addresses, unless the interface has no others", () => {
    const interfaces = {
      eth0: [at("192.168.1.20/24"), at("192.168.1.50/32")],
      ppp0: [at("203.0.113.7/32")],
    };
    expect(virtualAddressesIn(interfaces)).toEqual(["192.168.1.50"]);
  });
});

describe("containerAddresses", () => {
  it("returns only the addresses of pod and Docker interfaces", () => {
    const interfaces = {
      eth0: [at("10.42.7.7/24")],
      cni0: [at("10.42.0.1/24")],
      "flannel.1": [at("10.42.0.0/32")],
      docker0: [at("172.17.0.1/16")],
    };
    expect(containerAddresses(interfaces)).toEqual(["10.42.0.1", "10.42.0.0", "172.17.0.1"]);
  });
});

describe("dockerAddresses", () => {
  it("returns the addresses on Docker's bridges, and not those on a bridge to the LAN", () => {
    const interfaces = {
      "br-lan": [at("192.168.1.7/24")],
      "br-0b623e0c9cfc": [at("172.27.57.1/24")],
      docker0: [at("172.17.0.1/16")],
    };
    expect(dockerAddresses(interfaces)).toEqual(["172.27.57.1", "172.17.0.1"]);
  });
});

describe("a tunnel's /32 address", () => {
  const on = (cidr: string, mac: string, internal = false) => [
    { address: cidr.replace(/\/.*/, ""), cidr, family: "IPv4" as const, internal, mac, netmask: "" },
  ];
  const interfaces = {
    lo: on("127.0.0.1/8", "00:00:00:00:00:00", true),
    eth0: on("192.168.1.7/24", "dc:a6:32:00:00:07"),
    tailscale0: on("100.64.0.7/32", "00:00:00:00:00:00"),
  };

  it("is recognised by the missing MAC address", () => {
    expect(tunnelAddresses(interfaces)).toEqual(["100.64.0.7"]);
  });

  it("is not mistaken for a virtual address", () => {
    expect(virtualAddressesIn(interfaces)).toEqual([]);
  });
});

it.each([
  ["192.168.1.20", "wlan0", true],
  ["fd00::20", "eth0", true],
  ["127.0.0.1", "lo", false],
  ["169.254.3.4", "eth0", false],
  ["fe80::1", "wlan0", false],
  ["172.17.0.1", "docker0", false],
  ["10.42.0.1", "cni0", false],
  ["10.8.0.2", "wg0", false],
])("counts %s on %s as a usable address: %s", (address, name, isUsable) => {
  const mac = name === "wg0" ? "00:00:00:00:00:00" : "02:00:00:00:00:01";
  const info = { address, mac, internal: name === "lo", family: "IPv4", netmask: "", cidr: null } as const;
  expect(hasUsableAddress({ [name]: [info] })).toBe(isUsable);
});

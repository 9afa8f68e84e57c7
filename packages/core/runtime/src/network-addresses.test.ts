import { describe, expect, it } from "vitest";
import { passingAddressesIn, plainAddress, senderOf, virtualAddressesIn } from "./network-addresses.ts";

describe("plainAddress", () => {
  it.each([
    ["192.168.1.7", "192.168.1.7"],
    ["::ffff:192.168.1.7", "192.168.1.7"],
    ["::ffff:c0a8:107", "192.168.1.7"],
    ["fe80::1%eth0", "fe80::1"],
    ["::1", "::1"],
    ["", ""],
    ["no address", "no address"],
  ])("makes %j to %j", (address, plain) => {
    expect(plainAddress(address)).toBe(plain);
  });
});

describe("senderOf", () => {
  it("takes a /64 for one sender, since one machine has all of it", () => {
    expect(senderOf("2001:db8:1:2:3:4:5:6")).toBe(senderOf("2001:db8:1:2::99"));
    expect(senderOf("2001:db8:1:2::1")).not.toBe(senderOf("2001:db8:1:3::1"));
  });

  it("tells link-local neighbours apart, who all share one /64", () => {
    expect(senderOf("fe80::1%eth0")).not.toBe(senderOf("fe80::2%eth0"));
  });

  it("takes an IPv4 address and its mapped form for the same", () => {
    expect(senderOf("::ffff:10.0.0.1")).toBe(senderOf("10.0.0.1"));
    expect(senderOf("10.0.0.1")).not.toBe(senderOf("10.0.0.2"));
  });
});

describe("passingAddressesIn", () => {
  it("are those that are temporary, deprecated, taken or not yet checked", () => {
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
    expect([...passingAddressesIn(list.join("\n"))]).toEqual([
      "fd00::1234:5678:90ab:cdef",
      "2001:db8:1::7",
      "2001:db8::7",
      "2001:db8::8",
    ]);
  });

  it("are none in what is no such list", () => {
    expect(passingAddressesIn("no such file\n1 2 3 4 ff lo").size).toBe(0);
  });
});

describe("virtualAddressesIn", () => {
  const at = (cidr: string) =>
    ({
      address: cidr.split("/")[0] ?? "",
      cidr,
      family: "IPv4",
      internal: false,
      mac: "",
      netmask: "",
    }) as const;

  it("are those without a network, unless a machine has no others there", () => {
    const interfaces = {
      eth0: [at("192.168.1.20/24"), at("192.168.1.50/32")],
      ppp0: [at("203.0.113.7/32")],
    };
    expect(virtualAddressesIn(interfaces)).toEqual(["192.168.1.50"]);
  });
});

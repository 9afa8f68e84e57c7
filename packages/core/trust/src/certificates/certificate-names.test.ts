import { describe, expect, it } from "vitest";
import { namesOfNode, normalNames, permittedPart } from "./certificate-names.ts";

describe("namesOfNode", () => {
  it("includes the node's name, host names and addresses, but not loopback", () => {
    const ipAddresses = [
      "192.168.1.20",
      "127.0.0.1",
      "FD00:0::1",
      "::1",
      "0.0.0.0",
      "elsewhere.example",
      "999.1.1.1",
    ];
    expect(namesOfNode("door", { dnsNames: ["Pi.Example.", "localhost"], ipAddresses })).toEqual({
      dnsNames: ["door", "door.local", "pi-controller.local", "pi.example"],
      ipAddresses: ["192.168.1.20", "fd00::1"],
    });
  });
});

describe("normalNames", () => {
  it("truncates the names to what fits in a statement", () => {
    const many = normalNames({
      dnsNames: Array.from({ length: 50 }, (_, index) => `n${index}`),
      ipAddresses: Array.from({ length: 50 }, (_, index) => `10.0.0.${index}`),
    });
    expect([many.dnsNames.length, many.ipAddresses.length]).toEqual([16, 32]);
  });
});

describe("permittedPart", () => {
  it("returns the intersection of two sets of names", () => {
    const one = { dnsNames: ["a", "b"], ipAddresses: ["10.0.0.1"] };
    const other = { dnsNames: ["b", "c"], ipAddresses: ["10.0.0.2"] };
    expect(permittedPart(one, other)).toEqual({ dnsNames: ["b"], ipAddresses: [] });
  });
});

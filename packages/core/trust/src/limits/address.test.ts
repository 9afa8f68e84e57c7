import type { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { addressFilter } from "./address.ts";

describe("addressFilter", () => {
  const cidrs = ["192.168.0.0/16", "10.1.2.3", "fd00::/8"];

  it.each([
    ["192.168.44.1", true],
    ["::ffff:192.168.44.1", true],
    ["10.1.2.3", true],
    ["10.1.2.4", false],
    ["fd12::1", true],
    ["fe80::1%wlan0", false],
    ["2001:db8::1", false],
    ["", false],
    ["no address", false],
  ])("for %s returns %s", (address, allowed) => {
    expect(addressFilter(cidrs)(address)).toBe(allowed);
  });

  it("allows every address if no networks are configured", () => {
    expect(addressFilter([])("203.0.113.9")).toBe(true);
  });

  it.each(["192.168.0.0/33", "fd00::/129", "192.168.0/16", "10.0.0.0/8/8", "10.0.0.0/", "", "example.com/8"])(
    "rejects the invalid network %j, and names it",
    (cidr) => {
      expect(() => addressFilter([cidr])).toThrowError(
        expect.objectContaining<Partial<MeshError>>({
          code: "INVALID_ARGUMENT",
          message: expect.stringContaining(`"${cidr}"`) as string,
        }),
      );
    },
  );
});

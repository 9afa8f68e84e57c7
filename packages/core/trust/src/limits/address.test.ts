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
  ])("of %s: %s", (address, allowed) => {
    expect(addressFilter(cidrs)(address)).toBe(allowed);
  });

  it("allows all where no network is named", () => {
    expect(addressFilter([])("203.0.113.9")).toBe(true);
  });

  it.each(["192.168.0.0/33", "fd00::/129", "192.168.0/16", "10.0.0.0/8/8", "10.0.0.0/", "", "example.com/8"])(
    "refuses %j as a network, by name",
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

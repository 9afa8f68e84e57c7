import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { foundingTimeZone } from "./time-zone.ts";

function machineIn(zone: string): string {
  const root = mkdtempSync(join(tmpdir(), "time-zone-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, "etc"));
  symlinkSync(`/usr/share/zoneinfo/${zone}`, join(root, "etc/localtime"));
  return root;
}

describe("foundingTimeZone", () => {
  it.each([
    ["the requested zone", "europe/berlin", "Asia/Tokyo", "Europe/Berlin"],
    ["TZ", undefined, ":Asia/Tokyo", "Asia/Tokyo"],
    ["the system's zone", undefined, undefined, "America/Argentina/Salta"],
  ])("takes %s", (_, requested, variable, zone) => {
    expect(foundingTimeZone(requested, { variable, root: machineIn("America/Argentina/Salta") })).toBe(zone);
  });

  it("takes no zone from a machine in UTC", () => {
    expect(foundingTimeZone(undefined, { variable: undefined, root: machineIn("Etc/UTC") })).toBeUndefined();
  });

  it.each(["Europe/Atlantis", "America/Argentina", "CET"])("refuses %s", (requested) => {
    expect(() => foundingTimeZone(requested, { variable: undefined })).toThrow("must be an IANA time zone");
  });
});

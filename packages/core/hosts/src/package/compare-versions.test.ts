import { expect, it } from "vitest";
import { comparePackageVersions } from "./compare-versions.ts";

it("orders Debian package versions as dpkg does", () => {
  // The order of `dpkg --compare-versions`.
  const sorted = [
    "0.1.0~rc1",
    "0.1.0",
    "0.1.0-1",
    "0.1.0+build2",
    "0.1.0+build10",
    "0.2.0",
    "0.10.0",
    "1:0.1",
  ];
  for (const [index, version] of sorted.entries()) {
    expect(comparePackageVersions(version, version)).toBe(0);
    for (const newer of sorted.slice(index + 1)) {
      expect([version, newer, Math.sign(comparePackageVersions(version, newer))]).toEqual([
        version,
        newer,
        -1,
      ]);
      expect(comparePackageVersions(newer, version)).toBeGreaterThan(0);
    }
  }
});

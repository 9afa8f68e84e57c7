import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { fingerprintOf, mountsFingerprintOf } from "./spare-fingerprints.ts";

function newPath(): string {
  const directory = mkdtempSync(join(tmpdir(), "spare-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return join(directory, "home");
}

/** Creates a symbolic link to itself, so following it fails with ELOOP. */
function brokenLink(): string {
  const path = newPath();
  symlinkSync(path, path);
  return path;
}

describe.runIf(process.platform === "linux")("the fingerprint of a spare sandbox", () => {
  it("changes when a hidden path is created", () => {
    const path = newPath();
    const before = fingerprintOf([], [path]);
    mkdirSync(path);
    expect(fingerprintOf([], [path])).not.toBe(before);
  });

  it("does not depend on the status of a mount point", () => {
    expect(fingerprintOf([], ["/proc"])).toBe(fingerprintOf([], []));
  });

  it("is taken without following a link", () => {
    expect(fingerprintOf([], [brokenLink()])).toBeDefined();
  });

  it("is missing if a path cannot be read", () => {
    expect(fingerprintOf([], [join(brokenLink(), "pi")])).toBeUndefined();
  });

  it("is missing for the mounts of an unknown process", () => {
    expect(mountsFingerprintOf(newPath())).toBeUndefined();
  });
});

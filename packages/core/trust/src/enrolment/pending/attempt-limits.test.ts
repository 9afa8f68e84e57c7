import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { wipePaths } from "../../files/secret-files.ts";
import { temporaryDirectory } from "../../testing/mesh.ts";
import { AttemptLimits, lockOutFile } from "./attempt-limits.ts";

let directory: string;
let clock: VirtualClock;
const opened: AttemptLimits[] = [];

beforeEach(() => {
  directory = temporaryDirectory();
  clock = new VirtualClock();
});

afterEach(async () => {
  for (const limits of opened.splice(0)) await limits.saved();
  await wipePaths([directory]);
});

async function loaded(): Promise<AttemptLimits> {
  const store = lockOutFile({ logger: silentLogger }, join(directory, "lock-outs.json"));
  const limits = new AttemptLimits({ clock, logger: silentLogger, store });
  opened.push(limits);
  await limits.load();
  return limits;
}

async function failTimes(limits: AttemptLimits, times: number, address: string): Promise<void> {
  for (let count = 0; count < times; count++) {
    await clock.advance(2_000);
    limits.tryCode(address);
    limits.failed(address);
  }
}

const exhausted = expect.objectContaining({ code: "RESOURCE_EXHAUSTED" });

describe("limits on set-up code attempts", () => {
  it("lock out for a minute after the fifth failure, and double the time after that", async () => {
    const limits = await loaded();
    await failTimes(limits, 4, "192.0.2.1");
    expect(limits.lockedMs("192.0.2.1")).toBe(0);
    await failTimes(limits, 1, "192.0.2.1");
    expect(limits.lockedMs("192.0.2.1")).toBe(60_000);
    expect(() => limits.tryCode("192.0.2.1")).toThrow(exhausted);
    await clock.advance(60_000);
    await failTimes(limits, 1, "192.0.2.1");
    expect(limits.lockedMs("192.0.2.1")).toBe(120_000);
  });

  it("cap a lockout at one hour", async () => {
    const limits = await loaded();
    for (let count = 0; count < 30; count++) {
      await clock.advance(3_600_000);
      limits.failed("192.0.2.1");
    }
    expect(limits.lockedMs("192.0.2.1")).toBe(3_600_000);
  });

  it("lock out only the failing address", async () => {
    const limits = await loaded();
    await failTimes(limits, 5, "192.0.2.1");
    expect(() => limits.tryCode("192.0.2.2")).not.toThrow();
    // One machine can use any number of addresses in an IPv6 network.
    await failTimes(limits, 5, "2001:db8::1");
    expect(() => limits.tryCode("2001:db8::2")).toThrow(exhausted);
    expect(() => limits.tryCode("2001:db8:0:1::2")).not.toThrow();
  });

  it("survive a restart", async () => {
    const limits = await loaded();
    await failTimes(limits, 6, "192.0.2.1").catch(() => undefined);
    await limits.saved();
    const again = await loaded();
    expect(again.lockedMs("192.0.2.1")).toBe(60_000);
    expect(again.lockedMs("192.0.2.2")).toBe(0);
  });

  it("write nothing to disk until there is a lockout", async () => {
    const limits = await loaded();
    await failTimes(limits, 4, "192.0.2.1");
    await limits.saved();
    await expect(readFile(join(directory, "lock-outs.json"))).rejects.toThrow("ENOENT");
  });

  it("start without lockouts if the file is damaged", async () => {
    await writeFile(join(directory, "lock-outs.json"), '{"192.0.2.1": "often"');
    expect((await loaded()).lockedMs("192.0.2.1")).toBe(0);
  });

  it("allow one attempt per second across all addresses, after the first twenty", async () => {
    const limits = await loaded();
    let compared = 0;
    for (let count = 0; count < 1_000; count++) {
      try {
        limits.tryCode(`10.0.${count >> 8}.${count & 0xff}`);
        compared++;
      } catch (error) {
        expect(error).toEqual(exhausted);
      }
      await clock.advance(10);
    }
    expect(compared).toBeGreaterThanOrEqual(29);
    expect(compared).toBeLessThanOrEqual(30);
  });

  it("accept hello messages from other addresses while one floods", async () => {
    const limits = await loaded();
    for (let count = 0; count < 1_000; count++) {
      await clock.advance(1);
      try {
        limits.greet("192.0.2.1");
      } catch (error) {
        expect(error).toEqual(exhausted);
      }
    }
    expect(() => limits.greet("192.0.2.2")).not.toThrow();
  });
});

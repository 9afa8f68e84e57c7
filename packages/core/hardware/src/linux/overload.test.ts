import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { overloadSampler } from "./overload.ts";

/** A machine with four cores and the given files. */
function machine(files: Record<string, string> = {}) {
  const root = mkdtempSync(join(tmpdir(), "overload-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  for (const [path, text] of Object.entries(files)) write(path, text);
  const ticks = { user: 0, idle: 0, ioWait: 0 };
  let nowMs = 0;
  const sample = overloadSampler({ monotonic: () => nowMs }, root);
  const afterSecond = (user: number, ioWait = 0) => {
    nowMs += 1_000;
    ticks.user += user;
    ticks.ioWait += ioWait;
    ticks.idle += 400 - user - ioWait;
    write("proc/stat", `cpu  ${ticks.user} 0 0 ${ticks.idle} ${ticks.ioWait} 0 0 0 0 0\n`);
    return sample();
  };
  return { afterSecond, sample };
}

describe("overloadSampler", () => {
  it("reports saturated CPUs once per sample, but not a busy core among idle ones", () => {
    const { afterSecond, sample } = machine();
    expect([afterSecond(0), afterSecond(100), afterSecond(390), sample()]).toEqual([
      false,
      false,
      true,
      false,
    ]);
    expect(afterSecond(10)).toBe(false);
  });

  it("reports a core that mostly waits for the disk", () => {
    const { afterSecond } = machine();
    expect([afterSecond(0), afterSecond(10, 20), afterSecond(10, 80)]).toEqual([false, false, true]);
  });

  it.each([
    ["25000 100000", true],
    ["200000 100000", false],
    ["max 100000", false],
  ])("applies the quota %s of a parent cgroup", (limit, isThrottled) => {
    const { afterSecond } = machine({
      "proc/self/cgroup": "0::/small.slice/peer.service\n",
      "sys/fs/cgroup/small.slice/cpu.max": `${limit}\n`,
      "sys/fs/cgroup/small.slice/peer.service/cpu.max": "max 100000\n",
    });
    expect([afterSecond(0), afterSecond(0)]).toEqual([isThrottled, isThrottled]);
  });

  it.each([
    ["25000", true],
    ["-1", false],
  ])("applies the quota %s under cgroups v1", (quota, isThrottled) => {
    const { afterSecond } = machine({
      "proc/self/cgroup": "3:cpuset:/\n2:cpu,cpuacct:/peer\n0::/\n",
      "sys/fs/cgroup/cpu/peer/cpu.cfs_quota_us": `${quota}\n`,
      "sys/fs/cgroup/cpu/peer/cpu.cfs_period_us": "100000\n",
    });
    expect(afterSecond(0)).toBe(isThrottled);
  });

  it("reports nothing on a system without /proc", () => {
    expect(machine().sample()).toBe(false);
  });
});

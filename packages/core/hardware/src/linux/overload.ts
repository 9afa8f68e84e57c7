import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Clock, errorCode } from "@pi-controller/runtime";
import { type CpuTimes, cpuUsage, parseCpuTimes } from "./parse.ts";

/** Just under a second, so that a caller with a period of a second or half of one never skips a sample. */
const SAMPLE_INTERVAL_MS = 900;
/** The CPUs count as saturated above this usage. */
const SATURATED_USAGE = 0.9;
/** The disk counts as saturated if a core waits for it this share of the time, as when swapping. */
const SATURATED_IO_WAIT = 0.5;
/** The kernel's USER_HZ is 100 on all supported architectures. */
const MS_PER_TICK = 10;

/**
 * Detects conditions under which this process may stall for seconds: saturated CPUs, a saturated disk, or a
 * cgroup that grants it less than one core. It reads `/proc/stat`, because Raspberry Pi OS disables the
 * kernel's pressure stall information.
 *
 * @returns a function that takes a sample if one is due, and tells whether that sample showed overload. It is
 *   always false on a system without these files
 */
export function overloadSampler(clock: Pick<Clock, "monotonic">, root = "/"): () => boolean {
  let isThrottled: boolean | undefined;
  let last: { readonly atMs: number; readonly times: CpuTimes | undefined } | undefined;
  return () => {
    const atMs = clock.monotonic();
    if (last !== undefined && atMs - last.atMs < SAMPLE_INTERVAL_MS) return false;
    isThrottled ??= hasLessThanOneCore(root);
    const before = last;
    const stat = isThrottled ? undefined : read(root, "proc/stat");
    const times = stat?.startsWith("cpu ") ? parseCpuTimes(stat) : undefined;
    last = { atMs, times };
    if (before?.times === undefined || times === undefined) return isThrottled;
    const ioWaitShare = ((times.ioWait - before.times.ioWait) * MS_PER_TICK) / (atMs - before.atMs);
    return (cpuUsage(before.times, times) ?? 0) > SATURATED_USAGE || ioWaitShare > SATURATED_IO_WAIT;
  };
}

/** Checks the CPU quota of this process's cgroup and its ancestors, under cgroups v1 and v2. */
function hasLessThanOneCore(root: string): boolean {
  const groups = read(root, "proc/self/cgroup") ?? "";
  const v1 = /^\d+:(?:[^:]*,)?cpu(?:,[^:]*)?:(.*)$/m.exec(groups)?.[1];
  const names = (v1 ?? /^0::(.*)$/m.exec(groups)?.[1] ?? "").split("/");
  return names.some((_, index) => {
    const folder = join(root, "sys/fs/cgroup", v1 === undefined ? "" : "cpu", ...names.slice(0, index + 1));
    const [quota, period] =
      v1 === undefined
        ? (read(folder, "cpu.max")?.split(" ") ?? [])
        : [read(folder, "cpu.cfs_quota_us"), read(folder, "cpu.cfs_period_us")];
    // Without a limit, the quota is `max` or -1.
    return Number(quota) > 0 && Number(quota) < Number(period);
  });
}

/** Synchronous, because these files are in memory and the thread pool may be stuck behind a slow disk. */
function read(folder: string, path: string): string | undefined {
  try {
    // Node reads UTF-8 in one native call, but allocates 64 kB buffers for any other encoding.
    return readFileSync(join(folder, path), "utf8");
  } catch (error) {
    // A sandbox may hide the file, or descriptors may have run out. The result is only a hint.
    if (errorCode(error) !== undefined) return undefined;
    throw error;
  }
}

import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import type { MachineTime } from "@pi-controller/pins";
import { errorCode } from "@pi-controller/runtime";

const BOOT_ID = "/proc/sys/kernel/random/boot_id";

/**
 * Time that continues across restarts of this process, until the machine reboots: `hrtime` is the kernel's
 * CLOCK_MONOTONIC (clock_gettime(2)). Without a boot id, every start of the process counts as a reboot.
 */
export function machineTime(): MachineTime {
  return { bootId: bootId(), uptimeMs: () => Number(process.hrtime.bigint()) / 1e6 };
}

function bootId(): string {
  try {
    return readFileSync(BOOT_ID, "utf8").trim();
  } catch (error) {
    if (errorCode(error) !== undefined) return randomUUID();
    throw error;
  }
}

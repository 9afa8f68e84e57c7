import { constants } from "node:fs";
import { access, readFile, writeFile } from "node:fs/promises";
import { type Clock, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { deviceError } from "../native-part.ts";
import type { PwmSetting } from "./pwm-driver.ts";

export interface SysfsChannelOptions {
  /** The controller's directory, such as `/sys/class/pwm/pwmchip0`. */
  readonly chip: string;
  readonly number: number;
}

/** udev makes the files of a channel writable for its group some time after they have appeared. */
const WRITABLE_DEADLINE_MS = 2_000;
const LOOK_INTERVAL_MS = 20;

const PERMISSION_HINT =
  "this process's user must be in the group gpio, and a udev rule must give that group access to the PWM files (see firmware-notes)";

/** One channel of a PWM controller in sysfs. Its calls must not overlap. */
export interface SysfsChannel {
  /** @returns the resulting state, read back from the kernel */
  apply(wanted: SysfsPwmState): Promise<SysfsPwmState>;
  /** Turns the pin off and unexports the channel. Does nothing if it is not exported. */
  close(): Promise<void>;
}

/**
 * Exports a channel. An already exported channel is taken over, because sysfs has no owners and a killed peer may have
 * left it.
 *
 * @throws MeshError FAILED_PRECONDITION if a kernel driver uses the channel or its files are not writable
 */
export async function openChannel(
  { clock }: { readonly clock: Clock },
  { chip, number }: SysfsChannelOptions,
): Promise<SysfsChannel> {
  const folder = `${chip}/pwm${number}`;
  const files = ["period", "duty_cycle", "polarity", "enable"].map((file) => `${folder}/${file}`);
  const exists = () => may(folder, constants.F_OK);

  async function read(): Promise<SysfsPwmState> {
    const [period, duty, polarity, enable] = await Promise.all(files.map(readText));
    return {
      periodNs: Number(period),
      dutyNs: Number(duty),
      inverted: polarity === "inversed",
      enabled: enable === "1",
    };
  }

  async function writable(): Promise<void> {
    const deadlineMs = clock.monotonic() + WRITABLE_DEADLINE_MS;
    for (;;) {
      const each = await Promise.all(files.map((file) => may(file, constants.R_OK | constants.W_OK)));
      if (each.every((isAllowed) => isAllowed)) return;
      if (clock.monotonic() >= deadlineMs) {
        throw new MeshError(
          "FAILED_PRECONDITION",
          `No permission to write the files in ${folder}: ${PERMISSION_HINT}`,
        );
      }
      await sleep(clock, LOOK_INTERVAL_MS);
    }
  }

  if (!(await exists())) {
    try {
      await write(`${chip}/export`, String(number));
    } catch (error) {
      // Another process may have exported it since the check.
      if (!(await exists())) throw error;
    }
  }
  await writable();

  return {
    async apply(wanted) {
      for (const { file, value } of writesBetween(await read(), wanted)) {
        await write(`${folder}/${file}`, value);
      }
      return read();
    },

    async close() {
      if (!(await exists())) return;
      const state = await read();
      // A controller that is disabled mid-period may leave the pin at its current level.
      if (state.dutyNs !== 0) await write(`${folder}/duty_cycle`, "0");
      if (state.enabled) await write(`${folder}/enable`, "0");
      await write(`${chip}/unexport`, String(number));
    },
  };
}

async function may(path: string, mode: number): Promise<boolean> {
  return access(path, mode).then(
    () => true,
    () => false,
  );
}

async function readText(path: string): Promise<string> {
  try {
    return (await readFile(path, "utf8")).trim();
  } catch (error) {
    throw sysfsError(error, path);
  }
}

async function write(path: string, value: string): Promise<void> {
  try {
    // No O_CREAT, because a missing file means that the channel is gone. Write-only, because `export` is unreadable.
    await writeFile(path, value, { flag: constants.O_WRONLY });
  } catch (error) {
    throw sysfsError(error, path, value);
  }
}

/** @returns the kernel error as a MeshError */
function sysfsError(error: unknown, path: string, value?: string): MeshError {
  return deviceError(error, (code) => {
    switch (code) {
      case "EACCES":
      case "EPERM":
        return ["FAILED_PRECONDITION", `No permission to use ${path}: ${PERMISSION_HINT}`];
      case "EBUSY":
        return [
          "FAILED_PRECONDITION",
          `The PWM channel of ${path} is in use by a kernel driver, such as the fan or audio driver, or by another process`,
        ];
      case "EINVAL":
      case "ERANGE":
      case "EOPNOTSUPP":
        return ["OUT_OF_RANGE", `The PWM hardware rejected ${value ?? "the value"} for ${path}`];
      default:
        return ["UNAVAILABLE", `PWM failed at ${path}: ${code || "unknown"}`];
    }
  });
}

/** The current or desired contents of a channel's sysfs files. */
export interface SysfsPwmState {
  readonly periodNs: number;
  /** On time per period. */
  readonly dutyNs: number;
  readonly inverted: boolean;
  readonly enabled: boolean;
}

export interface SysfsWrite {
  readonly file: "period" | "duty_cycle" | "polarity" | "enable";
  readonly value: string;
}

const NS_PER_SECOND = 1e9;

/** @returns the setting rounded to whole nanoseconds */
export function stateOf({ frequencyHz, dutyCycle, inverted }: PwmSetting): SysfsPwmState {
  const periodNs = Math.round(NS_PER_SECOND / frequencyHz);
  return { periodNs, dutyNs: Math.round(periodNs * dutyCycle), inverted, enabled: true };
}

/** @returns the equivalent setting; the period must not be 0 */
export function settingOf({ periodNs, dutyNs, inverted }: SysfsPwmState): PwmSetting {
  return { frequencyHz: NS_PER_SECOND / periodNs, dutyCycle: dutyNs / periodNs, inverted };
}

/**
 * The ordered writes that change one state into another. The kernel rejects a duty above the period at any step, and a
 * polarity change while the period is 0; many drivers also reject one while enabled (Linux, drivers/pwm/core.c,
 * `pwm_apply_state`; Documentation/ABI/testing/sysfs-class-pwm).
 */
export function writesBetween(from: SysfsPwmState, to: SysfsPwmState): readonly SysfsWrite[] {
  const turns = from.inverted !== to.inverted;
  const writes: SysfsWrite[] = [];
  if (from.enabled && (turns || !to.enabled)) writes.push({ file: "enable", value: "0" });
  const period: SysfsWrite[] =
    from.periodNs === to.periodNs ? [] : [{ file: "period", value: String(to.periodNs) }];
  const duty: SysfsWrite[] =
    from.dutyNs === to.dutyNs ? [] : [{ file: "duty_cycle", value: String(to.dutyNs) }];
  writes.push(...(to.periodNs >= from.dutyNs ? [...period, ...duty] : [...duty, ...period]));
  if (turns) writes.push({ file: "polarity", value: to.inverted ? "inversed" : "normal" });
  if (to.enabled && (turns || !from.enabled)) writes.push({ file: "enable", value: "1" });
  return writes;
}

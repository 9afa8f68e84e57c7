import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { Throttling } from "@pi-controller/schema";
import { atMostEvery } from "./at-most-every.ts";
import type { FileTree } from "./file-tree.ts";

/** Names of sensors that measure the processor: thermal zones first, then hwmon drivers. */
const PROCESSOR_ZONE = /^(cpu|soc|x86_pkg_temp|acpitz)/;
const PROCESSOR_HWMON = /^(cpu_thermal|coretemp|k10temp|soc_thermal)$/;

/**
 * Finds the file with the processor's temperature, in thousandths of a degree Celsius. On a Pi it is the
 * thermal zone `cpu-thermal`.
 *
 * @returns its path, or undefined when the machine has none
 */
export async function findTemperatureFile(files: FileTree): Promise<string | undefined> {
  for (const zone of await files.list("sys/class/thermal")) {
    const type = await files.text(`sys/class/thermal/${zone}/type`);
    if (zone.startsWith("thermal_zone") && type !== undefined && PROCESSOR_ZONE.test(type)) {
      return `sys/class/thermal/${zone}/temp`;
    }
  }
  for (const monitor of await files.list("sys/class/hwmon")) {
    const name = await files.text(`sys/class/hwmon/${monitor}/name`);
    if (name !== undefined && PROCESSOR_HWMON.test(name)) return `sys/class/hwmon/${monitor}/temp1_input`;
  }
  return undefined;
}

/** The kernel's driver for a Pi's firmware; its devices are named differently on every model. */
const DRIVER = "sys/bus/platform/drivers/raspberrypi-firmware";
/** hwmon name of the firmware's voltage alarm. Source: Linux, drivers/hwmon/raspberrypi-hwmon.c. */
const ALARM_NAME = "rpi_volt";
const VCGENCMD_TIMEOUT_MS = 1_000;
/** `vcgencmd` spawns a process, so its flags are cached this long if the kernel reports under-voltage itself. */
const COMMAND_INTERVAL_MS = 60_000;

/** Readers for the power status; each is undefined if this machine does not support it. */
export interface FirmwareSensors {
  /** Whether the voltage is, or was within two seconds, too low. */
  readonly underVoltage: (() => Promise<boolean | null>) | undefined;
  /** Reads all flags. @throws Error if they exist but cannot be read */
  readonly throttling: (() => Promise<Throttling | null>) | undefined;
}

export interface FirmwareOptions {
  /** The program `vcgencmd`; undefined where the files are a copy of another machine's. */
  readonly vcgencmd: string | undefined;
  readonly monotonicMs: () => number;
}

/**
 * Detects how this machine exposes its throttling flags. Raspberry Pi kernels before 6.12 have a file with all of them.
 * Later kernels have a world-readable under-voltage alarm, and the rest come from `vcgencmd`, which needs the group
 * `video`.
 */
export async function findFirmwareSensors(
  files: FileTree,
  { vcgencmd, monotonicMs }: FirmwareOptions,
): Promise<FirmwareSensors> {
  for (const device of await files.list(DRIVER)) {
    const path = `${DRIVER}/${device}/get_throttled`;
    if ((await files.text(path)) === undefined) continue;
    return { underVoltage: undefined, throttling: async () => decoded(await files.text(path)) };
  }
  const alarm = await findAlarm(files);
  const underVoltage = alarm === undefined ? undefined : async () => alarmOf(await files.quickText(alarm));
  const hasFirmware = (await files.list("dev")).includes("vcio");
  if (vcgencmd === undefined || !hasFirmware) return { underVoltage, throttling: undefined };
  const intervalMs = alarm === undefined ? 0 : COMMAND_INTERVAL_MS;
  return { underVoltage, throttling: atMostEvery(intervalMs, monotonicMs, () => askFirmware(vcgencmd)) };
}

async function findAlarm(files: FileTree): Promise<string | undefined> {
  for (const monitor of await files.list("sys/class/hwmon")) {
    const folder = `sys/class/hwmon/${monitor}`;
    if ((await files.text(`${folder}/name`)) === ALARM_NAME) return `${folder}/in0_lcrit_alarm`;
  }
  return undefined;
}

function decoded(text: string | undefined): Throttling | null {
  return text === undefined ? null : decodeThrottling(parseThrottlingBits(text));
}

function alarmOf(text: string | undefined): boolean | null {
  if (text === undefined) return null;
  if (text !== "0" && text !== "1")
    throw new Error(`Expected an alarm of 0 or 1, got ${JSON.stringify(text)}`);
  return text === "1";
}

async function askFirmware(vcgencmd: string): Promise<Throttling | null> {
  try {
    const { stdout } = await promisify(execFile)(vcgencmd, ["get_throttled"], {
      timeout: VCGENCMD_TIMEOUT_MS,
    });
    return decoded(stdout);
  } catch (error) {
    throw new Error("vcgencmd failed; the peer's user must be in the group video", { cause: error });
  }
}

/**
 * Bits of `vcgencmd get_throttled`.
 * Source: Raspberry Pi documentation, "vcgencmd", section get_throttled.
 */
export function decodeThrottling(bits: number): Throttling {
  const isSet = (bit: number) => (bits & (1 << bit)) !== 0;
  return {
    underVoltage: isSet(0),
    frequencyCapped: isSet(1),
    throttled: isSet(2),
    softTemperatureLimit: isSet(3),
    underVoltageOccurred: isSet(16),
    throttledOccurred: isSet(18),
  };
}

/**
 * Reads the bit field from what the firmware prints: `throttled=0x50005` by vcgencmd, `50005` by the
 * kernel's sysfs file.
 *
 * @throws Error when it is neither
 */
export function parseThrottlingBits(text: string): number {
  const match = /^\s*(?:throttled=)?(?:0x)?([0-9a-f]{1,8})\s*$/i.exec(text);
  if (match?.[1] === undefined) throw new Error(`Expected throttling flags, got ${JSON.stringify(text)}`);
  return Number.parseInt(match[1], 16);
}

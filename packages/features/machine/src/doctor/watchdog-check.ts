import type { DoctorFinding } from "@pi-controller/feature/doctor";
import type { RootAccess } from "@pi-controller/hosts";
import type { ExaminedMachine } from "./examined-machine.ts";
import { ok, skipped, warning } from "./finding.ts";
import { outputOf, unitState } from "./programs.ts";

const WATCHDOG = "/sys/class/watchdog/watchdog0";
const MAIN_CONFIG = "/etc/systemd/system.conf";
const OWN_CONFIG = "/etc/systemd/system.conf.d/90-local.conf";
const IS_OFF = "The hardware watchdog is off, so outputs stay as they are if the kernel hangs.";
/** Until June 2026, the Pi's driver took the timeout modulo this: https://github.com/raspberrypi/linux/pull/7432 */
const COUNTER_SECONDS = 16;
/** With a timeout beyond the counter's range, the kernel feeds the watchdog every 8 s. This adds a margin. */
const MIN_REMAINDER_SECONDS = 10;
const SAFE_TIMES = "10s, 30s, 1min or 5min";

/** The setting alone proves nothing: systemd carries on without a watchdog if the driver refuses its timeout. */
export async function checkWatchdog(machine: ExaminedMachine): Promise<DoctorFinding> {
  const { access } = machine;
  if (!(await access.exists(WATCHDOG))) return skipped("This machine has no hardware watchdog.");
  // A container sees the host's watchdog, but not its systemd.
  const config = await outputOf(access, "systemd-analyze", "cat-config", "systemd/system.conf").catch(
    () => "",
  );
  const setting = timeoutIn(config);
  if (setting !== undefined && (await canCauseRebootLoop(machine, setting)))
    return warning(
      `RuntimeWatchdogSec=${setting} can reset a healthy Pi again and again, if its kernel is from before June 2026.`,
      `Set it to ${SAFE_TIMES} under [Manager] in ${OWN_CONFIG}, and restart.`,
    );
  if (await isActive(access)) return checkActive(machine, setting);
  if (setting === undefined || /^(0|off|)$/.test(setting))
    return warning(IS_OFF, `Set RuntimeWatchdogSec=1min under [Manager] in ${OWN_CONFIG}, and restart.`);
  return warning(
    `${IS_OFF} RuntimeWatchdogSec=${setting} has not taken effect.`,
    "Restart. If it stays off, upgrade the kernel: some older ones refuse a timeout of more than 15 s.",
  );
}

async function isActive(access: RootAccess): Promise<boolean> {
  const state = await access.read(`${WATCHDOG}/state`);
  if (state !== undefined) return state.trim() === "active";
  // Kernels without CONFIG_WATCHDOG_SYSFS lack that file. For "never", systemd prints 0 or 2^64 - 1.
  const lastPing = Number(
    await outputOf(access, "systemctl", "show", "--value", "--property=WatchdogLastPingTimestampMonotonic"),
  );
  if (lastPing > 0 && Number.isSafeInteger(lastPing)) return true;
  return (await unitState(access, "watchdog.service")) === "active";
}

async function checkActive(machine: ExaminedMachine, setting: string | undefined): Promise<DoctorFinding> {
  const detail = "The hardware watchdog is on.";
  const inMainConfig = timeoutIn((await machine.access.read(MAIN_CONFIG)) ?? "");
  if (inMainConfig === undefined || setting === undefined || inMainConfig === setting) return ok(detail);
  return warning(
    `${detail} A drop-in overrides RuntimeWatchdogSec=${inMainConfig} in ${MAIN_CONFIG}.`,
    (await canCauseRebootLoop(machine, inMainConfig))
      ? `Remove that line, because its time can cause a reboot loop. To choose ${SAFE_TIMES}, set it in ${OWN_CONFIG}.`
      : `Move that line to ${OWN_CONFIG}, under [Manager], and restart.`,
  );
}

/** @param setting a time in systemd's notation, such as `1min 40s`, or a word such as `off` */
async function canCauseRebootLoop({ access, board }: ExaminedMachine, setting: string): Promise<boolean> {
  if (board.family === "generic" || !/^\d/.test(setting)) return false;
  // systemd ignores a time that it cannot parse.
  const parsed = await outputOf(access, "systemd-analyze", "timespan", setting).catch(() => "");
  const seconds = Math.ceil(Number(/s: (\d+)$/m.exec(parsed)?.[1] ?? 0) / 1e6);
  return seconds >= COUNTER_SECONDS && seconds % COUNTER_SECONDS < MIN_REMAINDER_SECONDS;
}

/** The last assignment wins. */
function timeoutIn(config: string): string | undefined {
  return [...config.matchAll(/^\s*RuntimeWatchdogSec\s*=(.*)/gm)].at(-1)?.[1]?.trim();
}

import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { promisify } from "node:util";
import { type Clock, type Logger, repeat, type Timer } from "@pi-controller/runtime";
import { type ConfigSources, loadConfig } from "../config/config.ts";

export interface SystemdComponents {
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Tells systemd that the peer is ready, alive and stopping (sd_notify(3)); does nothing when the peer does
 * not run under it. Node cannot open the datagram socket that systemd listens on, so `systemd-notify` speaks
 * for us: the unit needs `NotifyAccess=all`.
 */
export function systemdNotifier(
  { clock, logger }: SystemdComponents,
  env: NodeJS.ProcessEnv,
): { start(): Promise<void>; stop(): Promise<void> } {
  const isActive = env.NOTIFY_SOCKET !== undefined && env.NOTIFY_SOCKET !== "";
  let watchdog: Timer | undefined;
  const notify = async (state: string) => {
    try {
      await promisify(execFile)("systemd-notify", [`--pid=${process.pid}`, state], { timeout: 5_000 });
    } catch (error) {
      logger.warn({ error, state }, "Failed to notify systemd; check that systemd-notify is installed");
    }
  };
  return {
    /** Call once the peer is serving. */
    async start(): Promise<void> {
      if (!isActive) return;
      await notify("READY=1");
      // Half the time that systemd allows, as sd_watchdog_enabled(3) advises.
      const intervalMs = Number(env.WATCHDOG_USEC ?? 0) / 1000 / 2;
      const tellAlive = () => notify("WATCHDOG=1");
      if (!(intervalMs > 0)) return;
      watchdog = repeat(clock, intervalMs, tellAlive, () => {});
    },
    /** Call when the process is about to exit. */
    async stop(): Promise<void> {
      watchdog?.cancel();
      if (isActive) await notify("STOPPING=1");
    },
  };
}

const LOOK_WITHIN_MS = 1_000;

/**
 * Whether systemd is stopping this process in order to restart it, as for an upgrade or new settings. False if that
 * cannot be determined, and during a shutdown.
 */
export async function isBeingRestarted(env: Readonly<Record<string, string | undefined>>): Promise<boolean> {
  if (env.INVOCATION_ID === undefined) return false;
  try {
    const groups = await readFile("/proc/self/cgroup", "utf8");
    const unit = /\/([^/\n]+\.service)$/m.exec(groups)?.[1];
    if (unit === undefined) return false;
    const list = ["list-jobs", "--no-legend", "--plain", unit];
    const { stdout } = await promisify(execFile)("systemctl", list, { timeout: LOOK_WITHIN_MS });
    // The columns are job id, unit, type and state.
    return stdout.split("\n").some((line) => line.trim().split(/\s+/)[2] === "restart");
  } catch {
    return false;
  }
}

/**
 * Whether this peer will be back in a moment, so that outputs can stay on meanwhile. With invalid settings it will not,
 * because systemd does not retry then.
 *
 * @param sources the settings' sources as the next process will see them
 */
export async function comesBack(sources: ConfigSources, isRestarted = isBeingRestarted): Promise<boolean> {
  if (!(await isRestarted(sources.env))) return false;
  return loadConfig(sources).then(
    () => true,
    () => false,
  );
}

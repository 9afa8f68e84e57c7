// Explains why a device's command has failed.
import { deviceFileClassOf, HEADER_CHIP, opensGpioChip } from "@pi-controller/hardware/schemas";
import { type LoopLine, MAX_STDOUT_BYTES, MAX_STREAM_BYTES_PER_SECOND } from "./loop-script.ts";
import type { SensorCommand } from "./sensor-job.ts";

/** @returns undefined if the line reports no failure */
export function failureTextOf(
  { killed, status, stderr }: LoopLine,
  command: SensorCommand,
): string | undefined {
  if (killed === undefined && status === 0) return undefined;
  const { intervalSeconds, mode, timeoutSeconds } = command;
  const causes = {
    timeout: `did not finish within ${timeoutSeconds} s`,
    output: `printed ${mode === undefined ? "" : "a line of "}more than ${MAX_STDOUT_BYTES / 1024} KiB`,
    silence: `printed nothing for ${intervalSeconds + timeoutSeconds} s, which is its interval and its timeout`,
    flood: `printed more than ${MAX_STREAM_BYTES_PER_SECOND / 1024} KiB a second`,
    unread: `did not read its value within ${timeoutSeconds} s`,
    busy: `did not come back for its next value within ${timeoutSeconds} s`,
    ended: "ended, but has to keep running",
  };
  const signal = status & 0x7f;
  const exit = signal === 0 ? `exited with code ${status >> 8}` : `was killed by signal ${signal}`;
  const error = stderr.trim();
  const advice =
    killed === "silence" && mode === "stream"
      ? "A sensor that prints only changes needs staleAfter: never"
      : adviceOn(error, command);
  return `The command ${killed === undefined ? exit : causes[killed]}${error && `: ${error}`}${advice && `. ${advice}`}`;
}

/** The sandbox makes files vanish that work in the owner's shell, so their errors mislead. Empty if it is not to blame. */
function adviceOn(error: string, { deviceFiles, gpios, serialPorts }: SensorCommand): string {
  const given = [...deviceFiles, ...serialPorts, ...(gpios.length > 0 ? [HEADER_CHIP] : [])];
  const missing = error
    .match(/\/dev\/[\w#+./=@-]*\w/g)
    ?.find((path) => deviceFileClassOf(path) !== undefined && !given.includes(path));
  if (missing !== undefined) return `Add ${missing} to its device files`;
  if (/^ping6?: .*(cap_net_raw|socket: (Operation not permitted|Permission denied))/.test(error))
    return "Allow ping without root: set net.ipv4.ping_group_range = 0 2147483647 in /etc/sysctl.d, and reboot";
  // These libraries do not name the file: RPi.GPIO, spidev, and then lgpio, gpiozero and Blinka.
  if (error.includes("No access to /dev/mem") && !given.includes("/dev/gpiomem"))
    return "Add /dev/gpiomem to its device files";
  if (error.endsWith("[Errno 2] No such file or directory") && !given.some((path) => path.includes("spidev")))
    return "If it uses SPI, add /dev/spidev0.0 to its device files";
  if (/gpiochip|pin ?factory|GPIO controller/i.test(error) && !opensGpioChip(given))
    return "List its pins in gpios, or add /dev/gpiochip0 to its device files";
  return /\s['"]?\/(home|root)\//.test(error)
    ? "It cannot see home directories: move the script to /opt"
    : "";
}

import { readFileSync } from "node:fs";

/** Where the kernel shows the mock PWM chip's settings. Its sysfs interface is in `pwm/` below. */
export const MOCK_PWM_DEVICE = "/sys/devices/platform/fe20c000.pwm";

/** What a channel's registers would hold. */
export interface PwmChannel {
  readonly periodNs: number;
  readonly dutyCycleNs: number;
  readonly polarity: "normal" | "inversed";
  readonly enabled: boolean;
  /** How often the kernel has configured this channel since the guest started. */
  readonly timesTold: number;
}

/**
 * Reads the settings that the kernel gave a channel of the mock PWM chip. Works only in the kernel tests' guest.
 *
 * @throws Error when the chip has no such channel
 */
export function readPwmChannel(channel: number): PwmChannel {
  const line = readFileSync(`${MOCK_PWM_DEVICE}/channels`, "utf8").split("\n")[channel] ?? "";
  const [periodNs, dutyCycleNs, polarity, enabled, timesTold] = line.split(" ");
  if (polarity !== "normal" && polarity !== "inversed") throw new Error(`There is no PWM channel ${channel}`);
  return {
    periodNs: Number(periodNs),
    dutyCycleNs: Number(dutyCycleNs),
    polarity,
    enabled: enabled === "1",
    timesTold: Number(timesTold),
  };
}

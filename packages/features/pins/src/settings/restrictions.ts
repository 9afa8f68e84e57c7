// A quota or policy that this node cannot verify may be genuine, and signed by a user who has since been removed. It may
// also be forged. So it applies only where it is stricter than the verified one.
import type { GpioPolicy, GpioQuota } from "../contract/schemas/safety.ts";

const LIMITS = ["pins", "pwm", "i2cDevices", "spiDevices", "powerMilliwatts"] as const;

export function stricterQuota(verified: GpioQuota | undefined, unverified: GpioQuota): GpioQuota {
  const quota = { ...unverified, ...verified };
  for (const name of LIMITS) {
    const limit = lowerLimit(verified?.[name], unverified[name]);
    if (limit !== null) quota[name] = limit;
  }
  return quota;
}

export function stricterPolicy(verified: GpioPolicy, unverified: GpioPolicy): GpioPolicy {
  const { boardMilliwatts } = verified;
  return {
    onUnderVoltage: unverified.onUnderVoltage === "stop" ? "stop" : verified.onUnderVoltage,
    onOverTemperature: unverified.onOverTemperature === "stop" ? "stop" : verified.onOverTemperature,
    clear: unverified.clear === "by-hand" ? "by-hand" : verified.clear,
    // Null stands for each board's own limit, which a number could exceed.
    boardMilliwatts:
      boardMilliwatts === null ? null : lowerLimit(boardMilliwatts, unverified.boardMilliwatts),
  };
}

/** Null and undefined mean no limit. */
export function lowerLimit(...limits: readonly (number | null | undefined)[]): number | null {
  const given = limits.filter((limit) => typeof limit === "number");
  return given.length === 0 ? null : Math.min(...given);
}

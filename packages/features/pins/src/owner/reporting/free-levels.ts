import type { HeaderPin, NodeGpio } from "@pi-controller/hardware/schemas";
import type { OwnerParts } from "../parts.ts";

/** Adds the levels of those `lines` that could be reserved. Reading any other one could take it from its bus or PWM channel. */
export function withFreeLevels(
  { calls, hardware }: Pick<OwnerParts, "calls" | "hardware">,
  { header, pwm }: Pick<NodeGpio, "header" | "pwm">,
  lines: readonly number[],
): Promise<HeaderPin[]> {
  return Promise.all(
    header.map(async (pin) => {
      const { bus, gpio, reservation, reservedFor } = pin;
      if (gpio === null || !lines.includes(gpio) || (bus ?? reservation ?? reservedFor) !== null) return pin;
      if (pwm.some((channel) => channel.gpio === gpio && channel.fixedFunction === true)) return pin;
      // Another program may hold it.
      const level = await calls.answered(hardware.gpio.peek(gpio)).catch(() => null);
      return level === null ? pin : { ...pin, level };
    }),
  );
}

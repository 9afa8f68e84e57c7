import { type Header, interfaceSwitch, type PwmOutput } from "@pi-controller/hardware";
import type { PwmMode } from "@pi-controller/hardware/schemas";
import type { MeshError } from "@pi-controller/schema";
import { refusal } from "./resource-text.ts";

type Output = Pick<PwmOutput, "method" | "channel" | "minFrequencyHz" | "maxFrequencyHz">;

/**
 * The methods that can generate this signal on a pin. Hardware comes first, since software edges depend on the
 * scheduler.
 *
 * @param outputs the driver's capabilities; undefined if unknown
 * @throws MeshError INVALID_ARGUMENT naming `mode.method` if the pin does not support it; FAILED_PRECONDITION if the
 *   overlay is missing; OUT_OF_RANGE naming `mode.frequencyHz`, with the valid range
 */
export function pwmMethodsAt(
  gpio: number,
  mode: PwmMode,
  header: Header,
  outputs: readonly PwmOutput[] | undefined,
): readonly Output[] {
  const fixed = fixedPwmAt(gpio, outputs);
  if (fixed !== undefined && mode.method === "software") {
    throw refusal("FAILED_PRECONDITION", "mode.method", usedByPwm(gpio, fixed));
  }
  const here =
    fixed === undefined ? (outputs?.filter(({ line }) => line === gpio) ?? byHeader(gpio, header)) : [fixed];
  const possible = here
    .filter(({ method }) => mode.method === "auto" || method === mode.method)
    .sort(byMethod);
  if (possible.length === 0) throw impossible(gpio, mode, header);
  const { frequencyHz } = mode;
  const inRange = possible.filter(
    ({ minFrequencyHz, maxFrequencyHz }) => minFrequencyHz <= frequencyHz && frequencyHz <= maxFrequencyHz,
  );
  if (inRange.length > 0) return inRange;
  const ranges = possible.map(
    ({ method, minFrequencyHz, maxFrequencyHz }) =>
      `from ${minFrequencyHz} to ${maxFrequencyHz} Hz (${method} PWM)`,
  );
  throw refusal(
    "OUT_OF_RANGE",
    "mode.frequencyHz",
    `The frequency must be ${ranges.join(" or ")} on GPIO${gpio}`,
  );
}

/** The PWM output to which the pin is permanently assigned, if any. */
export function fixedPwmAt(gpio: number, outputs: readonly PwmOutput[] | undefined): PwmOutput | undefined {
  return outputs?.find(({ line, fixedFunction }) => line === gpio && fixedFunction);
}

/** Explains why such a pin supports only PWM, and how to change that. */
export function usedByPwm(gpio: number, { channel }: Pick<PwmOutput, "channel">): string {
  return (
    `GPIO${gpio} is assigned to the enabled PWM channel ${channel}, and any other mode would disable its PWM until ` +
    "the next boot. To free it, remove dtoverlay=pwm or pwm-2chan, or give the overlay another pin, in " +
    "/boot/firmware/config.txt and restart"
  );
}

function byMethod(one: Output, other: Output): number {
  return one.method === other.method ? 0 : one.method === "hardware" ? -1 : 1;
}

function byHeader(gpio: number, header: Header): readonly Output[] {
  const range = { minFrequencyHz: 0, maxFrequencyHz: Number.POSITIVE_INFINITY };
  const channel = header.pwm.find((pin) => pin.gpio === gpio)?.channel;
  const software: Output = { method: "software", channel: `software-${gpio}`, ...range };
  return channel === undefined ? [software] : [{ method: "hardware", channel, ...range }, software];
}

function impossible(gpio: number, { method }: PwmMode, header: Header): MeshError {
  if (method !== "hardware") {
    const how = method === "auto" ? "PWM" : "software PWM";
    return refusal("INVALID_ARGUMENT", "mode.method", `GPIO${gpio} has no ${how} on this node`);
  }
  if (header.pwm.some((pin) => pin.gpio === gpio)) {
    const how = "add dtoverlay=pwm-2chan with this pin to /boot/firmware/config.txt and restart";
    const message = `PWM is turned off for GPIO${gpio}: ${how}. For GPIO18 and GPIO19, you can also ${interfaceSwitch("pwm")}`;
    return refusal("FAILED_PRECONDITION", "mode.method", message);
  }
  const pins = [...new Set(header.pwm.map((pin) => `GPIO${pin.gpio}`))];
  const who = pins.length === 0 ? "no pin on this board does" : `use ${pins.join(", ")}`;
  return refusal("INVALID_ARGUMENT", "mode.method", `GPIO${gpio} has no hardware PWM; ${who}`);
}

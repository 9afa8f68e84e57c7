import { CommandError, inRange } from "../command-error.ts";
import { thirdParameter } from "../frames.ts";
import { HARDWARE_PWM_RANGE, nearestFrequency, type PinState } from "../pin-state.ts";
import { type Handlers, pinOf, userPinOf } from "./context.ts";

/** pigpio's limits. */
const RANGES = [25, 40_000] as const;
const PULSE_WIDTHS_US = [500, 2_500] as const;
/** pigpiod's default sample rate, from which it derives the real range. */
const STEPS_PER_SECOND = 200_000;

/** PWM and servos. */
export const pwmCommands: Handlers = {
  PWM(request, session, context) {
    const pin = userPinOf(request, context);
    const duty = inRange(request.p2, [0, pin.state.range], "BAD_DUTYCYCLE", "duty cycle");
    return pin.drive(session, (state) => ({ ...state, signal: { kind: "pwm", duty }, level: "low" }));
  },

  GDC(request, _session, context) {
    const { gpio, state } = userPinOf(request, context);
    if ("duty" in state.signal) return state.signal.duty;
    throw new CommandError("NOT_PWM_GPIO", `GPIO${gpio} is not in use for PWM`);
  },

  async PRS(request, session, context) {
    const pin = userPinOf(request, context);
    const range = inRange(request.p2, RANGES, "BAD_DUTYRANGE", "range");
    await pin.configure(session, (state) => withRange(state, range));
    return realRange(pin.state);
  },

  PRG(request, _session, context) {
    const { signal, range } = userPinOf(request, context).state;
    return signal.kind === "hardware-pwm" ? HARDWARE_PWM_RANGE : range;
  },

  PRRG(request, _session, context) {
    const { state } = userPinOf(request, context);
    return state.signal.kind === "hardware-pwm" ? HARDWARE_PWM_RANGE : realRange(state);
  },

  async PFS(request, session, context) {
    const pin = userPinOf(request, context);
    const frequencyHz = nearestFrequency(pin.features, request.p2);
    await pin.configure(session, (state) => ({ ...state, frequencyHz }));
    if (frequencyHz < request.p2)
      context.warn(`GPIO${pin.gpio} runs at ${frequencyHz} Hz instead of ${request.p2} Hz`);
    return frequencyHz;
  },

  PFG(request, _session, context) {
    const { signal, frequencyHz } = userPinOf(request, context).state;
    return signal.kind === "hardware-pwm" ? signal.frequencyHz : frequencyHz;
  },

  SERVO(request, session, context) {
    const pin = userPinOf(request, context);
    const pulseWidthUs =
      request.p2 === 0 ? 0 : inRange(request.p2, PULSE_WIDTHS_US, "BAD_PULSEWIDTH", "pulse width");
    return pin.drive(session, (state) => ({
      ...state,
      signal: { kind: "servo", pulseWidthUs },
      level: "low",
    }));
  },

  GPW(request, _session, context) {
    const { gpio, state } = userPinOf(request, context);
    if (state.signal.kind === "servo") return state.signal.pulseWidthUs;
    throw new CommandError("NOT_SERVO_GPIO", `GPIO${gpio} is not in use for a servo`);
  },

  HP(request, session, context) {
    const pin = pinOf(request, context);
    const channel = pin.features.pwm.find(({ method }) => method === "hardware");
    if (channel === undefined) {
      throw new CommandError("NOT_HPWM_GPIO", `GPIO${pin.gpio} has no hardware PWM, or it is not enabled`);
    }
    const duty = inRange(thirdParameter(request), [0, HARDWARE_PWM_RANGE], "BAD_HPWM_DUTY", "duty cycle");
    const frequencyHz = inRange(
      request.p2,
      [0, Math.floor(channel.maxFrequencyHz)],
      "BAD_HPWM_FREQ",
      "frequency",
    );
    return pin.drive(session, (state) =>
      frequencyHz === 0
        ? { ...state, signal: { kind: "output" }, level: "low" }
        : { ...state, signal: { kind: "hardware-pwm", frequencyHz, duty } },
    );
  },
};

/** Scales a running signal's duty cycle to the new range. */
function withRange(state: PinState, range: number): PinState {
  const { signal } = state;
  if (signal.kind !== "pwm") return { ...state, range };
  return { ...state, range, signal: { kind: "pwm", duty: Math.floor((signal.duty * range) / state.range) } };
}

function realRange({ frequencyHz }: PinState): number {
  return Math.min(Math.max(Math.round(STEPS_PER_SECOND / frequencyHz), RANGES[0]), RANGES[1]);
}

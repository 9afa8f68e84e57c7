import { command } from "@pi-controller/hardware/pigpio-wire";
import type { Level, Pull } from "@pi-controller/hardware/schemas";
import { errorMessage } from "@pi-controller/runtime";
import { CommandError, inRange } from "../command-error.ts";
import { type Request, thirdParameter } from "../frames.ts";
import type { RemotePin } from "../remote/remote-pin.ts";
import type { Session } from "../session.ts";
import {
  type Context,
  forAll,
  type Handler,
  type Handlers,
  pinOf,
  pinsIn,
  somePermitted,
  userPinOf,
} from "./context.ts";

/** Source: pigpio.h, "mode" and "pud". */
const MODE = { input: 0, output: 1, alt5: 2, alt0: 4 };
const PULLS: readonly Pull[] = ["none", "down", "up"];
/** pigpio's limit. */
const MAX_PULSE_US = 100;
/** The commands that programs send between making a pin an output and giving it a level. */
const SET_UP: readonly number[] = [command.MODES, command.MODEG, command.PUD, command.FG];

/** Modes, pulls, reads and writes. */
export const levelCommands: Handlers = {
  async MODES(request, session, context) {
    const pin = pinOf(request, context);
    const { kind } = pin.state.signal;
    if (request.p2 === MODE.input) {
      await pin.makeInput(session);
    } else if (request.p2 !== MODE.output) {
      throw new CommandError(
        "BAD_MODE",
        "The mode must be input or output; alternative functions are not supported",
      );
    } else if (kind === "input") {
      await pin.prepareOutput(session);
    } else if (kind === "hardware-pwm") {
      await pin.drive(session, (state) => ({ ...state, signal: { kind: "output" } }));
    } else {
      await pin.declareOutput(session);
    }
  },

  MODEG(request, _session, context) {
    const { gpio, state } = pinOf(request, context);
    if (state.signal.kind === "hardware-pwm") return gpio === 18 || gpio === 19 ? MODE.alt5 : MODE.alt0;
    return state.signal.kind === "input" ? MODE.input : MODE.output;
  },

  PUD(request, session, context) {
    const pin = pinOf(request, context);
    const pull = PULLS[request.p2];
    if (pull === undefined)
      throw new CommandError("BAD_PUD", `The pull must be 0, 1 or 2, not ${request.p2}`);
    return pin.configure(session, (state) => ({ ...state, pull }));
  },

  READ: async (request, session, context) =>
    (await pinOf(request, context).read(session)) === "high" ? 1 : 0,

  WRITE(request, session, context) {
    const pin = pinOf(request, context);
    const level = levelOf(request.p2);
    return pin.drive(session, (state) => ({ ...state, signal: { kind: "output" }, level }));
  },

  /** The pulse lasts a round trip to the node. That suits ultrasonic sensors, which only need a minimum length. */
  async TRIG(request, session, context) {
    const pin = userPinOf(request, context);
    const level = levelOf(thirdParameter(request));
    inRange(request.p2, [1, MAX_PULSE_US], "BAD_PULSELEN", "pulse length");
    await latch(pin, level, session);
    await latch(pin, level === "high" ? "low" : "high", session);
  },

  BR1: async (_request, session, context) =>
    (await context.handshakes.onBankRead(session)) ? context.notifier.levels : readBank(session, context),
  BS1: writeBank("high"),
  BC1: writeBank("low"),
  BR2: () => 0,
  BS2: writeSecondBank,
  BC2: writeSecondBank,
};

/** Starts the outputs that a session has prepared, unless the request goes on setting them up. Never rejects. */
export async function startPreparedOutputs(
  request: Request,
  session: Session,
  { pins }: Context,
): Promise<void> {
  if (SET_UP.includes(request.command)) return;
  const prepared = [...pins.values()].filter((pin) => pin.isPreparedBy(session));
  if (!prepared.some(({ gpio }) => setsLevel(request, gpio)))
    await forAll(prepared, (pin) => pin.startOutput());
}

function setsLevel({ command: which, p1 }: Request, gpio: number): boolean {
  if (which === command.BS1 || which === command.BC1) return (p1 & (1 << gpio)) !== 0;
  return which === command.WRITE && p1 === gpio;
}

function levelOf(value: number): Level {
  return inRange(value, [0, 1], "BAD_LEVEL", "level") === 1 ? "high" : "low";
}

/** As on a Pi, this changes no mode: an input takes the level when it becomes an output, and a signal goes on. */
async function latch(pin: RemotePin, level: Level, session: Session): Promise<void> {
  const { kind } = pin.state.signal;
  if (kind === "output") await pin.drive(session, (state) => ({ ...state, level }));
  else if (kind === "input") await pin.configure(session, (state) => ({ ...state, level }));
}

/** The protocol has no way to fail here, so a pin that cannot be read is low. */
async function readBank(session: Session, { pins, warn }: Context): Promise<number> {
  let levels = 0;
  await forAll([...pins.values()], async (pin) => {
    try {
      if ((await pin.read(session)) === "high") levels |= 1 << pin.gpio;
    } catch (error) {
      warn(`BR1: GPIO${pin.gpio} reads as low: ${errorMessage(error)}`);
    }
  });
  return levels;
}

function writeBank(level: Level): Handler {
  return async ({ p1 }, session, context) => {
    const { pins, mask } = pinsIn(p1, context);
    await forAll(pins, (pin) => latch(pin, level, session));
    if (mask !== p1) throw somePermitted();
  };
}

function writeSecondBank({ p1 }: { readonly p1: number }): void {
  if (p1 !== 0) throw somePermitted();
}

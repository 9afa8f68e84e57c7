import type { command } from "@pi-controller/hardware/pigpio-wire";
import type { Clock } from "@pi-controller/runtime";
import { CommandError, inRange } from "../command-error.ts";
import type { Request, Result } from "../frames.ts";
import type { Handshakes } from "../handshakes.ts";
import type { Notifier } from "../notifier.ts";
import { type BridgeOptions, LAST_USER_GPIO } from "../options.ts";
import type { Devices } from "../remote/devices.ts";
import type { EdgeStream } from "../remote/edge-stream.ts";
import type { RemoteNode } from "../remote/remote-node.ts";
import type { RemotePin } from "../remote/remote-pin.ts";
import type { Session } from "../session.ts";
import type { Ticks } from "../ticks.ts";

export interface SpiSettings {
  readonly mode: 0 | 1 | 2 | 3;
  readonly speedHz: number;
  readonly bitsPerWord: 8 | 16;
}

/** The context in which commands run. */
export interface Context {
  readonly options: BridgeOptions;
  readonly node: RemoteNode;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
  readonly sessions: ReadonlySet<Session>;
  readonly handshakes: Handshakes;
  /** The pins that programs may use. */
  readonly pins: ReadonlyMap<number, RemotePin>;
  readonly i2c: Devices<null>;
  readonly spi: Devices<SpiSettings>;
  readonly notifier: Notifier;
  readonly edges: EdgeStream;
  readonly ticks: Ticks;
}

/** @returns the result; nothing for 0 @throws CommandError or MeshError */
export type Handler = (
  request: Request,
  session: Session,
  context: Context,
) => Result | void | Promise<Result | void>;

export type Handlers = Partial<Record<keyof typeof command, Handler>>;

const LAST_GPIO = 53;

/** The pin of a command that takes any GPIO. @throws CommandError BAD_GPIO, NOT_PERMITTED */
export function pinOf({ p1: gpio }: Request, { pins }: Context): RemotePin {
  const pin = pins.get(inRange(gpio, [0, LAST_GPIO], "BAD_GPIO", "GPIO"));
  if (pin === undefined) throw new CommandError("NOT_PERMITTED", `GPIO${gpio} is not in --pins`);
  return pin;
}

/** The pin of a command that takes only the first bank. @throws CommandError BAD_USER_GPIO, NOT_PERMITTED */
export function userPinOf(request: Request, context: Context): RemotePin {
  inRange(request.p1, [0, LAST_USER_GPIO], "BAD_USER_GPIO", "GPIO");
  return pinOf(request, context);
}

/** The permitted pins among these bits, and the same as bits. */
export function pinsIn(
  mask: number,
  { pins }: Context,
): { readonly pins: readonly RemotePin[]; readonly mask: number } {
  const found = [...pins.values()].filter(({ gpio }) => (mask & (1 << gpio)) !== 0);
  return { pins: found, mask: bitsOf(found.map(({ gpio }) => gpio)) };
}

export function bitsOf(gpios: readonly number[]): number {
  return gpios.reduce((bits, gpio) => bits | (1 << gpio), 0) >>> 0;
}

/** The error of a command that has left out some of its pins. */
export function somePermitted(): CommandError {
  return new CommandError("SOME_PERMITTED", "Pins that are not in --pins were skipped");
}

/** Like `Promise.all`, but waits for every pin, so that none is still being changed when the command has ended. */
export async function forAll(
  pins: readonly RemotePin[],
  action: (pin: RemotePin) => Promise<unknown>,
): Promise<void> {
  const actions = pins.map(action);
  await Promise.allSettled(actions);
  await Promise.all(actions);
}

/** Brings the known level of every pin up to date, and changes nothing. Never rejects. */
export async function refreshLevels({ node, notifier, pins }: Context): Promise<void> {
  const free = [...pins.values()].filter(({ isInUse }) => !isInUse).map(({ gpio }) => gpio);
  // After a failure, the last known levels stand. Reserving a pin instead would set its pull, which could switch a relay.
  const peeked = free.length === 0 ? [] : await node.peek(free).catch(() => []);
  for (const { gpio, level } of peeked)
    if (gpio !== null && level !== undefined && pins.get(gpio)?.isInUse === false)
      notifier.observed(gpio, level);
  await forAll([...pins.values()], (pin) => pin.refresh());
}

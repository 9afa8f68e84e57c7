// The words for a device's states and commands. Rules, pictl and the web UI all take them from here.
import type { Channel, DeviceInfo, DeviceKind } from "./device.ts";

type StateWords = readonly [off: string, on: string];

const WORDS_BY_CHANNEL: Readonly<Record<string, StateWords>> = {
  closed: ["open", "closed"],
  pressed: ["released", "pressed"],
};

/** A channel's words for zero and for any other value, such as `open` and `closed`. */
export function stateWordsOf({ name }: Pick<Channel, "name">): StateWords {
  return (Object.hasOwn(WORDS_BY_CHANNEL, name) ? WORDS_BY_CHANNEL[name] : undefined) ?? ["off", "on"];
}

/** Whether `on`, `off` or one of a channel's own words stands for a value other than zero. Undefined for any other word. */
export function meansOn(word: string, channel: Channel | undefined): boolean | undefined {
  const [off, on] = channel === undefined ? [] : stateWordsOf(channel);
  if (word === "on" || word === on) return true;
  return word === "off" || word === off ? false : undefined;
}

/** Every word that is a command for some kind of device. In a rule's value, any other word names a number device. */
export const commandWords = ["on", "off", "toggle", "auto", "manual", "open", "close", "stop"] as const;
export type CommandWord = (typeof commandWords)[number];

/** What a device can be told. All of them also take a number in the range of their first channel. */
export interface AcceptedCommands {
  readonly words: readonly CommandWord[];
  /** The words that a standing rule can keep it at. */
  readonly keptWords: readonly CommandWord[];
  /** Whether a command may have `forSeconds`. */
  readonly canBeTimed: boolean;
}

const OUTPUT: AcceptedCommands = {
  words: ["on", "off", "toggle"],
  keptWords: ["on", "off"],
  canBeTimed: true,
};

const COMMANDS_BY_KIND: Partial<Record<DeviceKind, AcceptedCommands>> = {
  switch: OUTPUT,
  dimmer: OUTPUT,
  servo: OUTPUT,
  number: { words: [], keptWords: [], canBeTimed: false },
  thermostat: { words: ["on", "off", "toggle", "manual", "auto"], keptWords: ["off"], canBeTimed: true },
};

/** Undefined for a device that cannot be operated. */
export function commandsOf({ kind }: Pick<DeviceInfo, "kind">): AcceptedCommands | undefined {
  return COMMANDS_BY_KIND[kind];
}

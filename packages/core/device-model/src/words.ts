// The words for a device's states and commands. Rules, pictl and the web UI all take them from here.
import type { DeviceClass } from "./classes.ts";
import type { Onset } from "./demand.ts";
import type { Channel, DeviceInfo, DeviceKind, DeviceState } from "./device.ts";
import type { DeviceBlock, DeviceTrip, Protection } from "./protection.ts";

type StateWords = readonly [off: string, on: string];

const WORDS_BY_CHANNEL: Readonly<Record<string, StateWords>> = {
  closed: ["open", "closed"],
  pressed: ["released", "pressed"],
};

/** The contacts that detect something. All others are open or closed. */
const DETECTOR_WORDS: ReadonlyMap<string | undefined, StateWords> = new Map<DeviceClass, StateWords>([
  ["motion", ["clear", "detected"]],
  ["occupancy", ["clear", "occupied"]],
  ["leak", ["dry", "wet"]],
  ["smoke", ["clear", "detected"]],
  ["gas", ["clear", "detected"]],
  ["rain", ["dry", "wet"]],
  ["level", ["low", "high"]],
  ["flow", ["still", "flowing"]],
  ["problem", ["normal", "faulty"]],
]);

/** The words that a device's class gives its binary channels, if it has its own. */
export function wordsOfClass(device: Pick<DeviceInfo, "class" | "kind">): StateWords | undefined {
  if (device.kind === "sensor" && device.class !== undefined)
    return DETECTOR_WORDS.get(device.class) ?? stateWordsOf({ name: "closed" });
  return device.kind === "contact" ? DETECTOR_WORDS.get(device.class) : undefined;
}

/**
 * The value of a contact or binary sensor that deserves attention: 0 for an open door, 1 for motion or a wet floor. Undefined for other kinds,
 * and without a class.
 */
export function attentionValueOf(device: Pick<DeviceInfo, "class" | "kind">): 0 | 1 | undefined {
  if ((device.kind !== "contact" && device.kind !== "sensor") || device.class === undefined) return undefined;
  return DETECTOR_WORDS.has(device.class) ? 1 : 0;
}

/** Whether a device detects a leak, smoke or gas. Missing its alarm is worse than acting on one twice. */
export function detectsDanger(device: Pick<DeviceInfo, "class">): boolean {
  return device.class === "leak" || device.class === "smoke" || device.class === "gas";
}

/** A channel's words for zero and for any other value, such as `open` and `closed`. */
export function stateWordsOf({ name, words = [] }: Pick<Channel, "name" | "words">): StateWords {
  const [off, on] = words;
  if (off !== undefined && on !== undefined) return [off, on];
  return (Object.hasOwn(WORDS_BY_CHANNEL, name) ? WORDS_BY_CHANNEL[name] : undefined) ?? ["off", "on"];
}

/**
 * Whether `on`, `off` or one of a channel's own words stands for a value other than zero. Undefined for any other word.
 * A contact understands the words of every class, so that its rules keep working when its class changes.
 */
export function meansOn(word: string, channel: Channel | undefined): boolean | undefined {
  const pairs: StateWords[] = [["off", "on"]];
  if (channel !== undefined) pairs.push(stateWordsOf(channel));
  if (channel?.name === "closed") pairs.push(stateWordsOf({ name: "closed" }), ...DETECTOR_WORDS.values());
  if (channel?.words?.[1] === "online") pairs.push(["down", "up"]);
  const pair = pairs.find((each) => each.includes(word));
  return pair && pair[1] === word;
}

/** The name that its owner gave a channel, or else its own with spaces, such as `soil moisture`. */
export function channelLabel({ displayName, name }: Pick<Channel, "displayName" | "name">): string {
  return displayName ?? name.replaceAll("_", " ").replace(/\bcpu\b/, "CPU");
}

/** The channels that are not hidden. */
export function shownChannels({ channels }: { readonly channels: readonly Channel[] }): Channel[] {
  return channels.filter(({ hidden }) => hidden !== true);
}

/** Makes a tile say when its device was last used or triggered. No channel can have this name. */
export const LAST_EVENT = "last-event";

/** Whether a device has moments at which it is pressed, opened, switched on or moved, and not only readings. */
export function hasEvents({
  channels,
  isNode,
  kind,
}: Pick<DeviceInfo, "isNode" | "kind"> & { readonly channels: readonly Channel[] }): boolean {
  if (kind === "thermostat" || isNode === true) return false;
  return ["dimmer", "servo", "cover"].includes(kind) || channels.some(({ type }) => type === "binary");
}

/** Every word that is a command for some kind of device. In a rule's value, any other word names a number device. */
export const commandWords = ["on", "off", "toggle", "auto", "manual", "open", "close", "stop"] as const;
export type CommandWord = (typeof commandWords)[number];

/** What a device can be told. All of them also take a number in the range of their first channel; a door only 0 or 100. */
export interface AcceptedCommands {
  readonly words: readonly CommandWord[];
  /** The words that a standing rule can keep it at. */
  readonly keptWords: readonly CommandWord[];
  /** Whether a command may have `forSeconds`. */
  readonly canBeTimed: boolean;
  /** Whether a command may have `overSeconds`. */
  readonly canFade?: true;
}

const OUTPUT: AcceptedCommands = {
  words: ["on", "off", "toggle"],
  keptWords: ["on", "off"],
  canBeTimed: true,
};

const COMMANDS_BY_KIND: Partial<Record<DeviceKind, AcceptedCommands>> = {
  switch: OUTPUT,
  dimmer: { ...OUTPUT, canFade: true },
  servo: { ...OUTPUT, canFade: true },
  sequence: { words: OUTPUT.words, keptWords: [], canBeTimed: false },
  number: { words: [], keptWords: [], canBeTimed: false },
  thermostat: { words: ["on", "off", "toggle", "manual", "auto"], keptWords: ["off"], canBeTimed: true },
  cover: { words: ["open", "close", "stop", "toggle"], keptWords: ["open", "close"], canBeTimed: false },
};

/** Undefined for a device that cannot be operated. */
export function commandsOf({
  cover,
  kind,
}: Pick<DeviceInfo, "cover" | "kind">): AcceptedCommands | undefined {
  const commands = COMMANDS_BY_KIND[kind];
  if (commands === undefined || cover?.canStop !== false) return commands;
  return { ...commands, words: commands.words.filter((word) => word !== "stop") };
}

/**
 * Whether a rule may move a cover. A shutter catches up on what it has missed, such as a storm that began while a link was down.
 * A door, which cannot be stopped, moves only for a change that has just happened.
 */
export function mayMove({ canStop }: NonNullable<DeviceInfo["cover"]>, onset: Onset): boolean {
  return onset === "live" || (onset === "late" && canStop);
}

/** The blocks that nobody has lifted. */
export function activeBlocks(protection: Protection | undefined): DeviceBlock[] {
  return protection?.blocks.filter(({ lifted }) => lifted === undefined) ?? [];
}

/**
 * Predicts that a block or a trip will refuse a command, so that nobody is asked to confirm it first.
 *
 * @returns the refusal, as in "pump is blocked by rule dry-run"; undefined if the device's node may accept the command
 */
export function expectedRefusal(
  { kind, name, state }: Pick<DeviceInfo, "kind" | "name"> & { readonly state: DeviceState },
  value: unknown,
): string | undefined {
  // A thermostat shows the protection of its output, and still takes commands.
  if (state.status !== "ok" || kind === "thermostat") return undefined;
  const trip = state.protection?.trip;
  const lockouts = [...activeBlocks(state.protection), ...(trip === undefined ? [] : [trip])];
  const allows = ({ position }: Pick<DeviceBlock, "position">): boolean =>
    commandsTowards(kind === "cover" ? position : 0).includes(value);
  const [first] = lockouts;
  if (first === undefined || lockouts.some(allows)) return undefined;
  return first === trip ? `${name} was ${first.text}. ${tripAdvice(trip)}` : `${name} is ${first.text}`;
}

/** Whether a tripped device still lacks some of its blocks, so that nobody should be told to reset it. */
export function awaitsBlocks({ awaits, thenAwaits }: DeviceTrip): boolean {
  return (awaits ?? thenAwaits) !== undefined;
}

/** What to do about a trip, as a sentence without its full stop. */
export function tripAdvice(trip: DeviceTrip): string {
  return awaitsBlocks(trip) ? "It waits until its blocks are back" : "Fix the cause, and then reset it";
}

/** The commands that lead to a position. Without a position, a cover has to stand still. */
function commandsTowards(position: number | undefined): readonly unknown[] {
  if (position === 0) return [0, false, "off", "close"];
  return position === 100 ? [100, true, "on", "open"] : [position ?? "stop"];
}

/** The display name of a device or a rule. Without one, `solar-pump` is shown as `Solar pump`. */
export function titleOf({
  name,
  renamedTo = name,
  displayName = renamedTo,
  isNode = false,
  nodeName = "",
}: {
  readonly name: string;
  readonly renamedTo?: string | undefined;
  readonly displayName?: string | undefined;
  readonly isNode?: boolean | undefined;
  readonly nodeName?: string | undefined;
}): string {
  // A template puts the node's name in front, as in `pi-b-lamp`, and that name stays in one piece.
  const kept = renamedTo.startsWith(`${nodeName}-`) ? nodeName : "";
  return displayName === renamedTo && !isNode
    ? capitalized(kept + renamedTo.slice(kept.length).replaceAll("-", " "))
    : displayName;
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

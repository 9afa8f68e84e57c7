// The effects of a settings change on a running device. docs/reference/devices.md lists them under "Editing".

import { isDeepStrictEqual } from "node:util";
import { devicesInFormula, formulasInText } from "@pi-controller/device-model";
import type { Requester } from "@pi-controller/procedures";
import { standardUnit } from "@pi-controller/schema";
import { type DeviceSettings, type DeviceUpdate, isOutput, seeing } from "../contract/index.ts";
import { afterRestartOf, failsSafe, unattendedMsOf } from "../kinds/unattended.ts";
import type { DevicesPorts } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";
import { partsOf, termsOf } from "./plan.ts";

export interface Edit {
  readonly changesOnlyLabels: boolean;
  /** Its reservation stays as it is. */
  readonly isSameWiring: boolean;
  readonly keepsOutput: boolean;
  /** Its next values cannot be compared with its last, so a difference is neither a change nor consumption. */
  readonly changesMeaning: boolean;
  /** A counter begins again at its start count. */
  readonly dropsSavedState: boolean;
}

/** Whether an update sets a counter even if its start count stays the same. One that repeats all settings must not. */
export function setsCount(update: DeviceUpdate): boolean {
  return update.startCount !== undefined && !repeatsAll(update);
}

/** The devices that a formula or an output's text reads with the rights of its author. */
export function authorsInputsOf({ formula, text }: DeviceSettings): string[] {
  return [formula, ...formulasInText(text)].flatMap((each) => devicesInFormula(each));
}

type Authorship = Pick<DeviceRecord, "author" | "authoredAtMs">;

export function savedBy(requester: Requester | undefined, nowMs: number): Authorship {
  return { author: requester?.userId ?? undefined, authoredAtMs: nowMs };
}

/** Only a device with a formula or a text has an author. */
export function authorship(
  { formula, text }: DeviceSettings,
  { author, authoredAtMs }: Authorship,
): Authorship {
  if ((formula ?? text) === undefined || author === undefined) return {};
  return { author, ...(authoredAtMs !== undefined && { authoredAtMs }) };
}

/** Whether a formula or text has to be saved again, because its author may no longer see one of its inputs, or may be a thief. */
export function needsNewAuthor(
  { userMay }: Pick<DevicesPorts, "userMay">,
  { author, authoredAtMs = 0, settings }: DeviceRecord,
): boolean {
  if (author === undefined || userMay === undefined) return false;
  return authorsInputsOf(settings).some((input) => !userMay(author, seeing(input), authoredAtMs));
}

function repeatsAll({ kind, replace }: DeviceUpdate): boolean {
  return kind !== undefined || replace === true;
}

/**
 * Keeps the spelling of units that an update only repeats. A device may be stored with `l` where the page and pictl send `L`,
 * and a new spelling would start the device's history, and its statistics in Home Assistant, afresh.
 */
export function withStoredUnits(
  before: DeviceSettings,
  after: DeviceSettings,
  update: DeviceUpdate,
): DeviceSettings {
  if (!repeatsAll(update)) return after;
  const keep = <Part extends Pick<DeviceSettings, "unit">>(part: Part, unit: string | undefined): Part =>
    unit !== undefined && standardUnit(unit) === part.unit ? { ...part, unit } : part;
  if (after.calibration === undefined) return keep(after, before.unit);
  const channels = Object.entries(after.calibration).map(
    ([name, each]) => [name, keep(each, before.calibration?.[name]?.unit)] as const,
  );
  return { ...after, calibration: Object.fromEntries(channels) };
}

export function editOf(before: DeviceRecord, after: DeviceRecord, update: DeviceUpdate): Edit {
  const isSame = (part: (record: DeviceRecord) => unknown) => isDeepStrictEqual(part(before), part(after));
  const isSameKind = isSame(({ settings }) => settings.kind);
  // Another command may switch something else, but that is no reason to cut the power of an ordinary output.
  const mustFailSafe = [before, after].some(
    ({ settings }) => isOutput(settings.kind) && failsSafe(settings, { isRegulated: false }),
  );
  const isSameRelay = isSame(relayOf) && (!mustFailSafe || isSame(({ settings }) => settings.command));
  const isSameWiring = isSameKind && isSame((record) => partsOf(record).map(termsOf)) && isSameRelay;
  // A class can change how an input is read, how long an output may be unattended, and whether it comes back.
  const isSameBehaviour =
    isSameWiring &&
    isSame(({ channels }) => channels) &&
    isSame(({ settings }) => afterRestartOf(settings)) &&
    isSame((record) => unattendedMsOf(record, { isRegulated: false }));
  return {
    changesOnlyLabels: isSame(withoutLabels) && isSameBehaviour && !setsCount(update),
    isSameWiring,
    keepsOutput: isSameWiring && isSame(({ settings }) => settings.interlock),
    changesMeaning: !isSame(meaningOf) || setsCount(update),
    dropsSavedState:
      !isSameKind || !isSame(({ settings }) => [settings.source, settings.mqtt]) || setsCount(update),
  };
}

/** Equal for records that can share a connection to the broker. An input's class chooses its field and polarity, and a cover's how it moves. */
export function addressOf({ settings }: DeviceRecord): unknown {
  return (
    settings.mqtt && [
      settings.mqtt,
      isOutput(settings.kind) ? undefined : settings.class,
      settings.invertPosition,
    ]
  );
}

/** Like `addressOf`, but equal for two addresses of a switch or dimmer that lead to the same relay. */
function relayOf(record: DeviceRecord): unknown {
  const { command, kind, mqtt } = record.settings;
  if (command !== undefined && isOutput(kind)) return "script";
  if (mqtt === undefined || !isOutput(kind)) return addressOf(record);
  const { baseTopic, commandTopic, esphome, part, payloadOff, shelly, tasmota, zigbee2mqtt } = mqtt;
  return [baseTopic, commandTopic, esphome, part, payloadOff, shelly, tasmota, zigbee2mqtt];
}

function meaningOf(record: DeviceRecord): unknown[] {
  const { channels, settings } = record;
  // The step that a new calibration causes in a total is no consumption.
  const quantities = channels.map(({ name, type, unit }) => [
    name,
    type,
    standardUnit(unit),
    type === "total" && settings.calibration?.[name],
  ]);
  const wiring = partsOf(record).map((part) => {
    const mode = termsOf(part)?.mode;
    return [part.resource, mode?.kind === "input" && mode.activeLow];
  });
  return [
    quantities,
    wiring,
    settings.source,
    settings.formula,
    settings.command,
    settings.paths,
    addressOf(record),
    settings.startCount,
    settings.unitsPerPulse,
  ];
}

export function withoutLabels({ settings }: DeviceRecord): object {
  const { channels: _channels, class: _class, confirm: _confirm, ...rest } = settings;
  const { displayName: _displayName, icon: _icon, room: _room, show: _show, ...others } = rest;
  return others;
}

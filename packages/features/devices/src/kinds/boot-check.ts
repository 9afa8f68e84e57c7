// Refuses a heater, pump, valve or cover that would be on while its Pi boots or is shut down.
import { type DeviceNames } from "@pi-controller/device-model";
import { headerOf } from "@pi-controller/hardware";
import type { Board, NodeId } from "@pi-controller/schema";
import type { DeviceCatalog } from "../catalog.ts";
import { type DeviceSettings, pinSettings, sidesOf } from "../contract/index.ts";
import type { DevicesContext } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";
import { bootRefusalOf, type HeaderPulls, needsOffPull } from "./boot.ts";
import { invalid } from "./kind.ts";

interface Components extends Pick<DevicesContext, "boardOf"> {
  readonly catalog: Pick<DeviceCatalog, "entries">;
}

type Device = Pick<DeviceRecord, "formerName" | "name" | "settings">;

interface Surroundings {
  readonly names?: Pick<DeviceNames, "nameOf">;
  /** The mesh's devices before the change, with those that stand for thermostat rules. Of namesakes, the last counts. */
  readonly devices: readonly Device[];
  /** The device's settings so far. */
  readonly former: DeviceSettings | undefined;
}

/** Building a header takes longer than the rest of a device's view. */
const headers = new WeakMap<Board, HeaderPulls>();

/** Empty if the board is unknown. */
export function pullsOf(board: Board | undefined): HeaderPulls {
  if (board === undefined) return [];
  const pins = headers.get(board) ?? headerOf(board).places;
  headers.set(board, pins);
  return pins;
}

/** Another node cannot be asked which pins are free, so those of its buses and programs may be suggested too. */
export function publishedPullsOf({ boardOf, catalog }: Components, node: NodeId): HeaderPulls {
  const taken = catalog
    .entries()
    .filter((each) => each.node === node && each.record.settings.expander === undefined)
    .flatMap(({ record }) => pinSettings.flatMap((field) => record.settings[field] ?? []));
  return pullsOf(boardOf(node)).map((pin) =>
    taken.includes(pin.gpio ?? -1) ? { ...pin, reservedFor: "a device" } : pin,
  );
}

/** Why a new or edited device would put a hazard on a pin that starts on. Whatever a thermostat heats with counts as a heater. */
export function pullRefusalOf(
  { name, settings }: Device,
  header: HeaderPulls,
  { devices, former, names }: Surroundings,
): { readonly field: string; readonly message: string } | undefined {
  const isHeated = (output?: string): boolean =>
    output !== undefined && devices.some((each) => heaterOf(each.settings) === output);
  if (settings.kind !== "thermostat")
    return isHeated(name)
      ? bootRefusalOf(asHeater(settings), header, former && asHeater(former))
      : bootRefusalOf(settings, header, former);
  const output = devices.findLast((each) => each.name === heaterOf(settings));
  if (output === undefined || isHeated(output.name) || isHeated(output.formerName)) return undefined;
  const message = heatingRefusalOf({ ...output, name: names?.nameOf(output.name) ?? output.name }, header);
  const field = settings.heat === undefined ? "output" : "heat";
  return message === undefined ? undefined : { field, message };
}

/** Why no thermostat may begin to heat with this output. */
export function heatingRefusalOf({ name, settings }: Device, header: HeaderPulls): string | undefined {
  const refusal = bootRefusalOf(asHeater(settings), header, settings);
  return refusal && `${name} needs another pin first. ${refusal.message}`;
}

/** @throws MeshError INVALID_ARGUMENT, which names the free pins that work */
export function checkOffPull(device: Device, header: HeaderPulls, surroundings: Surroundings): void {
  const refusal = pullRefusalOf(device, header, surroundings);
  if (refusal !== undefined) throw invalid(refusal.field, refusal.message);
}

function heaterOf(thermostat: DeviceSettings): string | undefined {
  return sidesOf(thermostat).find(({ mode }) => mode === "heat")?.output;
}

function asHeater(settings: DeviceSettings): DeviceSettings {
  return needsOffPull(settings) ? settings : { ...settings, class: "heater" };
}

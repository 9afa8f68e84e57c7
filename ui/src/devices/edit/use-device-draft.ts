import type { DeviceKind } from "@pi-controller/device-model";
import type { NodeId } from "@pi-controller/schema";
import type { Chip } from "@pi-controller/sensors/contract";
import { useState } from "preact/hooks";
import { useIdentity } from "../../context.ts";
import { derivedName } from "../../forms/derived-name.ts";
import type { ListedDevice } from "../live/device-store.ts";
import { useDeviceStore } from "../live/use-devices.ts";
import { isWired } from "../wiring/connection.ts";
import { type Hardware, useHardware } from "../wiring/use-hardware.ts";
import { type TypedPoint, typedScheduleOf, type Values, valuesOf } from "./draft.ts";
import { type PinChoice, pinChoiceOf } from "./pin-choice.ts";

/** The state of the dialog, with suggestions filled in where the user has not chosen. */
export interface DeviceDraft {
  readonly kind: DeviceKind;
  readonly name: string;
  readonly node: string;
  readonly values: Values;
  readonly schedule: readonly TypedPoint[];
  readonly chip: Chip | undefined;
  readonly hardware: Hardware;
  /** Whether it has wires at all. */
  readonly hasWiring: boolean;
  /** Whether it needs a pin of the header. */
  readonly needsPin: boolean;
  /** Null if the node's header is not known. */
  readonly pinChoice: PinChoice | null;
  /** The mesh's other devices. */
  readonly others: readonly ListedDevice[];
  readonly setKind: (kind: DeviceKind) => void;
  readonly setName: (name: string) => void;
  readonly setNode: (node: string) => void;
  readonly setSchedule: (schedule: readonly TypedPoint[]) => void;
  readonly change: (changed: Values) => void;
}

export function useDeviceDraft(device: ListedDevice | undefined, firstNode: NodeId | undefined): DeviceDraft {
  const ownNode = useIdentity().status.value?.node ?? "";
  const [kind, setKind] = useState(device?.kind ?? "switch");
  const [chosenNode, setNode] = useState<string>(device?.node ?? firstNode ?? ownNode);
  const [typedName, setName] = useState(device?.name);
  const [typed, setTyped] = useState<Values>(() =>
    device === undefined ? {} : { gpio: "", ...valuesOf(device.settings) },
  );
  const [schedule, setSchedule] = useState(() =>
    device === undefined ? [] : typedScheduleOf(device.settings),
  );
  const devices = useDeviceStore().devices.value ?? [];
  const others = devices.filter(({ name }) => name !== device?.name);
  // A thermostat runs on the node of its output.
  const node = others.find(({ name }) => name === typed.output)?.node ?? chosenNode;
  const hardware = useHardware(node, kind);
  const { pins, chips } = hardware;
  const chip =
    kind === "sensor" ? chips.find(({ id }) => typed.chip === undefined || id === typed.chip) : undefined;
  const hasWiring = isWired({ kind, virtual: typed.virtual === "true" });
  const needsPin =
    kind === "sensor" ? (chip?.fields.includes("gpio") ?? false) : hasWiring && !typed.expander;
  const situation = {
    kind,
    chip,
    chosen: typed.gpio,
    own: device?.node === node && device.settings.expander === undefined ? device.settings.gpio : undefined,
    oneWire: oneWirePins(others, node, typed),
  };
  const pinChoice = needsPin && pins !== null && pins.header.length > 0 ? pinChoiceOf(pins, situation) : null;
  return {
    kind,
    name:
      typedName ??
      derivedName(
        kind,
        typed,
        others.map(({ name }) => name),
      ),
    node,
    values: { ...typed, ...(chip && { chip: chip.id }), ...(pinChoice && { gpio: pinChoice.value }) },
    schedule,
    chip,
    hardware,
    hasWiring,
    needsPin,
    pinChoice,
    others,
    setKind(next) {
      setKind(next);
      // Options such as the polarity mean something else for another kind.
      setTyped(({ displayName, room }) => ({ displayName, room }));
    },
    setName,
    setNode,
    setSchedule,
    change: (changed) => setTyped((before) => ({ ...before, ...changed })),
  };
}

/** The pins of a node's 1-Wire sensors, and that of a sensor which a scan has just found. */
function oneWirePins(
  devices: readonly ListedDevice[],
  node: string,
  { serial, gpio }: Values,
): readonly number[] {
  const used = devices.flatMap(({ node: its, settings }) =>
    its === node && settings.serial !== undefined ? (settings.gpio ?? []) : [],
  );
  return serial && gpio ? [...used, Number(gpio)] : used;
}

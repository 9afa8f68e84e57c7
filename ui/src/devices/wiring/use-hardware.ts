import type { DeviceKind } from "@pi-controller/device-model";
import { type NodeGpio, showPins } from "@pi-controller/pins/contract";
import { type Chip, listChips } from "@pi-controller/sensors/contract";
import { useMay, usePinRights } from "../../context.ts";
import { useLoaded } from "../../session/session-context.ts";

export interface Hardware {
  /** Null while they load, or if the user may not see them. */
  readonly pins: NodeGpio | null;
  /** Empty unless the device is a sensor. */
  readonly chips: readonly Chip[];
  readonly problem: string | undefined;
}

/** The data needed to choose and draw the wiring of a device on a node. */
export function useHardware(node: string, kind: DeviceKind): Hardware {
  const needsPins = usePinRights()("get") && node !== "";
  const needsChips = useMay()("list", "sensors") && kind === "sensor";
  const pins = useLoaded(
    async (client, call) => (needsPins ? client.call(showPins, { id: node }, call) : null),
    [node],
  );
  const chips = useLoaded(
    async (client, call) => (needsChips ? (await client.call(listChips, {}, call)).items : []),
    [needsChips],
  );
  return {
    // Until the next node has answered, the value is still that of the previous one.
    pins: pins.value?.node === node ? pins.value : null,
    chips: chips.value ?? [],
    problem: (pins.error ?? chips.error)?.message,
  };
}

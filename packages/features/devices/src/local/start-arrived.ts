// Starts a device that is new on this node, or has come back to it, with what it has brought along.
import type { Arrival, DeviceRecord, RuntimeValues } from "../records.ts";
import { stateWithTotal } from "./carried-total.ts";
import type { EditorComponents } from "./editor-components.ts";
import type { RunningDevice } from "./running-device.ts";
import { hasRuntimeValues } from "./runtime-values.ts";

/** @param stoppedDevice called once the device's saved state is in place */
export async function startArrived(
  components: EditorComponents,
  record: DeviceRecord,
  { isSetByRule = false, total, values }: Partial<Arrival> & { readonly values: RuntimeValues | undefined },
  stoppedDevice: () => RunningDevice,
): Promise<void> {
  const { protections, saved } = components;
  const { id, name, settings } = record;
  const isSwitch = settings.virtual === true;
  const isKept = values !== undefined && !isSwitch && hasRuntimeValues(record);
  if (isKept) saved.set(id, { ...saved.get(id), runtime: values });
  if (total !== undefined) saved.set(id, { ...saved.get(id), ...stateWithTotal(components, record, total) });
  const device = stoppedDevice();
  await device.start(isSetByRule ? "forced-off" : "off");
  if (isKept || total !== undefined) await saved.saveNow();
  const isLockedOut = protections.find(name)?.lockout !== undefined;
  if (isSwitch && !isLockedOut && values?.value === 1 && values.until === undefined)
    await device.operate({ value: "on" }, { type: "restart" });
}

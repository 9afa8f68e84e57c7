import { regulatedBy } from "@pi-controller/device-model";
import type { ListedDevice } from "../live/device-store.ts";
import { useDeviceStore } from "../live/use-devices.ts";
import type { OptionContext } from "./options.ts";

/** @param device undefined for one that is being added */
export function useOptionContext(device: ListedDevice | undefined): OptionContext {
  const store = useDeviceStore();
  if (device === undefined) return { isRegulated: false, tripsByDefault: true };
  const hasThermostat = (store.devices.value ?? []).some((each) => regulatedBy(each).includes(device.name));
  const blockingRules = store.stateOf(device.name).protection?.rules ?? [];
  return {
    isRegulated: hasThermostat || blockingRules.length > 0,
    hasOffRule: device.hasOffRule === true,
    tripsByDefault: device.tripsByDefault === true,
  };
}

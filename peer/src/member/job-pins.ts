import type { JobPinsPorts } from "@pi-controller/jobs/runner";
import { heldDevice } from "@pi-controller/kubernetes";
import type { PinsFeature } from "@pi-controller/pins";
import { openDeviceSocket } from "@pi-controller/pod-socket";
import type { Member } from "./feature-context.ts";

/** Lets jobs use this node's pins through the same sockets as pods. */
export function jobPinsPorts({ component, gateway }: Member, pins: PinsFeature["local"]): JobPinsPorts {
  const components = { ...component("jobs"), gateway };
  return {
    owner: pins.owner,
    openSocket(path, { name, origin, records }) {
      const device = heldDevice({ ...components, ...pins, origin: () => origin }, name, () => records);
      return openDeviceSocket(components, path, device);
    },
  };
}

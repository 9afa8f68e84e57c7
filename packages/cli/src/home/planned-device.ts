import { planDevice } from "@pi-controller/devices/checks";
import type { NewDevice } from "@pi-controller/devices/contract";
import { resolveSensor } from "@pi-controller/sensors/checks";

export type PlannedDevice = Awaited<ReturnType<typeof planDevice>> & Pick<NewDevice, "name" | "node">;

const sensors = { describe: async (source: Parameters<typeof resolveSensor>[0]) => resolveSensor(source) };

/** The device that its node would make of these settings. @throws MeshError INVALID_ARGUMENT */
export async function plannedDevice({ name, node, ...settings }: NewDevice): Promise<PlannedDevice> {
  return { ...(await planDevice(settings, sensors)), name, node };
}

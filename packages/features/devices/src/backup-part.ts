import type { BackupPart } from "@pi-controller/feature/backup";
import * as z from "zod";
import { devicesCollection, valuesCollection } from "./records.ts";
import { type BackupComponents, type SavedDevice, savedDeviceSchema } from "./saved-device.ts";

/**
 * Saves the definitions of all devices, including those of nodes that are down, with the run-time values of virtual devices
 * and thermostats, and their protections. Other states and counts are not saved.
 */
export function devicesBackupPart(components: BackupComponents): BackupPart<SavedDevice[]> {
  const restoring = () => import("./restoring.ts");
  return {
    name: "devices",
    description: "Devices and their settings",
    schema: z.array(savedDeviceSchema),
    save: async () => (await restoring()).devicesToSave(components),
    async ofNode({ id }, earlier = []) {
      const current = (await restoring()).devicesToSave(components) ?? [];
      const gone = earlier.filter(({ name }) => !current.some((each) => each.name === name));
      return [...current.filter(({ node }) => node === id), ...gone];
    },
    restore: async (saved) => (await restoring()).keepAsLost(components, saved),
    replaceNode: async (lost) => (await restoring()).adoptLost(components, lost.id),
    forgetNode: async (lost) => (await restoring()).forgetLost(components, lost.id),
    compare: async (saved, request) => (await restoring()).compareDevices(components, saved, request),
    summarize(saved, name) {
      const device = saved.find((each) => each.name === name);
      return device && `${device.settings.kind} on ${device.nodeName}`;
    },
    fromNewerCopy(copy) {
      const { self: node } = components.network;
      const nodeName = components.membership.nameOf(node);
      const stored = copy.all(devicesCollection).filter(({ definedByRule }) => definedByRule === undefined);
      return stored.map(({ id, name, protection, settings, tripsByDefault }) => {
        const values = copy.all(valuesCollection).find((each) => each.id === id)?.values;
        return { name, node, nodeName, settings, protection, tripsByDefault, ...(values && { values }) };
      });
    },
  };
}

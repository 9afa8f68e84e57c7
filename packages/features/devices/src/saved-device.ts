import { deviceNameSchema } from "@pi-controller/device-model";
import type { PartRestoreRequest } from "@pi-controller/feature/backup";
import type { LazyService } from "@pi-controller/feature/lazy-service";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { DevicesApi } from "./api/devices-api.ts";
import type { DeviceCatalog } from "./catalog.ts";
import type { LocalDevices } from "./local/local-devices.ts";
import { sharedSettingsSchema } from "./migrations/shared-settings.ts";
import type { DevicesContext, DevicesPorts } from "./ports.ts";
import { arrivalSchema, originalSchema, runtimeValuesSchema } from "./records.ts";

export const savedDeviceSchema = z.object({
  /** Without an id, the device gets a new one. */
  id: arrivalSchema.shape.id.optional(),
  total: arrivalSchema.shape.total,
  isSetByRule: arrivalSchema.shape.isSetByRule,
  name: deviceNameSchema,
  node: nodeIdSchema,
  nodeName: z.string(),
  settings: sharedSettingsSchema,
  values: runtimeValuesSchema.optional(),
  ...originalSchema.shape,
});
export type SavedDevice = z.infer<typeof savedDeviceSchema>;

export const startingOutputSchema = z.object({
  name: deviceNameSchema,
  node: nodeIdSchema,
  /** `unknown` if it returns to a state that only its own card had. */
  start: z.enum(["on", "unknown"]),
});
export type StartingOutput = z.infer<typeof startingOutputSchema>;

export interface BackupComponents
  extends Pick<DevicesContext, "documents" | "membership" | "names" | "network" | "newId" | "now">,
    Pick<DevicesPorts, "rules" | "sensors"> {
  readonly api: Pick<LazyService<DevicesApi>, "load">;
  readonly catalog: Pick<DeviceCatalog, "all" | "entries" | "find" | "protectionOf" | "valuesOf">;
  readonly local: Pick<LazyService<LocalDevices>, "load" | "loaded">;
}

/** Whether an admin has chosen a machine that takes over from a lost card. */
export function isOnNewCard({ occasion }: PartRestoreRequest): boolean {
  return occasion === "restore" || occasion === "replacement";
}

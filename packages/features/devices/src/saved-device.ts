import { deviceNameSchema } from "@pi-controller/device-model";
import type { LazyService } from "@pi-controller/feature/lazy-service";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { DeviceCatalog } from "./catalog.ts";
import { sharedSettingsSchema } from "./compat/shared-settings.ts";
import type { LocalDevices } from "./local/local-devices.ts";
import type { DevicesContext } from "./ports.ts";
import { originalSchema, runtimeValuesSchema } from "./records.ts";

export const savedDeviceSchema = z.object({
  name: deviceNameSchema,
  node: nodeIdSchema,
  nodeName: z.string(),
  settings: sharedSettingsSchema,
  values: runtimeValuesSchema.optional(),
  ...originalSchema.shape,
});
export type SavedDevice = z.infer<typeof savedDeviceSchema>;

export interface BackupComponents extends Pick<DevicesContext, "documents" | "membership" | "network"> {
  readonly catalog: Pick<DeviceCatalog, "all" | "find" | "protectionOf" | "valuesOf">;
  readonly local: Pick<LazyService<LocalDevices>, "load">;
}

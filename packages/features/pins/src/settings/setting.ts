import { createHash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import { lineageField } from "@pi-controller/feature/resources/migrations";
import { type EmergencyStop, emergencyStopSchema } from "@pi-controller/hardware/schemas";
import type { Requester } from "@pi-controller/procedures";
import { type Access, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

/** Far above any legitimate version. */
const MAX_VERSION = 2 ** 48;

/** A mesh-wide emergency stop. Clearing it leaves a tombstone, so that it cannot be replayed. */
const stopSettingSchema = emergencyStopSchema.extend({ clearedBy: z.string().max(64).optional() });
export type StopSetting = z.infer<typeof stopSettingSchema>;

/** A member, and its signature of a digest. */
export const witnessSchema = z.object({ node: nodeIdSchema, signature: z.string().max(128) });
export type Witness = z.infer<typeof witnessSchema>;

/**
 * A mesh-wide emergency stop, stored as `gpio-settings/<id>` in the mesh document. Any member can
 * write there, so a setting is trusted only through its signatures.
 */
export const settingSchema = z.object({
  /** `stop/<id>`. Up to 0.4.0, quotas and the policy had such records too. */
  id: z.string().max(128),
  /** The higher version wins. 0 marks a setting from before settings were signed. */
  version: z.int().min(0).max(MAX_VERSION),
  /** The stop, as it was signed. See `readStop`. */
  value: z.record(z.string(), z.unknown()).nullable(),
  /** The signed intent of the user who set it. */
  signature: z.string().max(8_192).nullable(),
  /** For a stop: the member that received the request, and its signature attesting to that. */
  witness: witnessSchema.nullable(),
  // Only the quotas and the policy had one.
  ...lineageField,
});
export type Setting = z.infer<typeof settingSchema>;

export const settingsCollection = defineCollection({
  name: "gpio-settings",
  backup: { part: "settings" },
  schema: settingSchema,
  isEssential: true,
});

export const stopKey = (id: string) => `stop/${id}`;
export const isStopKey = (id: string) => id.startsWith("stop/");

/** @returns undefined unless the record is a stop under its own key */
export function readStop({ id, value }: Pick<Setting, "id" | "value">): StopSetting | undefined {
  const stop = stopSettingSchema.safeParse(value).data;
  return stop !== undefined && id === stopKey(stop.id) ? stop : undefined;
}

/** The right needed to sign this stop or its clearing. */
export function accessTo({ clearedBy }: StopSetting): Access {
  return { verb: clearedBy === undefined ? "create" : "delete", resource: "gpio-stops" };
}

export function maySet(requester: Requester, setting: Setting): boolean {
  const stop = readStop(setting);
  return stop !== undefined && requester.refusal(accessTo(stop)) === undefined;
}

/** The signed digest, which covers exactly this value and version. @returns SHA-256 as 64 hexadecimal digits */
export function settingDigest({ id, version, value }: Pick<Setting, "id" | "version" | "value">): string {
  const signed = canonicalJson({ kind: "gpio setting", id, version, value });
  return createHash("sha256").update(signed).digest("hex");
}

/** Decides between two values of the same version, in the same way on every node. */
export function winsTie(setting: Setting, other: Setting): boolean {
  return JSON.stringify(setting.value) > JSON.stringify(other.value);
}

/** Strips the fields that only a setting has. */
export function plainStop(stop: StopSetting): EmergencyStop {
  return emergencyStopSchema.parse(stop);
}

/** Drops undefined fields, as a round trip through the document does. */
export function plainValue(value: object | null): Setting["value"] {
  return JSON.parse(JSON.stringify(value)) as Setting["value"];
}

export interface ClearedStops {
  readonly settings: readonly Setting[];
  /** False if a full disk has kept them out of the mesh document. */
  readonly isPublished: boolean;
}

export function isCleared(value: object | null): value is StopSetting {
  return value !== null && "clearedBy" in value;
}

/** A later stop with the same id gets a higher version, so it wins wherever the earlier one is still known. */
export function versionOfStop({ since }: Pick<EmergencyStop, "since">): number {
  return Date.parse(since);
}

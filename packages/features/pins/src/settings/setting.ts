import { createHash } from "node:crypto";
import { canonicalJson, defineCollection, type WritableDocument } from "@pi-controller/document";
import { lineageField } from "@pi-controller/feature/lineage";
import { type EmergencyStop, emergencyStopSchema } from "@pi-controller/hardware/schemas";
import type { Requester } from "@pi-controller/procedures";
import { type Access, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  type GpioPolicy,
  type GpioQuota,
  gpioPolicySchema,
  gpioQuotaSchema,
} from "../contract/schemas/safety.ts";

/** Far above any legitimate version. */
const MAX_VERSION = 2 ** 48;

/** A mesh-wide emergency stop. Clearing it leaves a tombstone, so that it cannot be replayed. */
const stopSettingSchema = emergencyStopSchema.extend({ clearedBy: z.string().max(64).optional() });
export type StopSetting = z.infer<typeof stopSettingSchema>;

/**
 * A mesh-wide emergency stop, quota or policy, stored as `gpio-settings/<id>` in the mesh document. Any member can
 * write there, so a setting is trusted only through its signatures.
 */
export const settingSchema = z.object({
  /** `stop/<id>`, `quota/<namespace>` or `policy`. */
  id: z.string().max(128),
  /** The higher version wins. 0 marks a setting from before settings were signed. */
  version: z.int().min(0).max(MAX_VERSION),
  /** A stop, a quota, or the policy, as it was signed; null for a quota that was removed. See `readSetting`. */
  value: z.record(z.string(), z.unknown()).nullable(),
  /** The signed intent of the user who set it. */
  signature: z.string().max(8_192).nullable(),
  /** For a stop: the member that received the request, and its signature attesting to that. */
  witness: z.object({ node: nodeIdSchema, signature: z.string().max(128) }).nullable(),
  ...lineageField,
});
export type Setting = z.infer<typeof settingSchema>;

export const settingsCollection = defineCollection({
  name: "gpio-settings",
  backup: { part: "settings" },
  schema: settingSchema,
  isEssential: true,
});

export const POLICY = "policy";
export const stopKey = (id: string) => `stop/${id}`;
export const quotaKey = (namespace: string) => `quota/${namespace}`;

/** A setting parsed from its key and value. An inconsistent one parses to undefined. */
export type ReadSetting =
  | { readonly kind: "stop"; readonly stop: StopSetting }
  | { readonly kind: "quota"; readonly namespace: string; readonly quota: GpioQuota | null }
  | { readonly kind: "policy"; readonly policy: GpioPolicy };

export function readSetting({ id, value }: Pick<Setting, "id" | "value">): ReadSetting | undefined {
  if (id === POLICY) {
    const policy = gpioPolicySchema.safeParse(value);
    return policy.success ? { kind: "policy", policy: policy.data } : undefined;
  }
  if (id.startsWith("quota/")) {
    const namespace = id.slice("quota/".length);
    const quota = gpioQuotaSchema.nullable().safeParse(value);
    if (!quota.success || (quota.data !== null && quota.data.namespace !== namespace)) return undefined;
    return { kind: "quota", namespace, quota: quota.data };
  }
  const stop = stopSettingSchema.safeParse(value);
  return stop.success && id === stopKey(stop.data.id) ? { kind: "stop", stop: stop.data } : undefined;
}

/** The right needed to change this setting. */
export function accessTo(setting: ReadSetting): Access {
  if (setting.kind === "policy") return { verb: "update", resource: "gpio-policy" };
  if (setting.kind === "quota") {
    return { verb: setting.quota === null ? "delete" : "create", resource: "gpio-quotas" };
  }
  return { verb: setting.stop.clearedBy === undefined ? "create" : "delete", resource: "gpio-stops" };
}

export function maySet(requester: Requester, setting: Setting): boolean {
  const read = readSetting(setting);
  return read !== undefined && requester.refusal(accessTo(read)) === undefined;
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

/**
 * The initial quotas and policy of a new mesh, such as one restored from a backup.
 *
 * @param sign signs an intent as a user who may set them
 */
export function firstSettings(
  { policy, quotas }: { readonly policy: GpioPolicy; readonly quotas: readonly GpioQuota[] },
  sign: (digest: string) => string,
): readonly Setting[] {
  const values: readonly (readonly [string, object])[] = [
    [POLICY, policy],
    ...quotas.map((quota) => [quotaKey(quota.namespace), quota] as const),
  ];
  return values.map(([id, value]) => {
    const setting = { id, version: 1, value: plainValue(value) };
    return { ...setting, signature: sign(settingDigest(setting)), witness: null };
  });
}

/** Publishes the initial settings, keeping any that a user has set since. */
export async function putFirstSettings(mesh: WritableDocument, settings: readonly unknown[]): Promise<void> {
  await mesh.transact((transaction) => {
    for (const setting of settings.map((each) => settingSchema.parse(each))) {
      if (transaction.get(settingsCollection, setting.id) !== undefined) continue;
      transaction.put(settingsCollection, setting.id, setting);
    }
  });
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

/** @param known the setting under the stop's key */
export function clears(known: ReadSetting | undefined, stop: EmergencyStop): boolean {
  return known?.kind === "stop" && isCleared(known.stop) && versionOfStop(known.stop) >= versionOfStop(stop);
}

/** A setting before it is signed. */
export interface Change {
  readonly id: string;
  readonly value: object | null;
  /** Set for a user's edit of a quota or the policy. */
  readonly edit?: Pick<Setting, "lineage" | "version">;
}

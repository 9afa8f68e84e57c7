import { createHash } from "node:crypto";
import { canonicalJson, defineCollection, type WritableDocument } from "@pi-controller/document";
import { type EmergencyStop, emergencyStopSchema } from "@pi-controller/hardware/schemas";
import { type Access, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  type GpioPolicy,
  type GpioQuota,
  gpioPolicySchema,
  gpioQuotaSchema,
} from "../contract/schemas/safety.ts";

/** Higher than anybody counts. */
const MAX_VERSION = 2 ** 48;

/** An emergency stop of all nodes, which stays there when it is cleared: so nobody can bring it back. */
const stopSettingSchema = emergencyStopSchema.extend({ clearedBy: z.string().max(64).optional() });
export type StopSetting = z.infer<typeof stopSettingSchema>;

/**
 * Something that all nodes go by: an emergency stop, a quota or the policy. Key `gpio-settings/<id>` of the mesh document,
 * where any member may write: it counts for what its signatures are worth.
 */
const settingSchema = z.object({
  /** `stop/<id>`, `quota/<namespace>` or `policy`. */
  id: z.string().max(128),
  /** Of two the higher one counts; 0 is what was there before settings were signed. */
  version: z.int().min(0).max(MAX_VERSION),
  /** A stop, a quota, or the policy, as it was signed; null for a quota that was removed. See `readSetting`. */
  value: z.record(z.string(), z.unknown()).nullable(),
  /** An intent of the user who has set it. */
  signature: z.string().max(8_192).nullable(),
  /** Of a stop: the member that was asked for it, and signs that it was. */
  witness: z.object({ node: nodeIdSchema, signature: z.string().max(128) }).nullable(),
});
export type Setting = z.infer<typeof settingSchema>;

export const settingsCollection = defineCollection({ name: "gpio-settings", schema: settingSchema });

export const POLICY = "policy";
export const stopKey = (id: string) => `stop/${id}`;
export const quotaKey = (namespace: string) => `quota/${namespace}`;

/** What a setting is, by its key and value; undefined for one that contradicts itself. */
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

/** The right that it takes to set this. */
export function accessTo(setting: ReadSetting): Access {
  if (setting.kind === "policy") return { verb: "update", resource: "gpio-policy" };
  if (setting.kind === "quota") {
    return { verb: setting.quota === null ? "delete" : "create", resource: "gpio-quotas" };
  }
  return { verb: setting.stop.clearedBy === undefined ? "create" : "delete", resource: "gpio-stops" };
}

/** What is signed: exactly this value in this version. @returns SHA-256 as 64 hexadecimal digits */
export function settingDigest({ id, version, value }: Pick<Setting, "id" | "version" | "value">): string {
  const signed = canonicalJson({ kind: "gpio setting", id, version, value });
  return createHash("sha256").update(signed).digest("hex");
}

/** The stop without what only settings have. */
export function plainStop(stop: StopSetting): EmergencyStop {
  return emergencyStopSchema.parse(stop);
}

/** As it comes out of the document: without fields that are undefined. */
export function plainValue(value: object | null): Setting["value"] {
  return JSON.parse(JSON.stringify(value)) as Setting["value"];
}

/**
 * Quotas and policy of a mesh that has none yet, as one that is restored from a backup.
 *
 * @param sign an intent of somebody who may set them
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

/** Has all nodes look at such settings; one that somebody has set since stands. */
export async function putFirstSettings(mesh: WritableDocument, settings: readonly unknown[]): Promise<void> {
  await mesh.transact((transaction) => {
    for (const setting of settings.map((each) => settingSchema.parse(each))) {
      if (transaction.get(settingsCollection, setting.id) !== undefined) continue;
      transaction.put(settingsCollection, setting.id, setting);
    }
  });
}

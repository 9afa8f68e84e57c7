// Release 5d809ce kept the mesh-wide stops, quotas and policy unsigned in the mesh document. Releases up to 0.4.0 mirrored them there.
import { defineCollection, type ReadonlyDocument, type Transaction } from "@pi-controller/document";
import type { Unsubscribe } from "@pi-controller/runtime";
import { stopsCollection, stopsIn } from "../collections.ts";
import { gpioPolicySchema, gpioQuotaSchema } from "../contract/schemas/safety.ts";
import { readStop, type Setting, stopKey } from "../settings/setting.ts";

/** By namespace. */
export const quotasCollection = defineCollection({
  name: "gpio-quotas",
  backup: { part: "settings" },
  schema: gpioQuotaSchema,
});

const POLICY_KEY = "mesh";
export const policyCollection = defineCollection({
  name: "gpio-policy",
  backup: { part: "settings" },
  schema: gpioPolicySchema,
});

/** An upgraded node imports what is on its disk at the time of the upgrade, and nothing later. */
export function firstReleaseSettings(mesh: ReadonlyDocument): readonly Setting[] {
  const quotas = mesh.collection(quotasCollection);
  const policy = mesh.collection(policyCollection).get(POLICY_KEY);
  const values = [
    ...stopsIn(mesh).map((stop) => ({ id: stopKey(stop.id), value: stop })),
    ...quotas
      .all()
      .filter((quota) => quotas.get(quota.namespace) === quota)
      .map((quota) => ({ id: `quota/${quota.namespace}`, value: quota })),
    ...(policy === undefined ? [] : [{ id: "policy", value: policy }]),
  ];
  return values.map(({ id, value }) => unsignedSetting(id, value));
}

export function unsignedSetting(id: string, value: object): Setting {
  return { id, value: { ...value }, version: 0, signature: null, witness: null };
}

export function observeFirstRelease(mesh: ReadonlyDocument, listener: () => void): readonly Unsubscribe[] {
  return [
    mesh.collection(stopsCollection).observe(listener),
    mesh.collection(quotasCollection).observe(listener),
    mesh.collection(policyCollection).observe(listener),
  ];
}

/** Deletes the record that a signed setting replaces, so that no node can import a stop that has been cleared. */
export function dropUnsigned(transaction: Transaction, setting: Setting): void {
  const stop = readStop(setting);
  if (stop !== undefined) transaction.delete(stopsCollection, stop.id);
}

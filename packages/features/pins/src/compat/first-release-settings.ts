import type { ReadonlyDocument, Transaction } from "@pi-controller/document";
import type { Unsubscribe } from "@pi-controller/runtime";
import { policyCollection, quotasCollection, stopsCollection, stopsIn } from "../collections.ts";
import { POLICY, plainStop, quotaKey, readSetting, type Setting, stopKey } from "../settings/setting.ts";

/** Key of the one policy in its own collection. */
const POLICY_KEY = "mesh";

/**
 * Release 5d809ce's unsigned stops, quotas and policy. An upgraded node imports what is on its disk at the time of
 * the upgrade, and nothing later. The records are still maintained for nodes that have not been upgraded.
 */
export function firstReleaseSettings(mesh: ReadonlyDocument): readonly Setting[] {
  const quotas = mesh.collection(quotasCollection);
  const policy = mesh.collection(policyCollection).get(POLICY_KEY);
  const values = [
    ...stopsIn(mesh).map((stop) => ({ id: stopKey(stop.id), value: stop })),
    ...quotas
      .all()
      .filter((quota) => quotas.get(quota.namespace) === quota)
      .map((quota) => ({ id: quotaKey(quota.namespace), value: quota })),
    ...(policy === undefined ? [] : [{ id: POLICY, value: policy }]),
  ];
  const unsigned = { version: 0, signature: null, witness: null };
  return values.map(({ id, value }) => ({ id, value: { ...value }, ...unsigned }));
}

export function observeFirstRelease(mesh: ReadonlyDocument, listener: () => void): readonly Unsubscribe[] {
  return [
    mesh.collection(stopsCollection).observe(listener),
    mesh.collection(quotasCollection).observe(listener),
    mesh.collection(policyCollection).observe(listener),
  ];
}

/** Mirrors a setting for nodes that run release 5d809ce. */
export function putForFirstRelease(transaction: Transaction, setting: Setting): void {
  const read = readSetting(setting);
  if (read?.kind === "policy") transaction.put(policyCollection, POLICY_KEY, read.policy);
  if (read?.kind === "quota") {
    if (read.quota === null) transaction.delete(quotasCollection, read.namespace);
    else transaction.put(quotasCollection, read.namespace, read.quota);
  }
  if (read?.kind === "stop") {
    if (read.stop.clearedBy === undefined)
      transaction.put(stopsCollection, read.stop.id, plainStop(read.stop));
    else transaction.delete(stopsCollection, read.stop.id);
  }
}

// A signed request to delete objects stays valid forever: a member can replay it, and a leader can be out of date. So a
// store that outlives its ClassRuntime records when it was retained, and only a later request deletes it. Times are those
// of signed entries.
import { type KubeApi, unlessNotFound } from "@pi-controller/kube";
import type { LiveChild } from "../runtime/children.ts";
import { NAMESPACE, RETAINED_AT_ANNOTATION, retainedAtMs } from "../runtime/names.ts";
import { storeName } from "../store/location.ts";

export type SecretApi = Pick<KubeApi, "get" | "merge">;

/** Protects a deployment's objects, if it has any, from deletions that were signed before `atMs`. @throws KubeError */
export async function retainObjects(kube: SecretApi, deployment: string, atMs: number): Promise<void> {
  const secret = await findSecret(kube, deployment);
  if (secret === undefined || retainedAtMs(secret) >= atMs) return;
  const { resourceVersion } = secret.metadata;
  const annotations = { [RETAINED_AT_ANNOTATION]: String(atMs) };
  await kube.merge(secretPath(deployment), { metadata: { resourceVersion, annotations } });
}

/** Whether the objects were retained after `atMs`. @throws KubeError */
export async function isRetainedAfter(kube: SecretApi, deployment: string, atMs: number): Promise<boolean> {
  const secret = await findSecret(kube, deployment);
  return secret !== undefined && retainedAtMs(secret) > atMs;
}

/** The store's Secret lives as long as its volumes. */
function findSecret(kube: SecretApi, deployment: string): Promise<LiveChild | undefined> {
  return kube.get<LiveChild>(secretPath(deployment)).catch(unlessNotFound);
}

function secretPath(deployment: string): string {
  return `/api/v1/namespaces/${NAMESPACE}/secrets/${storeName(deployment)}`;
}

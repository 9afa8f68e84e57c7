import { type KubeClient, unlessConflict, unlessNotFound } from "./kube-client.ts";

/**
 * Creates an object, and first its namespace if that does not exist yet.
 *
 * @param namespace the metadata that a new namespace gets
 * @throws KubeError as `KubeClient.create`
 */
export async function createInNamespace<T>(
  kube: Pick<KubeClient, "create">,
  namespace: { readonly name: string; readonly labels?: Readonly<Record<string, string>> },
  { path, object }: { readonly path: string; readonly object: object },
): Promise<T> {
  const created = await kube.create<T>(path, object).catch(unlessNotFound);
  if (created !== undefined) return created;
  await kube
    .create("/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: namespace })
    .catch(unlessConflict);
  return kube.create<T>(path, object);
}

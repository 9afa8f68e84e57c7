import type { ClusterAccess } from "@pi-controller/kube";
import { MeshError, type NodeId } from "@pi-controller/schema";

interface Answers<T> {
  /** In the order of the clusters' names. */
  readonly answers: readonly T[];
  readonly unreachable: { readonly cluster: string; readonly message: string }[];
}

/**
 * Asks a server of one cluster, or of every cluster if `only` is undefined. In that case a cluster that fails does not hide
 * the others.
 *
 * @throws MeshError as `ClusterAccess.askServer`; with several clusters, only if none answers and one refuses the request
 */
export async function askClusters<T extends object>(
  clusters: Pick<ClusterAccess, "askServer" | "names">,
  only: string | undefined,
  ask: (server: { readonly cluster: string; readonly node: NodeId }) => Promise<T>,
): Promise<Answers<T>> {
  const askOne = (cluster: string) => clusters.askServer(cluster, (node) => ask({ cluster, node }));
  if (only !== undefined) return { answers: [await askOne(only)], unreachable: [] };

  const failures: { readonly cluster: string; readonly error: MeshError }[] = [];
  const results = await Promise.all(
    clusters.names().map(async (cluster): Promise<T[]> => {
      try {
        return [await askOne(cluster)];
      } catch (error) {
        if (!(error instanceof MeshError)) throw error;
        failures.push({ cluster, error });
        return [];
      }
    }),
  );
  const answers = results.flatMap((result) => result);
  const refusal = failures.find(({ error }) => error.code !== "UNAVAILABLE");
  if (answers.length === 0 && refusal !== undefined) throw refusal.error;
  return {
    answers,
    unreachable: failures.map(({ cluster, error }) => ({ cluster, message: error.message })),
  };
}

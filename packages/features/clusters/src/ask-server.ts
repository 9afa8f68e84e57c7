import { MeshError, type NodeId } from "@pi-controller/schema";
import type { ClusterDirectory } from "./cluster-directory.ts";

/** The errors of a server that is unreachable or restarting. Another server can give the same answer. */
const TRY_NEXT: ReadonlySet<string> = new Set(["UNAVAILABLE", "DEADLINE_EXCEEDED", "UNIMPLEMENTED"]);

/**
 * Runs `ask` against one live server of a cluster after another, until one answers.
 *
 * @throws MeshError NOT_FOUND; UNAVAILABLE if none answers; any other error of `ask`
 */
export async function askServer<T>(
  directory: ClusterDirectory,
  id: string,
  ask: (node: NodeId) => Promise<T>,
): Promise<T> {
  for (const { isAlive, record } of directory.serversOf(directory.get(id))) {
    if (!isAlive) continue;
    try {
      return await ask(record.node);
    } catch (error) {
      if (!(error instanceof MeshError && TRY_NEXT.has(error.code))) throw error;
    }
  }
  throw noServerError(id);
}

export function noServerError(id: string): MeshError {
  return new MeshError("UNAVAILABLE", `No server of cluster ${id} is responding`);
}

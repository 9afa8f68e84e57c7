import type { FileStore } from "@pi-controller/files";
import type { FileToDownload } from "@pi-controller/procedures/download";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { BackupNodes } from "../ports.ts";
import { clusterFileNameOf } from "../targets/copy-plan.ts";
import { waitForRecord } from "../wait-for-record.ts";
import type { ClusterDirectory } from "./cluster-directory.ts";

export interface OpenDownloadComponents {
  readonly clock: Clock;
  readonly clusterDirectory: Pick<ClusterDirectory, "get">;
  readonly files: Pick<FileStore, "holders" | "read">;
  readonly nodes: Pick<BackupNodes, "isAlive" | "nameOf">;
}

/**
 * Streams a cluster's backup from whichever node has it.
 *
 * @throws MeshError as `ClusterDirectory.get`; UNAVAILABLE, naming the nodes that have it, if none of them is reachable
 */
export async function openDownload(
  { clock, clusterDirectory, files, nodes }: OpenDownloadComponents,
  id: string,
  signal: AbortSignal,
): Promise<FileToDownload> {
  const { backup, cluster, file, node } = clusterDirectory.get(id);
  const { bytes, sha256 } = file;
  const isWithinReach = () => files.holders(sha256).some((holder) => nodes.isAlive(holder)) || undefined;
  if (!(await waitForRecord(clock, isWithinReach))) {
    const known = files.holders(sha256);
    const names = (known.length === 0 ? [node] : known).map((holder) => nodes.nameOf(holder)).join(", ");
    throw new MeshError(
      "UNAVAILABLE",
      `All nodes that have this backup are down. Start one of them: ${names}`,
    );
  }
  const content = files.read({ bytes, sha256 }, { signal });
  return { fileName: clusterFileNameOf({ backup: backup ?? id, cluster }), bytes, content };
}

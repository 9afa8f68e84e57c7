import type { ClusterDirectory } from "../cluster-directory.ts";
import type { NodeComponents } from "../steps/run-k3s.ts";

export interface UpkeepComponents extends NodeComponents {
  readonly directory: ClusterDirectory;
}

import type { ClusterDirectory } from "../cluster-directory.ts";
import type { RemovalNotices } from "../removal-notices.ts";
import type { NodeComponents } from "../steps/run-k3s.ts";

export interface UpkeepComponents extends NodeComponents {
  readonly directory: ClusterDirectory;
  readonly notices: Pick<RemovalNotices, "get" | "observe">;
}

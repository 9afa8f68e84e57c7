import { listPendingNodes } from "@pi-controller/client/routes";
import type { PendingNode } from "@pi-controller/schema";
import { useMay } from "../context.ts";
import { type Loaded, useLoaded, useSession } from "../session/session-context.ts";

export function waitingSentence({ length }: readonly PendingNode[]): string {
  return `${length === 1 ? "1 node is" : `${length} nodes are`} waiting for approval`;
}

/** New nodes are rare, so polling on every second refresh is enough. */
const EVERY_REFRESHES = 2;

/** Polls the pending nodes. The list is empty for a user who may not see them. */
export function usePendingNodes(): Loaded<PendingNode[]> {
  const may = useMay()("list", "pending-nodes");
  const round = Math.floor(useSession().refreshes.value / EVERY_REFRESHES);
  return useLoaded(
    async (client, call) => (may ? (await client.call(listPendingNodes, {}, call)).items : []),
    [may, may ? round : 0],
  );
}

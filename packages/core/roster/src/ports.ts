import type { Unsubscribe } from "@pi-controller/runtime";
import type { EventsOf, NodeId, NodeRecord } from "@pi-controller/schema";
import type { EventBus } from "@pi-controller/telemetry";
import type { manifest } from "./manifest.ts";

/** Who belongs to the mesh, as verified by the provider of this port; what the documents say is no proof. */
export interface MembersPort {
  has(id: NodeId): boolean;
  all(): readonly NodeId[];
  observe(listener: () => void): Unsubscribe;
}

/**
 * Whether an entry of the roster is shown and acted on: any member may write one, and a peer's means nothing unless
 * it was admitted.
 */
export function isListed({ id, kind }: NodeRecord, members: Pick<MembersPort, "has">): boolean {
  return kind === "manual" || members.has(id);
}

export type EventsPort = Pick<EventBus<EventsOf<typeof manifest>>, "emit">;

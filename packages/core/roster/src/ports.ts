import type { Unsubscribe } from "@pi-controller/runtime";
import type { EventsOf, NodeId, NodeRecord } from "@pi-controller/schema";
import type { EventBus } from "@pi-controller/telemetry";
import type { manifest } from "./manifest.ts";

/** The verified members of the mesh. The documents alone are no proof of membership. */
export interface MembersPort {
  has(id: NodeId): boolean;
  all(): readonly NodeId[];
  observe(listener: () => void): Unsubscribe;
}

/**
 * Whether a roster entry is shown and acted on. Any member can write one, so a peer's entry counts only once the peer
 * has been admitted.
 */
export function isListed({ id, kind }: NodeRecord, members: Pick<MembersPort, "has">): boolean {
  return kind === "manual" || members.has(id);
}

export type EventsPort = Pick<EventBus<EventsOf<typeof manifest>>, "emit">;

import type { Unsubscribe } from "@pi-controller/runtime";
import type { EventsOf, NodeId, NodeRecord } from "@pi-controller/schema";
import type { EventBus } from "@pi-controller/telemetry";
import type { Entry, Naming } from "./entries.ts";
import type { manifest } from "./manifest.ts";

/** The verified members of the mesh. The documents alone are no proof of membership. */
export interface MembersPort {
  has(id: NodeId): boolean;
  all(): readonly NodeId[];
  /** Whether the authority has certified a node name to that member, which then keeps it. */
  isCertified?(id: NodeId, name: string): boolean;
  observe(listener: () => void): Unsubscribe;
}

/**
 * Whether a roster entry is shown and acted on. Any member can write one, so a peer's entry counts only once the peer
 * has been admitted.
 */
export function isListed({ id, kind }: NodeRecord, members: Pick<MembersPort, "has">): boolean {
  return kind === "manual" || members.has(id);
}

/** What users have made of the nodes' first names and labels. The nodes feature keeps it in the resource store. */
export interface EditsPort {
  /** @returns undefined if nobody has edited the node */
  find(id: NodeId): Edited | undefined;
  revisionOf(id: NodeId): string;
  observe(listener: () => void): Unsubscribe;
}

export interface Edited extends Omit<Naming, "name"> {
  readonly name?: string | undefined;
  readonly isNameSigned: boolean;
  readonly changedAt: string;
}

/** Where a node keeps its own entry, out of other members' reach. */
export interface OwnEntryFile {
  read(): Promise<Entry | undefined>;
  set(entry: Entry): Promise<void>;
}

export type EventsPort = Pick<EventBus<EventsOf<typeof manifest>>, "emit">;

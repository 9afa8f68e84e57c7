import type { Documents } from "@pi-controller/document";
import type { Membership, MembershipChange } from "@pi-controller/mesh";
import { backgroundService, type Clock, type Logger, type Service } from "@pi-controller/runtime";
import { type MembershipState, membershipStateLabels, type NodeId } from "@pi-controller/schema";
import { nodesCollection } from "./collections.ts";
import type { EventsPort } from "./ports.ts";

/** Members lost within this time of each other are assumed to share a cause. */
const SAME_CAUSE_MS = 15_000;
/** One lost member is an isolated failure; with this many, the network is the likelier cause. */
const MINIMUM_LOST = 2;

/** Members that this peer cannot reach, lost together. */
export interface Partition {
  /** When the first of them was lost, on the same clock as the members' `sinceMs`. */
  readonly sinceMs: number;
  readonly unreachable: readonly NodeId[];
}

export interface MemberState {
  readonly id: NodeId;
  readonly state: MembershipState;
  /** When this peer saw the state change. All members and the previous partition use the same clock. */
  readonly sinceMs: number;
}

/**
 * Detects a suspected partition: several members were declared dead at about the same time. That is indistinguishable
 * from simultaneous crashes, so the result says what is unreachable, not why.
 *
 * @param previous the last result; a partition persists, with the members that are still lost, until none is
 */
export function detectPartition(
  members: readonly MemberState[],
  previous: Partition | undefined,
): Partition | undefined {
  const dead = members.filter((member) => member.state === "dead").sort((a, b) => a.sinceMs - b.sinceMs);
  const lost = new Set(previous?.unreachable.filter((id) => dead.some((member) => member.id === id)));
  let start = 0;
  for (let end = 0; end < dead.length; end++) {
    const newest = dead[end]?.sinceMs ?? 0;
    while ((dead[start]?.sinceMs ?? 0) < newest - SAME_CAUSE_MS) start++;
    if (end - start + 1 >= MINIMUM_LOST) {
      for (const member of dead.slice(start, end + 1)) lost.add(member.id);
    }
  }
  const unreachable = dead.filter((member) => lost.has(member.id));
  const first = unreachable[0];
  if (first === undefined) return undefined;
  return { sinceMs: previous?.sinceMs ?? first.sinceMs, unreachable: unreachable.map((member) => member.id) };
}

export interface MeshWatchComponents {
  readonly membership: Pick<Membership, "member" | "members" | "observe">;
  readonly documents: Pick<Documents, "mesh">;
  readonly events: EventsPort;
  readonly clock: Pick<Clock, "now" | "monotonic">;
  readonly logger: Logger;
  /** A node's name, if it is in the roster. The log falls back to its id. */
  readonly nameOf?: (id: NodeId) => string | undefined;
}

export interface MeshWatch extends Service {
  /** The unreachable members, if this peer lost several at once. */
  partition(): Partition | undefined;
}

/** Emits events for the membership changes and suspected partitions that this peer observes. */
export function createMeshWatch(
  components: MeshWatchComponents,
  { self }: { readonly self: NodeId },
): MeshWatch {
  const { membership, documents, events, clock, logger, nameOf } = components;
  /** Uses monotonic time, since the wall clock may be adjusted. */
  let partition: Partition | undefined;
  /** Members that went down while this peer knew of them; those that were already down when it started do not count. */
  const died = new Set<NodeId>();
  /** The current offset of the wall clock from the monotonic clock. */
  const wallClockOffsetMs = () => clock.now() - clock.monotonic();

  function onChange(change: MembershipChange): void {
    if (change.id !== self) report(change);
    if (change.member.state !== "dead") died.delete(change.id);
    else if (change.previous !== "unknown" && change.previous !== "dead") died.add(change.id);
    updatePartition();
  }

  function report({ id, previous, member, reason }: MembershipChange): void {
    logger.info(
      { node: id, previous, state: member.state, reason },
      `${nameOf?.(id) ?? id} is ${membershipStateLabels[member.state]}`,
    );
    const { bootEpoch, incarnation } = member;
    // A previously unknown member was discovered in this state, rather than changing to it.
    const isNews = previous !== "unknown";
    const tell: Record<MembershipState, () => unknown> = {
      alive: () =>
        events.emit("cluster.node.alive", { node: id, data: { previous, bootEpoch, incarnation } }),
      suspect: () => events.emit("cluster.node.suspected", { node: id, data: { previous, reason } }),
      dead: () => isNews && events.emit("cluster.node.failed", { node: id, data: { previous, reason } }),
      left: () => isNews && events.emit("cluster.node.left", { node: id, data: { previous } }),
      // Just added to the roster, and not observed yet.
      unknown: () => {},
    };
    tell[member.state]();
  }

  function updatePartition(): void {
    const before = partition;
    const offsetMs = wallClockOffsetMs();
    // Check only the members that are down: this runs on every membership change, and a large mesh has many.
    const lost: MemberState[] = [];
    for (const id of died) {
      const member = membership.member(id);
      if (member === undefined) died.delete(id);
      else lost.push({ id, state: member.state, sinceMs: member.sinceMs - offsetMs });
    }
    partition = detectPartition(lost, before);
    if (before === undefined && partition !== undefined) {
      const reachable = [...membership.members().values()].filter(({ state }) => state === "alive").length;
      const unreachable = [...partition.unreachable];
      events.emit("mesh.partition.suspected", { node: self, data: { reachable, unreachable } });
    } else if (before !== undefined && partition === undefined) {
      const durationMs = Math.max(0, Math.round(clock.monotonic() - before.sinceMs));
      events.emit("mesh.partition.healed", { node: self, data: { durationMs } });
    }
  }

  return {
    ...backgroundService("mesh-watch", (subscriptions) =>
      subscriptions.add(
        membership.observe(onChange),
        // A lost node may be removed instead of returning, which membership does not report.
        documents.mesh.collection(nodesCollection).observe(updatePartition),
      ),
    ),
    partition: () => partition && { ...partition, sinceMs: partition.sinceMs + wallClockOffsetMs() },
  };
}

import { nodesCollection } from "@pi-controller/roster";
import type { NodeId } from "@pi-controller/schema";
import { countersCollection } from "../workload/document-writes.ts";
import { type RunningMember, runningMembers } from "../workload/people.ts";
import { rogueRecordOf } from "../workload/revocations.ts";
import type { World } from "../world/world.ts";
import type { Invariant } from "./invariant.ts";

/** A node found not to be a member is disconnected within this time. */
const CUT_OFF_WITHIN_MS = 2_000;
/** What was passed on just before everybody knew may still arrive. */
const IN_FLIGHT_MS = 3_000;

/**
 * A revoked node is excluded: no peer that knows of the revocation is connected to it, and once all know, its writes reach
 * nobody. Eventually all know, and none lists it. All members hold the same statements.
 */
export class TrustHolds implements Invariant {
  readonly name = "trust";
  /** Since when a member has been connected to a peer that it considers a non-member, by pair. */
  readonly #connected = new Map<string, number>();
  /** The nodes that a process knows to be revoked. */
  readonly #known = new Map<object, Set<NodeId>>();
  /** The last time that a running member was unaware of a node's revocation. */
  readonly #lastUnawareMs = new Map<NodeId, number>();

  check(world: World): void {
    this.#checkConnections(world);
    this.#checkMemory(world);
    this.#checkRogues(world);
  }

  #checkConnections(world: World): void {
    const nowMs = world.clock.monotonic();
    const seen = new Set<string>();
    for (const { machine, peer } of runningMembers(world)) {
      for (const { peer: other } of peer.network.status().connections) {
        if (peer.core.trust.view.members.has(other)) continue;
        const pair = `${machine.name} is connected to ${nameOf(world, other)}, which it takes for no member`;
        seen.add(pair);
        const sinceMs = this.#connected.get(pair) ?? nowMs;
        this.#connected.set(pair, sinceMs);
        if (nowMs - sinceMs < CUT_OFF_WITHIN_MS) continue;
        world.violation(this.name, pair);
        this.#connected.set(pair, Number.POSITIVE_INFINITY);
      }
    }
    for (const pair of this.#connected.keys()) if (!seen.has(pair)) this.#connected.delete(pair);
  }

  /** A machine never forgets what is on its disk, unless the disk is rolled back. */
  #checkMemory(world: World): void {
    for (const machine of world.machines) {
      const { peer } = machine;
      if (peer === undefined || machine.isRogue) continue;
      const known = this.#known.get(machine) ?? new Set();
      if (!this.#known.has(machine)) this.#known.set(machine, known);
      const { members, revocations } = peer.core.trust.view;
      for (const id of known) {
        if (!members.has(id)) continue;
        known.delete(id);
        if (!world.forgetful.has(machine)) {
          world.violation(this.name, `${machine.name} has forgotten that ${nameOf(world, id)} is out`);
        }
      }
      for (const id of revocations.keys()) known.add(id);
    }
  }

  #checkRogues(world: World): void {
    const nowMs = world.clock.monotonic();
    for (const rogue of world.machines) {
      if (!rogue.isRogue) continue;
      const isUnaware = world.machines.some(
        ({ gone, isRogue, peer }) =>
          gone === undefined &&
          !isRogue &&
          peer !== undefined &&
          !peer.core.trust.view.revocations.has(rogue.id),
      );
      if (isUnaware) this.#lastUnawareMs.set(rogue.id, nowMs);
      const allKnewMs = this.#lastUnawareMs.get(rogue.id) ?? nowMs;
      for (const { machine, peer } of runningMembers(world)) {
        const { documents } = peer.core;
        for (const document of [documents.mesh, documents.node(rogue.id)]) {
          const { count } = document.collection(countersCollection).get(rogueRecordOf(rogue)) ?? { count: 0 };
          if (count <= allKnewMs + IN_FLIGHT_MS) continue;
          const when = `at ${count} ms, when all had known since ${Math.round(allKnewMs)} ms that it is out`;
          world.violation(this.name, `${machine.name} took what ${rogue.name} wrote ${when}`);
          this.#lastUnawareMs.set(rogue.id, Number.POSITIVE_INFINITY);
        }
      }
    }
  }

  *settled(world: World): Iterable<string> {
    const members = runningMembers(world);
    const [first] = members;
    if (first === undefined) return;
    yield* differences(first, members);
    for (const { machine, peer } of members) {
      const { documents, membership, trust } = peer.core;
      const roster = documents.mesh.collection(nodesCollection);
      for (const other of world.machines) {
        if (other.gone === undefined) continue;
        // A node whose leaving nobody heard of counts as a member that is down.
        const isUnheard = members.every((member) => member.peer.core.trust.view.members.has(other.id));
        if (isUnheard && other.gone === "left") continue;
        const problem = trust.view.members.has(other.id)
          ? "has it among the members"
          : membership.member(other.id)?.state === "alive"
            ? "believes it to be alive"
            : other.gone !== "orphaned" && roster.get(other.id) !== undefined
              ? "has it in its roster"
              : undefined;
        if (problem !== undefined) yield `${other.name} is ${other.gone}, and ${machine.name} ${problem}`;
      }
    }
  }
}

/** Describes where members disagree. */
function* differences(first: RunningMember, members: readonly RunningMember[]): Iterable<string> {
  const { trust } = first.peer.core;
  for (const { machine, peer } of members) {
    if (peer.core.trust.hash !== trust.hash) {
      const keys = [...trust.statements()]
        .filter(({ key, digest }) => peer.core.trust.statement(key)?.digest !== digest)
        .map(({ key }) => key);
      yield `${machine.name} and ${first.machine.name} differ in statements, as ${keys[0]} (${keys.length})`;
    }
  }
}

function nameOf(world: World, id: NodeId): string {
  return world.machine(id)?.name ?? id;
}

import { isDeepStrictEqual } from "node:util";
import { manifests } from "@pi-controller/catalog/manifests";
import type { Feature } from "@pi-controller/feature";
import type { Locks, LocksOptions } from "@pi-controller/locks";
import { createLocks, originOf, type VoterSet, voterSetsCollection } from "@pi-controller/locks/testing";
import type { Clock } from "@pi-controller/runtime";
import type { FeatureParts } from "../../../peer/src/member/core.ts";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import { OldCards } from "./old-cards.ts";
import { VoterDisks } from "./voter-disks.ts";
import { SimulatedVoterStorage } from "./voter-storage.ts";

/** One peer process and its locks. */
export interface LockMember {
  readonly machine: SimulatedMachine;
  readonly locks: Locks;
  isRunning(): boolean;
}

/** Creates the features of one process that depend on its locks. */
export type LockUsers = (member: LockMember, parts: FeatureParts, clock: Clock) => readonly Feature[];

/** Much shorter than in the product, so that voters are replaced several times a minute. */
const TIMING: LocksOptions = { checkIntervalMs: 3_000, replaceAfterMs: 4_000 };

/** Gives every member of a world the locks feature. */
export class LockMembers {
  readonly cards = new OldCards();
  readonly #members = new Map<SimulatedMachine, LockMember>();
  #set: VoterSet | undefined;

  /** Call it before the machines start. */
  install(world: World, users: LockUsers = () => []): void {
    const disks = new VoterDisks(world);
    this.cards.copiers.push((machine) => disks.copy(machine));
    for (const machine of world.machines) {
      machine.moreFeatures = (parts, clock) => {
        const storage = new SimulatedVoterStorage({
          clock,
          disk: machine.disk,
          onWrite: (changes) => disks.noteWrite(machine, changes),
        });
        const feature = createLocks(
          parts.meshContext(manifests.locks),
          { storage, confirm: async () => {} },
          TIMING,
        );
        const member = {
          machine,
          locks: feature.locks,
          isRunning: () => machine.isRunning && machine.peer?.clock === clock,
        };
        this.#members.set(machine, member);
        const sets = parts.documents.mesh.collection(voterSetsCollection);
        sets.observe(() => {
          for (const set of sets.all()) this.#learn(world, set);
        });
        return [feature, ...users(member, parts, clock)];
      };
    }
  }

  running(): readonly LockMember[] {
    return [...this.#members.values()].filter((member) => member.isRunning());
  }

  /** The newest voters that any peer has published. */
  voters(world: World): readonly SimulatedMachine[] {
    return this.#set?.voters.flatMap(({ node }) => world.machine(node) ?? []) ?? [];
  }

  #learn(world: World, set: VoterSet): void {
    if (this.#set !== undefined && originOf(set) !== originOf(this.#set)) {
      world.violation("lock-voters", "two first sets of voters were formed");
    } else if (set.epoch === this.#set?.epoch && !isDeepStrictEqual(set.voters, this.#set.voters)) {
      world.violation("lock-voters", `two sets of voters have the epoch ${set.epoch}`);
    }
    if (set.epoch <= (this.#set?.epoch ?? 0)) return;
    this.#set = set;
    const names = this.voters(world).map(({ name }) => name);
    world.trace.add(world.clock.monotonic(), `the voters of epoch ${set.epoch} are ${names.join(" ")}`);
  }
}

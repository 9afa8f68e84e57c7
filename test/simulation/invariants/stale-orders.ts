import { ForgedEdits } from "@pi-controller/feature/testing";
import { jobResource } from "@pi-controller/jobs/contract";
import type { RunHistory } from "../jobs/run-history.ts";
import type { Submission } from "../workload/job-submissions.ts";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import type { Invariant } from "./invariant.ts";

/** The longest wait for the mesh after a start, 15 s, minus a margin for clock drift. */
const CATCH_UP_MS = 14_900;
/** A run that was already starting when its deletion arrived may still begin this much later. */
const REACTION_MS = 2_000;

interface StaleOrdersRecords {
  readonly history: RunHistory;
  readonly submissions: ReadonlyMap<string, Submission>;
}

/** A job that was withdrawn while its node was down starts there only if the node has tried to find that out, and could not. */
export class NothingStaleStarts implements Invariant {
  readonly name = "job-stale-orders";
  readonly #records: StaleOrdersRecords;
  /** Since when a machine's document has had a job's withdrawal, by `MACHINE JOB`. */
  readonly #knownSinceMs = new Map<string, number>();

  constructor(records: StaleOrdersRecords) {
    this.#records = records;
  }

  begin(world: World): void {
    this.#records.history.watchers.add((name, { machine }) => {
      const problem = this.#problemOf(name, machine);
      if (problem !== undefined)
        world.violation(
          this.name,
          `${name} starts on ${machine.name}, although it was withdrawn: ${problem}`,
        );
    });
  }

  check(world: World): void {
    for (const name of this.#withdrawn()) {
      for (const machine of world.machines.filter(({ isRunning }) => isRunning)) {
        const key = `${machine.name} ${name}`;
        if (!knowsWithdrawal(machine, name)) this.#knownSinceMs.delete(key);
        else if (!this.#knownSinceMs.has(key)) this.#knownSinceMs.set(key, machine.worldMs());
      }
    }
  }

  /** A withdrawal that is on any disk takes effect, even if the disk that acknowledged it has been restored since. */
  *settled(world: World): Iterable<string> {
    for (const name of this.#withdrawn()) {
      const isKnown =
        world.forgetful.size === 0 || world.machines.some((machine) => knowsWithdrawal(machine, name));
      if (isKnown && this.#records.history.of(name).some(({ exit }) => exit === undefined))
        yield `${name} was withdrawn, but still runs`;
    }
  }

  #withdrawn(): string[] {
    return [...this.#records.submissions]
      .filter(([, job]) => job.withdrawal?.atMs !== undefined)
      .map(([name]) => name);
  }

  #problemOf(name: string, machine: SimulatedMachine): string | undefined {
    const { peer } = machine;
    const withdrawnMs = this.#records.submissions.get(name)?.withdrawal?.atMs;
    // A process that was running then may have been paused in the middle of a start.
    if (peer === undefined || withdrawnMs === undefined || peer.beganMs < withdrawnMs) return undefined;
    const nowMs = machine.worldMs();
    if (peer.core.documents.syncedPeers.size === 0 && nowMs - peer.beganMs < CATCH_UP_MS)
      return "the node has not waited for the mesh";
    const knownMs = this.#knownSinceMs.get(`${machine.name} ${name}`) ?? nowMs;
    const isFirstChance = nowMs - peer.beganMs < CATCH_UP_MS && knowsWithdrawal(machine, name);
    return isFirstChance && nowMs - knownMs > REACTION_MS ? "the node's document says so" : undefined;
  }
}

function knowsWithdrawal({ peer }: SimulatedMachine, name: string): boolean {
  const edits = peer === undefined ? [] : new ForgedEdits(peer.core, jobResource.kind).all();
  return edits.some(
    (edit) => edit.name === name && (edit.content === null || edit.content["paused"] === true),
  );
}

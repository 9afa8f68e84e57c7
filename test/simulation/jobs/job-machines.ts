import { manifests } from "@pi-controller/catalog/manifests";
import { createScheduler, oldCopyWatch, SimulatedRunner } from "@pi-controller/jobs/testing";
import type { LockUsers } from "../locks/lock-members.ts";
import type { CardCopy, OldCards } from "../locks/old-cards.ts";
import { signaturesBy } from "../outputs/home-features.ts";
import { ownEditsOn } from "../outputs/state-files.ts";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import { SimulatedJobDatabase } from "./job-database.ts";
import { processRunner } from "./process-runner.ts";
import { jobNameOf, type RunHistory } from "./run-history.ts";

interface Equipment {
  readonly runner: SimulatedRunner;
  readonly database: SimulatedJobDatabase;
}

/** A run that has just started may not have been reported yet. */
const REPORTED_WITHIN_MS = 2_000;

/**
 * Gives each machine a runner and a job database. Both outlive a peer that is killed or paused, as under systemd. A power cut
 * ends all runs, and loses the writes that were not synced.
 */
export class JobMachines {
  readonly #history: RunHistory;
  readonly #equipment = new Map<SimulatedMachine, Equipment>();
  readonly #erased = new Set<string>();

  constructor(history: RunHistory) {
    this.#history = history;
  }

  /** @returns creates the scheduler of one peer process */
  install(world: World, cards: OldCards): LockUsers {
    for (const machine of world.machines) this.#equipment.set(machine, equip(world, machine, this.#history));
    cards.copiers.push((machine) => this.#copy(machine));
    const random = world.random("runners");
    return ({ locks, machine }, parts, clock) => {
      const { database, runner } = this.#of(machine);
      const context = parts.meshContext(manifests.jobs);
      const oldCopy = oldCopyWatch(context);
      const ports = { runner: processRunner(runner, { clock, random }), locks, database, oldCopy };
      const signatures = signaturesBy(context.evidence);
      const jobs = createScheduler(
        { ...context, signatures, ownEdits: ownEditsOn(machine), confirm: async () => {} },
        ports,
      );
      return [{ ...jobs, storageServices: [...(jobs.storageServices ?? []), oldCopy] }];
    };
  }

  /** Whether an old copy has erased the job from the last disk that had it. */
  wasErased(id: string): boolean {
    return this.#erased.has(id) && !this.#isStored(id);
  }

  #isStored(id: string): boolean {
    return [...this.#equipment.values()].some(({ database }) => database.jobIds().includes(id));
  }

  #of(machine: SimulatedMachine): Equipment {
    const equipment = this.#equipment.get(machine);
    if (equipment === undefined) throw new Error(`${machine.name} has no runner`);
    return equipment;
  }

  #copy(machine: SimulatedMachine): CardCopy {
    const { database } = this.#of(machine);
    // A node may be the only one that knows of its own one-off job.
    const hadWaitingRuns = database.hasWaitingRuns(machine.id);
    const writeBack = database.copy();
    return {
      isTolerable: () => true,
      isWitnessed: () =>
        !hadWaitingRuns && machine.worldMs() - this.#history.lastStartMs(machine) > REPORTED_WITHIN_MS,
      restore: () => {
        const before = database.jobIds();
        writeBack();
        for (const id of before) if (!this.#isStored(id)) this.#erased.add(id);
      },
    };
  }
}

function equip(world: World, machine: SimulatedMachine, history: RunHistory): Equipment {
  const trace = (text: string): void => world.trace.add(machine.worldMs(), `${machine.name} ${text}`);
  const database = new SimulatedJobDatabase();
  const runner = new SimulatedRunner(machine.clock, {
    behaviourOf: ({ program }) => {
      const [, durationMs, exitCode] = program.kind === "command" ? program.argv : [];
      return { durationMs: Number(durationMs), exitCode: Number(exitCode) };
    },
    onStart(request) {
      trace(
        `starts run ${request.id} of ${jobNameOf(request)}, attempt ${request.env?.["PI_CONTROLLER_ATTEMPT"]}`,
      );
      history.started(machine, request);
    },
    onEnd(request, exit) {
      trace(`ends run ${request.id} of ${jobNameOf(request)}: ${exit.reason}, code ${exit.exitCode}`);
      history.ended(request, exit);
    },
  });
  machine.onPowerOff = () => {
    database.cutPower();
    runner.powerOff();
    // The real runner does not sync the results of runs.
    void runner.list().then((ids) => Promise.all(ids.map((id) => runner.remove(id))));
  };
  return { runner, database };
}

/** The command of a job that takes this long on a simulated machine, and then exits with this code. */
export function commandOf(durationMs: number, exitCode: number): string[] {
  return ["work", String(durationMs), String(exitCode)];
}

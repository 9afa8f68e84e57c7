import { manifests } from "@pi-controller/catalog/manifests";
import { createScheduler, SimulatedRunner } from "@pi-controller/jobs/testing";
import type { LockUsers } from "../locks/lock-members.ts";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import { SimulatedJobDatabase } from "./job-database.ts";
import { processRunner } from "./process-runner.ts";
import { jobNameOf, type RunHistory } from "./run-history.ts";

/**
 * Gives each machine a runner and a job database. Both outlive a peer that is killed or paused, as under systemd. A power cut
 * ends all runs, and loses the writes that were not synced.
 *
 * @returns creates the scheduler of one peer process
 */
export function installJobs(world: World, history: RunHistory): LockUsers {
  const equipment = new Map(world.machines.map((machine) => [machine, equip(world, machine, history)]));
  const random = world.random("runners");
  return ({ locks, machine }, parts, clock) => {
    const own = equipment.get(machine);
    if (own === undefined) return [];
    const runner = processRunner(own.runner, { clock, random });
    return [createScheduler(parts.meshContext(manifests.jobs), { runner, locks, database: own.database })];
  };
}

function equip(
  world: World,
  machine: SimulatedMachine,
  history: RunHistory,
): { runner: SimulatedRunner; database: SimulatedJobDatabase } {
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

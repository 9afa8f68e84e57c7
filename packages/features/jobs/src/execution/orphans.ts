import type { JobStore } from "../history/job-store.ts";
import { isRunId } from "../model/runs.ts";
import type { PinsPort, SchedulerContext } from "../ports.ts";
import type { Runner } from "../runner/runner.ts";

export interface OrphanComponents extends Pick<SchedulerContext, "logger"> {
  readonly pins?: PinsPort | undefined;
  readonly runner: Runner;
  readonly store: Pick<JobStore, "run">;
}

/** Kills and removes the runs whose records were lost with the database. Nobody could stop them, and a service would run twice. */
export async function removeOrphans({ logger, pins, runner, store }: OrphanComponents): Promise<void> {
  const orphans = (await runner.list()).filter((id) => isRunId(id) && store.run(id) === undefined);
  for (const id of orphans) {
    await runner.remove(id);
    await pins
      ?.release(id)
      .catch((error: unknown) => logger.warn({ error, run: id }, "Could not release a run's pins"));
  }
}

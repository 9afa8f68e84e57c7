export { openJobDatabase } from "../history/database.ts";
export type { DatabaseSource, JobDatabase } from "../history/sql.ts";
export { oldCopyWatch } from "../old-copy.ts";
export type { RunExit, Runner, RunRequest } from "../runner/runner.ts";
export { createScheduler } from "./create-scheduler.ts";
export { type Behaviour, SimulatedRunner, type SimulatedRunnerOptions } from "./simulated-runner.ts";

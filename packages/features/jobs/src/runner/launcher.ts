import type { RunSpec } from "./run-spec.ts";
import type { InputFile, RunnerCapabilities } from "./runner.ts";

/** Port: starts and removes supervisors. This is all that differs between a machine with systemd and one without. */
export interface Launcher {
  /** Has a subdirectory for each run, for files that need not survive a reboot. */
  readonly liveDirectory: string;
  /** Has a subdirectory for each run that has not been removed. May be the same as `liveDirectory`. */
  readonly stateDirectory: string;
  capabilities(): Promise<RunnerCapabilities>;
  /** See `Runner.warmUp`. */
  warmUp?(): void;
  /**
   * Resolves once the supervisor accepts commands, or has ended.
   *
   * @param currentSpec call it again after any long wait, because the run's deadline may have been extended meanwhile
   */
  launch(currentSpec: () => RunSpec, inputs: readonly InputFile[]): Promise<void>;
  /** Called whenever a run's result has been read. */
  noteEnd?(id: string): void;
  /** For a run whose supervisor is gone: ends what is left of it, and records an exit status. */
  settle(id: string): Promise<void>;
  pinsDirectory(id: string): Promise<string>;
  /** Deletes all directories of a run. */
  remove(id: string): Promise<void>;
}

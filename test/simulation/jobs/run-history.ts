import type { RunExit, RunRequest } from "@pi-controller/jobs/testing";
import type { SimulatedMachine } from "../world/simulated-machine.ts";

/** One execution on a machine, as its runner saw it. */
export interface Execution {
  readonly machine: SimulatedMachine;
  /** Changes when the machine loses power. */
  readonly bootId: string;
  readonly runId: string;
  /** Undefined unless the job runs anywhere. */
  readonly token: number | undefined;
  /** Undefined unless the job has a schedule. */
  readonly scheduledFor: string | undefined;
  /** Undefined while it runs. */
  exit: RunExit | undefined;
}

export function hasSucceeded({ exit }: Execution): boolean {
  return exit?.reason === "exited" && exit.exitCode === 0;
}

/** What has really run on the machines, whatever the peers believe. */
export class RunHistory {
  /** Called with each new execution, and the earlier ones of its job. */
  readonly watchers = new Set<(name: string, started: Execution, earlier: readonly Execution[]) => void>();
  readonly #lastStartsMs = new Map<SimulatedMachine, number>();
  readonly #byName = new Map<string, readonly Execution[]>();

  /** The executions of the job with this name, oldest first. */
  of(name: string): readonly Execution[] {
    return this.#byName.get(name) ?? [];
  }

  /** The machines that run something under a lock now. */
  holders(): readonly SimulatedMachine[] {
    const running = [...this.#byName.values()]
      .flat()
      .filter(({ exit, token }) => exit === undefined && token !== undefined);
    return [...new Set(running.map(({ machine }) => machine))];
  }

  /** On the world's clock; 0 if the machine has started nothing. */
  lastStartMs(machine: SimulatedMachine): number {
    return this.#lastStartsMs.get(machine) ?? 0;
  }

  started(machine: SimulatedMachine, request: RunRequest): void {
    const { PI_CONTROLLER_FENCING_TOKEN: token, PI_CONTROLLER_SCHEDULED_FOR: scheduledFor } =
      request.env ?? {};
    const execution = {
      machine,
      bootId: machine.clock.bootId,
      runId: request.id,
      token: token === undefined ? undefined : Number(token),
      scheduledFor,
      exit: undefined,
    };
    const name = jobNameOf(request);
    const earlier = this.of(name);
    this.#lastStartsMs.set(machine, machine.worldMs());
    this.#byName.set(name, [...earlier, execution]);
    for (const watcher of this.watchers) watcher(name, execution, earlier);
  }

  ended(request: RunRequest, exit: RunExit): void {
    const execution = this.of(jobNameOf(request)).findLast(({ runId }) => runId === request.id);
    if (execution !== undefined) execution.exit = exit;
  }
}

export function jobNameOf({ env }: RunRequest): string {
  return env?.["PI_CONTROLLER_JOB_NAME"] ?? "";
}

import type { ChildProcess } from "node:child_process";
import { setTimeout as delay } from "node:timers/promises";
import { exitCodeOfSignal } from "@pi-controller/cli-kit";
import { isGroupRunning, signalGroup } from "./process-group.ts";
import {
  type CommandLine,
  sharedClockMs,
  spawnWatchdog,
  type WatchdogOrder,
  type WatchdogReport,
} from "./watchdog.ts";

interface GuardedCommandOptions {
  /** Receives a sentence for the user. */
  readonly onProblem: (text: string) => void;
  /** The time between SIGTERM and SIGKILL for processes that outlive the command. */
  readonly graceMs: number;
}

const POLL_MS = 100;
/** As shells report them. */
const EXIT_NOT_FOUND = 127;
const EXIT_NOT_EXECUTABLE = 126;

/** A command in a process group of its own, which is killed at a deadline unless that is extended. */
export class GuardedCommand {
  readonly #command: CommandLine;
  readonly #options: GuardedCommandOptions;
  readonly #started = Promise.withResolvers<number>();
  readonly #exited = Promise.withResolvers<number>();
  readonly #overdue = Promise.withResolvers<void>();
  #watchdog: ChildProcess | undefined;
  #group: number | undefined;

  constructor(command: CommandLine, options: GuardedCommandOptions) {
    this.#command = command;
    this.#options = options;
  }

  /** Resolves if the deadline passes before `run` has ended. */
  get overdue(): Promise<void> {
    return this.#overdue.promise;
  }

  /**
   * Runs the command, and then stops what is left of its process group. Processes that cannot be stopped are waited for.
   *
   * @param deadlineMs on `performance.now()`
   * @returns the exit code as a shell reports it, once no process of the group is running
   * @throws if the watchdog fails before it has reported the start. The command may be running then
   */
  async run(deadlineMs: number): Promise<number> {
    const watchdog = spawnWatchdog()
      .on("message", (report: WatchdogReport) => this.#onReport(report))
      .on("error", (error) => this.#exited.reject(error))
      .on("disconnect", () => this.#onWatchdogGone());
    this.#watchdog = watchdog;
    this.#order({ deadlineMs: onSharedClock(deadlineMs), command: this.#command });
    const code = await this.#exited.promise;
    if (this.#group !== undefined) await this.#stopLeftovers(this.#group);
    this.#group = undefined;
    watchdog.kill("SIGKILL");
    return code;
  }

  /** @param deadlineMs on `performance.now()` */
  setDeadline(deadlineMs: number): void {
    this.#order({ deadlineMs: onSharedClock(deadlineMs) });
  }

  /** Signals the command and the processes that it has started, as soon as it runs. */
  signal(signal: NodeJS.Signals): void {
    void this.#started.promise.then((group) => {
      if (signalGroup(group, signal) !== "denied") return;
      this.#options.onProblem(
        `Cannot send ${signal} to process group ${group}, which belongs to another user`,
      );
    });
  }

  #order(order: WatchdogOrder): void {
    // Sending fails only if the watchdog is gone, which has a handler of its own.
    this.#watchdog?.send(order, () => {});
  }

  #onReport(report: WatchdogReport): void {
    switch (report.type) {
      case "started":
        this.#group = report.group;
        return this.#started.resolve(report.group);
      case "overdue":
        return this.#overdue.resolve();
      case "exited":
        return this.#exited.resolve(report.code ?? exitCodeOfSignal(report.signal));
      case "failed": {
        const reason = { ENOENT: "not found", EACCES: "permission denied" }[report.code] ?? report.code;
        this.#options.onProblem(`Cannot run ${this.#command.program}: ${reason}`);
        return this.#exited.resolve(report.code === "ENOENT" ? EXIT_NOT_FOUND : EXIT_NOT_EXECUTABLE);
      }
    }
  }

  /** Nothing enforces the deadline any more, so the command must not go on. */
  #onWatchdogGone(): void {
    if (this.#group === undefined) return this.#exited.reject(new Error("The command's watchdog has failed"));
    this.signal("SIGKILL");
    this.#exited.resolve(exitCodeOfSignal("SIGKILL"));
  }

  async #stopLeftovers(group: number): Promise<void> {
    if (signalGroup(group, 0) === "gone") return;
    this.signal("SIGTERM");
    await waitForEnd(group, this.#options.graceMs);
    this.signal("SIGKILL");
    await waitForEnd(group, Number.POSITIVE_INFINITY);
  }
}

function onSharedClock(timeMs: number): number {
  return sharedClockMs() + timeMs - performance.now();
}

async function waitForEnd(group: number, timeoutMs: number): Promise<void> {
  const untilMs = performance.now() + timeoutMs;
  do await delay(POLL_MS);
  while (isGroupRunning(group) && performance.now() < untilMs);
}

import { existsSync } from "node:fs";
import { join } from "node:path";
import { findHeaderChip } from "@pi-controller/hardware/gpio-chips";
import { HEADER_CHIP } from "@pi-controller/hardware/schemas";
import { type Clock, type Logger, SerialQueue } from "@pi-controller/runtime";
import { MeshError, parseInput } from "@pi-controller/schema";
import { hasSupervisor, sendCommand, writeInput } from "./control-pipe.ts";
import { DirectoryWatch } from "./directory-watch.ts";
import type { Launcher } from "./launcher.ts";
import { resolveLimits } from "./limits.ts";
import { directoryBytes, LOST, listOutputFiles, namesAfter, readExit, readSegment } from "./run-files.ts";
import { machineSeconds, type RunSpec, runIdSchema, runSpecSchema, terminalSizeSchema } from "./run-spec.ts";
import {
  DEADLINE_MARGIN_MS,
  type OutputFile,
  type OutputPage,
  type RunExit,
  type Runner,
  type RunnerCapabilities,
  type RunRequest,
  type RunSignal,
  type TerminalSize,
} from "./runner.ts";

export interface SupervisedRunnerComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly launcher: Launcher;
  /** Set on a real machine whose runs have the peer's own user. */
  readonly lacksSandbox?: boolean;
}

/** How often to check that a supervisor is still there. An orderly end is noticed at once. */
const CHECK_MS = 2_000;
/** In hexadecimal, this fits into one command. */
const INPUT_BYTES = 2_000;

/** Executes each run under job-supervisor.pl. All state is in files, so a restarted peer picks up where the last one left off. */
export class SupervisedRunner implements Runner {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #launcher: Launcher;
  readonly #lacksSandbox: boolean;
  readonly #launches = new Map<string, Promise<void>>();
  /** Deadlines that were extended during a launch, which can wait in a queue for longer than a lease lasts. */
  readonly #extensions = new Map<string, number>();
  /** Keeps terminal input in order when it has to wait. */
  readonly #input = new SerialQueue();

  constructor({ clock, lacksSandbox = false, launcher, logger }: SupervisedRunnerComponents) {
    this.#clock = clock;
    this.#logger = logger;
    this.#launcher = launcher;
    this.#lacksSandbox = lacksSandbox;
  }

  capabilities(): Promise<RunnerCapabilities> {
    return this.#launcher.capabilities();
  }

  async hasDeviceFile(path: string): Promise<boolean> {
    return existsSync(path) || (path === HEADER_CHIP && (await findHeaderChip()) !== undefined);
  }

  warmUp(): void {
    this.#launcher.warmUp?.();
  }

  async start(request: RunRequest): Promise<void> {
    const { id, inputs = [] } = request;
    if (request.needsSandbox === true && this.#lacksSandbox) {
      const problem =
        "It needs the sandbox, and so a node with systemd and the Debian package of Pi-Controller";
      throw new MeshError("FAILED_PRECONDITION", problem, {
        manual: "reference/job-sandbox#without-systemd",
      });
    }
    if (this.#launches.has(id)) return this.#launches.get(id);
    if (["started", "exit"].some((name) => existsSync(join(this.#state(id), name)))) return;
    const currentSpec = () =>
      this.#specOf({ ...request, deadlineMs: this.#extensions.get(id) ?? request.deadlineMs });
    const launch = this.#launcher.launch(currentSpec, inputs);
    this.#launches.set(id, launch);
    await launch.finally(() => {
      this.#launches.delete(id);
      this.#extensions.delete(id);
    });
  }

  async extend(id: string, deadlineMs: number): Promise<void> {
    if (this.#launches.has(id)) this.#extensions.set(id, deadlineMs);
    await this.#send(id, `deadline ${this.#killAtSeconds(deadlineMs).toFixed(3)}`);
  }

  signal(id: string, signal: RunSignal): Promise<void> {
    return this.#send(id, `signal ${signal}`);
  }

  stop(id: string): Promise<void> {
    return this.#send(id, "stop");
  }

  async write(id: string, data: Uint8Array): Promise<void> {
    await this.#input.run(async () => {
      for (let at = 0; at < data.length; at += INPUT_BYTES) {
        await this.#send(id, `input ${Buffer.from(data.subarray(at, at + INPUT_BYTES)).toString("hex")}`);
      }
    });
  }

  async feed(id: string, data: Uint8Array, isLast: boolean): Promise<number> {
    await this.#launched(id);
    const accepted = writeInput(this.#live(id), data);
    if (isLast && accepted === data.length) await this.#send(id, "end-input");
    return accepted;
  }

  releaseOutput(id: string, cursor: number): Promise<void> {
    return this.#send(id, `release ${cursor}`);
  }

  async resize(id: string, size: TerminalSize): Promise<void> {
    const { columns, rows } = parseInput(terminalSizeSchema, size, "terminal size");
    await this.#send(id, `resize ${columns} ${rows}`);
  }

  async waitUntilDead(id: string, signal?: AbortSignal): Promise<void> {
    // The live directory changes with all output. This one changes right after the status is written.
    using watch = new DirectoryWatch(this.#clock, [this.#state(id)]);
    while ((await this.#exitOf(id)) === undefined && !existsSync(join(this.#live(id), "status"))) {
      await watch.sleep(CHECK_MS, signal);
    }
  }

  async wait(id: string, signal?: AbortSignal): Promise<RunExit> {
    using watch = new DirectoryWatch(this.#clock, [this.#state(id)]);
    for (;;) {
      const exit = await this.#exitOf(id);
      if (exit !== undefined) {
        this.#launcher.noteEnd?.(id);
        return exit;
      }
      await watch.sleep(CHECK_MS, signal);
    }
  }

  async readOutput(id: string, cursor: number, waitMs: number, signal?: AbortSignal): Promise<OutputPage> {
    const untilMs = this.#clock.monotonic() + waitMs;
    using watch = new DirectoryWatch(this.#clock, [this.#live(id), this.#state(id)]);
    for (;;) {
      // In this order, because output that is read after the end is complete.
      const hasEnded = (await this.#exitOf(id)) !== undefined;
      const isInRam = !hasEnded || existsSync(join(this.#live(id), "private-output"));
      const page = await readSegment(isInRam ? this.#live(id) : this.#state(id), cursor);
      // Output that seems to be missing may just have been moved to the disk.
      if (!hasEnded && page.skippedBytes > 0 && (await this.#exitOf(id)) !== undefined) continue;
      if (page.chunks.length > 0) return { ...page, isEnd: false };
      const leftMs = untilMs - this.#clock.monotonic();
      if (hasEnded || leftMs <= 0) return { ...page, isEnd: hasEnded };
      await watch.sleep(Math.min(leftMs, CHECK_MS), signal);
    }
  }

  async outputFiles(id: string): Promise<readonly OutputFile[]> {
    return listOutputFiles(this.#state(id));
  }

  async storedBytes(id: string): Promise<number> {
    return directoryBytes(this.#state(id));
  }

  async pinsDirectory(id: string): Promise<string> {
    return this.#launcher.pinsDirectory(checked(id));
  }

  async list(): Promise<readonly string[]> {
    // The spare sandbox has a directory here too, under a name that no run can have.
    return (await namesAfter(this.#launcher.stateDirectory, "")).filter(
      (name) => runIdSchema.safeParse(name).success,
    );
  }

  async remove(id: string): Promise<void> {
    await this.signal(id, "SIGKILL");
    await this.wait(id);
    await this.#launcher.remove(id);
  }

  /** @returns undefined while any of the run's processes may be alive */
  async #exitOf(id: string): Promise<RunExit | undefined> {
    await this.#launched(id);
    const state = this.#state(id);
    if (!existsSync(this.#live(id)) && !existsSync(state)) return LOST;
    // In this order, because a supervisor records the result before it goes.
    const isSupervised = hasSupervisor(this.#live(id));
    const exit = await readExit(state);
    if (exit !== undefined || isSupervised) return exit;
    try {
      await this.#launcher.settle(id);
      return await readExit(state);
    } catch (error) {
      this.#logger.warn({ error, run: id }, "Could not clean up after a run whose supervisor exited");
      return undefined;
    }
  }

  async #send(id: string, command: string): Promise<void> {
    await this.#launched(id);
    await sendCommand(this.#clock, this.#live(id), command);
  }

  async #launched(id: string): Promise<void> {
    // A failure is reported to the caller of `start`.
    await this.#launches.get(id)?.catch(() => undefined);
  }

  #specOf(request: RunRequest): RunSpec {
    const { asRoot = false, deadlineMs, hasPins = false, inputs = [], journalName, outputs = [] } = request;
    const { masksItself = false, secrets = {} } = request;
    const spec = {
      id: request.id,
      program: request.program,
      env: { ...request.env, ...secrets },
      limits: resolveLimits(request),
      timeLimitMs: request.timeLimitMs,
      killAtSeconds: deadlineMs === undefined ? undefined : this.#killAtSeconds(deadlineMs),
      inputs: inputs.map(({ name }) => name),
      outputs,
      asRoot,
      terminal: request.terminal,
      isPiped: request.isPiped,
      hasPins,
      deviceFiles: request.deviceFiles,
      directory: request.directory,
      secretNames: masksItself ? [] : Object.keys(secrets),
      isPrivate: masksItself && Object.keys(secrets).length > 0,
      journalName,
    };
    return parseInput(runSpecSchema, spec, "run");
  }

  #killAtSeconds(deadlineMs: number): number {
    // The machine's clock is read first, so that a pause between the two readings makes the result earlier, never later.
    const nowSeconds = machineSeconds();
    return Math.max(nowSeconds + (deadlineMs - DEADLINE_MARGIN_MS - this.#clock.monotonic()) / 1_000, 0);
  }

  #live(id: string): string {
    return join(this.#launcher.liveDirectory, checked(id));
  }

  #state(id: string): string {
    return join(this.#launcher.stateDirectory, checked(id));
  }
}

function checked(id: string): string {
  return parseInput(runIdSchema, id, "run id");
}

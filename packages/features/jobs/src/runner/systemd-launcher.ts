import { join } from "node:path";
import type { RootClient } from "@pi-controller/hosts";
import { SerialQueue } from "@pi-controller/runtime";
import type { jobActions } from "../root/index.ts";
import { LIVE_DIRECTORY, SPARE, STATE_DIRECTORY } from "../root/places.ts";
import { sendCommand } from "./control-pipe.ts";
import type { Launcher } from "./launcher.ts";
import type { RunSpec } from "./run-spec.ts";
import type { InputFile, RunnerCapabilities } from "./runner.ts";
import { sandboxShapeOf } from "./spare.ts";
import { SpareKeeper, type SpareKeeperComponents } from "./spare-keeper.ts";

/** One for each of a Pi's cores. */
const PARALLEL_STARTS = 4;

export interface SystemdLauncherComponents extends SpareKeeperComponents {
  readonly root: RootClient<typeof jobActions>;
}

/** Starts runs as transient systemd units, through the root helper. */
export class SystemdLauncher implements Launcher {
  readonly liveDirectory: string;
  readonly stateDirectory: string;
  readonly #root: RootClient<typeof jobActions>;
  readonly #spares: SpareKeeper;
  // The helper takes only 16 calls at a time, for all features. With separate queues, slow calls do not hold up starts.
  readonly #starts = Array.from({ length: PARALLEL_STARTS }, () => new SerialQueue());
  readonly #uploads = new SerialQueue();
  readonly #cleanups = new SerialQueue();
  /** Changes only with a reboot. */
  #hasMemoryCgroup: boolean | undefined;
  #isWarmingUp = false;

  /** @param fileSystem where this process sees the machine's `/` */
  constructor(components: SystemdLauncherComponents, fileSystem = "/") {
    this.#root = components.root;
    this.#spares = new SpareKeeper(components);
    this.liveDirectory = join(fileSystem, LIVE_DIRECTORY);
    this.stateDirectory = join(fileSystem, STATE_DIRECTORY);
    const { clock, logger, signal } = components;
    // Through its pipe, because the helper may be stopping too.
    signal.addEventListener("abort", () => {
      sendCommand(clock, join(this.liveDirectory, SPARE), "stop").catch((error: unknown) =>
        logger.debug({ error }, "Could not stop the spare sandbox"),
      );
    });
  }

  async capabilities(): Promise<RunnerCapabilities> {
    this.#hasMemoryCgroup ??= await this.#root.hasMemoryCgroup();
    return {
      enforcesLimits: this.#hasMemoryCgroup,
      hasPodman: await this.#root.hasPodman(),
      allowsRoot: await this.#root.allowsRootJobs(),
    };
  }

  warmUp(): void {
    if (this.#isWarmingUp || this.#spares.isActive) return;
    this.#isWarmingUp = true;
    // Any call makes systemd start the helper, and the helper load the actions of jobs. `launch` reports failures.
    void this.#root
      .hasSpareSandbox()
      .catch(() => undefined)
      .finally(() => {
        this.#isWarmingUp = false;
      });
  }

  async launch(currentSpec: () => RunSpec, inputs: readonly InputFile[]): Promise<void> {
    const spec = currentSpec();
    const { id } = spec;
    for (const { name, path, sha256 } of inputs) {
      await this.#uploads.run(() => this.#root.addRunInput({ id, name, file: { path, sha256 } }));
    }
    const shape = sandboxShapeOf(spec);
    if (shape !== undefined) await this.#spares.awaitSpare(shape);
    await this.#nextStartQueue().run(() => this.#root.startRun(currentSpec()));
    if (shape !== undefined) this.#spares.noteRun(id, shape);
  }

  noteEnd(id: string): void {
    this.#spares.noteEnd(id);
  }

  async settle(id: string): Promise<void> {
    await this.#cleanups.run(() => this.#root.settleRun(id));
  }

  pinsDirectory(id: string): Promise<string> {
    return this.#nextStartQueue().run(() => this.#root.createRunPinsDirectory(id));
  }

  async remove(id: string): Promise<void> {
    await this.#cleanups.run(() => this.#root.removeRun(id));
  }

  #nextStartQueue(): SerialQueue {
    const queue = this.#starts.shift() ?? new SerialQueue();
    this.#starts.push(queue);
    return queue;
  }
}

import { isDeepStrictEqual } from "node:util";
import type { RootClient } from "@pi-controller/hosts";
import { type Clock, type Logger, SingleTimer } from "@pi-controller/runtime";
import type { jobActions } from "../root/index.ts";
import type { SandboxShape } from "./spare.ts";

/** The next spare waits for the end of a run only this long. */
const SHORT_RUN_MS = 250;
/** By this time after a run's end, its result has reached the client, so preparing takes no CPU time from it. */
const DELIVERY_MS = 250;
/** Runs that follow each other this closely would miss a spare that waits for the delivery. */
const BACK_TO_BACK_MS = 750;
/** The root helper exits after 30 idle seconds, and starting it takes as long as building a sandbox. */
const CHECK_MS = 20_000;

export interface SpareKeeperComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly root: Pick<
    RootClient<typeof jobActions>,
    "dropSpareSandbox" | "hasSpareSandbox" | "prepareSpareSandbox"
  >;
  /** Aborts when the peer stops. */
  readonly signal: AbortSignal;
}

/** Has the root helper prepare a sandbox after each run, and keeps the helper running for as long as that spare waits. */
export class SpareKeeper {
  readonly #components: SpareKeeperComponents;
  readonly #preparation: SingleTimer;
  readonly #check: SingleTimer;
  /** The shape of the latest run, until a spare is requested for it. */
  #wanted: SandboxShape | undefined;
  #preparing: { readonly shape: SandboxShape; readonly done: Promise<void>; isAwaited: boolean } | undefined;
  /** The latest run, until it ends. */
  #latest: { readonly id: string; readonly isBackToBack: boolean } | undefined;
  /** When the latest run started or ended, on the monotonic clock. */
  #activeAtMs = Number.NEGATIVE_INFINITY;

  constructor(components: SpareKeeperComponents) {
    this.#components = components;
    this.#preparation = new SingleTimer(components.clock, () => this.#prepare());
    this.#check = new SingleTimer(components.clock, () => void this.#checkSpare());
    components.signal.addEventListener("abort", () => {
      this.#preparation.cancel();
      this.#check.cancel();
    });
  }

  /** Whether a spare is planned, being built or waiting, which keeps the root helper running. */
  get isActive(): boolean {
    return this.#wanted !== undefined || this.#preparing !== undefined || this.#check.isSet;
  }

  /** Waits for a spare of this shape that is half built, unless another run does so already. Never rejects. */
  async awaitSpare(shape: SandboxShape): Promise<void> {
    const preparing = this.#preparing;
    if (preparing === undefined || preparing.isAwaited || !isDeepStrictEqual(preparing.shape, shape)) return;
    preparing.isAwaited = true;
    await preparing.done;
  }

  /** Call it once a run of this shape has started. */
  noteRun(id: string, shape: SandboxShape): void {
    const nowMs = this.#components.clock.monotonic();
    this.#latest = { id, isBackToBack: nowMs - this.#activeAtMs < BACK_TO_BACK_MS };
    this.#activeAtMs = nowMs;
    this.#wanted = shape;
    this.#check.cancel();
    this.#scheduleNext();
  }

  /** Call it once any run has ended. */
  noteEnd(id: string): void {
    const { clock, signal } = this.#components;
    if (this.#latest?.id !== id) return;
    const { isBackToBack } = this.#latest;
    this.#latest = undefined;
    this.#activeAtMs = clock.monotonic();
    if (signal.aborted || this.#wanted === undefined || this.#preparing !== undefined) return;
    this.#preparation.set(isBackToBack ? 0 : DELIVERY_MS);
  }

  #scheduleNext(): void {
    if (this.#components.signal.aborted || this.#preparing !== undefined) return;
    if (this.#wanted === undefined) this.#check.set(CHECK_MS);
    else this.#preparation.ensure(SHORT_RUN_MS);
  }

  #prepare(): void {
    const { logger, root } = this.#components;
    const shape = this.#wanted;
    if (shape === undefined) return;
    this.#wanted = undefined;
    const done = root
      .prepareSpareSandbox(shape)
      .catch((error: unknown) => {
        // Runs start without a spare too. During an upgrade, the helper may not know the action.
        logger.debug({ error }, "Could not prepare a sandbox");
        return false;
      })
      .then((hasSpare) => {
        this.#preparing = undefined;
        if (hasSpare || this.#wanted !== undefined) this.#scheduleNext();
      });
    this.#preparing = { shape, done, isAwaited: false };
  }

  async #checkSpare(): Promise<void> {
    const { logger, root } = this.#components;
    try {
      if (await root.hasSpareSandbox()) this.#scheduleNext();
      else await root.dropSpareSandbox();
    } catch (error) {
      logger.debug({ error }, "Could not check the spare sandbox");
    }
  }
}

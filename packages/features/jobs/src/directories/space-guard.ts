import { type Clock, type Logger, repeat, SerialQueue, type Timer } from "@pi-controller/runtime";
import type { DirectoryStore, DiskSpace } from "./store.ts";

const CHECK_EVERY_MS = 10_000;
/** The fractions of the disk that are free when a growing directory is reported, and when its runs are stopped. */
const [LOW, CRITICAL] = [0.15, 0.05];
/** Measuring is slow, so it waits until the disk has lost this much. A directory that has grown by less is not to blame. */
const STEP_BYTES = 8 * 2 ** 20;
const REPORT_EVERY_MS = 86_400_000;

export interface SpaceGuardComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly store: Pick<DirectoryStore, "measure" | "space">;
  /** The directories that runs are using. */
  readonly keysInUse: () => readonly string[];
  readonly onGrowing: (key: string, bytes: number, space: DiskSpace) => void;
  readonly onCritical: (key: string, bytes: number) => void;
}

/** Notices a job that is filling the disk through its directory. While the disk has room, a check costs one system call. */
export class SpaceGuard {
  readonly #components: SpaceGuardComponents;
  readonly #checks = new SerialQueue();
  /** Each directory's last measured size, and the free space at that time. Kept only while the disk is low on space. */
  readonly #measured = new Map<string, { readonly bytes: number; readonly freeBytes: number }>();
  readonly #reportedAtMs = new Map<string, number>();
  #timer: Timer | undefined;

  constructor(components: SpaceGuardComponents) {
    this.#components = components;
  }

  /** Call it when a run starts or stops using a directory. It checks that directory now, since a run may be shorter than the interval. */
  update(key: string): void {
    const { clock, keysInUse, logger } = this.#components;
    const warn = (error: unknown): void =>
      logger.warn({ error }, "Could not check the size of a job's directory");
    this.#checks.run(() => this.#check([key])).catch(warn);
    if (keysInUse().length === 0) this.stop();
    else
      this.#timer ??= repeat(
        clock,
        CHECK_EVERY_MS,
        () => this.#checks.run(() => this.#check(keysInUse())),
        warn,
      );
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  async #check(keys: readonly string[]): Promise<void> {
    const { onCritical, store } = this.#components;
    const space = await store.space();
    const { freeBytes, totalBytes } = space;
    if (freeBytes >= LOW * totalBytes) return this.#measured.clear();
    for (const key of keys) {
      const before = this.#measured.get(key);
      if (before !== undefined && Math.abs(before.freeBytes - freeBytes) < STEP_BYTES) continue;
      const bytes = await store.measure(key);
      const hasGrown = before !== undefined && bytes - before.bytes >= STEP_BYTES;
      // Slow growth adds up over several checks.
      this.#measured.set(key, {
        bytes: hasGrown ? bytes : Math.min(bytes, before?.bytes ?? bytes),
        freeBytes,
      });
      // A directory that has taken more than is left may have done so before its first measurement.
      if (hasGrown || bytes > freeBytes) this.#report(key, bytes, space);
      if (hasGrown && freeBytes < CRITICAL * totalBytes) onCritical(key, bytes);
    }
  }

  #report(key: string, bytes: number, space: DiskSpace): void {
    const { clock, onGrowing } = this.#components;
    const nowMs = clock.monotonic();
    if (nowMs - (this.#reportedAtMs.get(key) ?? Number.NEGATIVE_INFINITY) < REPORT_EVERY_MS) return;
    this.#reportedAtMs.set(key, nowMs);
    onGrowing(key, bytes, space);
  }
}

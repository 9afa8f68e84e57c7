import type { TransferOptions } from "@pi-controller/files";
import type { Logger } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ReleaseTransfer } from "../contract/k3s-release.ts";

/** The number of concurrent transfers on this node. */
const MAX_RUNNING = 8;
/** The number of queued transfers. */
const MAX_WAITING = 32;
/** Finished transfers stay listed up to this number. */
const MAX_SHOWN = 20;

export type NewTransfer = Pick<ReleaseTransfer, "version" | "fileName" | "source" | "totalBytes">;

/** Lets a transfer report its progress, and be cancelled when the peer stops. */
export interface RunningTransfer extends Required<TransferOptions> {
  readonly onSize: (totalBytes: number | null) => void;
}

type TransferWork<T = unknown> = (running: RunningTransfer) => Promise<T>;

interface Waiting {
  readonly transfer: NewTransfer;
  readonly work: TransferWork;
}

/** Runs and lists the transfers of release files into this node. */
export class ReleaseTransfers {
  readonly #logger: Logger;
  readonly #stopping = new AbortController();
  readonly #running = new Set<Promise<unknown>>();
  #waiting: readonly Waiting[] = [];
  /** The latest first. */
  #transfers: readonly ReleaseTransfer[] = [];

  constructor(components: { readonly logger: Logger }) {
    this.#logger = components.logger;
  }

  list(): readonly ReleaseTransfer[] {
    return this.#transfers;
  }

  /** Whether a file of this version is being transferred, or waits for its turn. */
  isTransferring(version: string): boolean {
    return this.#transfers.some((each) => each.version === version && !hasEnded(each));
  }

  /**
   * Runs a transfer and tracks its progress.
   *
   * @throws MeshError ABORTED if the same file is already being transferred, RESOURCE_EXHAUSTED; whatever `work` throws
   */
  async run<T>(transfer: NewTransfer, work: TransferWork<T>): Promise<T> {
    if (this.#isComing(transfer)) {
      throw new MeshError(
        "ABORTED",
        `${transfer.fileName} of ${transfer.version} is already being transferred`,
      );
    }
    if (this.#running.size >= MAX_RUNNING) throw tooMany();
    return this.#run(transfer, work);
  }

  /**
   * Queues transfers to run in the background. Files that are already being transferred are skipped.
   *
   * @returns the transfers of these files, without any earlier ones of other files
   * @throws MeshError RESOURCE_EXHAUSTED if the queue is full; then none of them is queued
   */
  begin(transfers: readonly Waiting[]): ReleaseTransfer[] {
    const further = transfers.filter(({ transfer }) => !this.#isComing(transfer));
    if (this.#waiting.length + further.length > MAX_WAITING) throw tooMany();
    for (const { transfer } of further) this.#show({ ...transfer, state: "waiting" });
    this.#waiting = [...this.#waiting, ...further];
    this.#beginNext();
    return this.#transfers.filter((each) => transfers.some(({ transfer }) => isSameFile(each, transfer)));
  }

  async stop(): Promise<void> {
    this.#waiting = [];
    this.#stopping.abort(new MeshError("CANCELLED", "The peer is shutting down"));
    await Promise.allSettled(this.#running);
  }

  #beginNext(): void {
    while (this.#running.size < MAX_RUNNING) {
      const [next, ...others] = this.#waiting;
      if (next === undefined) return;
      this.#waiting = others;
      this.#run(next.transfer, next.work).catch(() => {
        // The list of transfers shows the error.
      });
    }
  }

  async #run<T>(transfer: NewTransfer, work: TransferWork<T>): Promise<T> {
    this.#show({ ...transfer, state: "running" });
    const update = (change: Partial<ReleaseTransfer>) => {
      this.#transfers = this.#transfers.map((each) =>
        isSameFile(each, transfer) ? { ...each, ...change } : each,
      );
    };
    const done = work({
      signal: this.#stopping.signal,
      onSize: (totalBytes) => update({ totalBytes }),
      onProgress: (doneBytes) => update({ doneBytes }),
    });
    this.#running.add(done);
    try {
      const result = await done;
      update({ state: "done" });
      return result;
    } catch (error) {
      const isKnown = error instanceof MeshError;
      update({
        state: "failed",
        reason: isKnown ? error.message : "Internal error: see the log of this node",
      });
      if (!isKnown) {
        const { fileName, version } = transfer;
        this.#logger.error({ error, fileName, version }, "Failed to transfer a K3s file");
      }
      throw error;
    } finally {
      this.#running.delete(done);
      this.#beginNext();
    }
  }

  #isComing(transfer: NewTransfer): boolean {
    return this.#transfers.some((each) => isSameFile(each, transfer) && !hasEnded(each));
  }

  #show(transfer: NewTransfer & Pick<ReleaseTransfer, "state">): void {
    const others = this.#transfers.filter((each) => !isSameFile(each, transfer));
    const shown = [{ ...transfer, doneBytes: 0, reason: null }, ...others];
    this.#transfers = shown.filter((each, index) => index < MAX_SHOWN || !hasEnded(each));
  }
}

function isSameFile(a: NewTransfer, b: NewTransfer): boolean {
  return a.version === b.version && a.fileName === b.fileName;
}

function hasEnded({ state }: ReleaseTransfer): boolean {
  return state === "done" || state === "failed";
}

function tooMany(): MeshError {
  return new MeshError("RESOURCE_EXHAUSTED", "Too many transfers are in progress: try again later", {
    retryAfterMs: 30_000,
  });
}

import {
  Reconciler,
  type ReconcilerComponents,
  rendezvousOrder,
  type Service,
  Subscriptions,
  type Unsubscribe,
} from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { FileStore, StoredFile } from "./file-store.ts";

export interface FileCopiesComponents extends ReconcilerComponents {
  readonly files: Pick<FileStore, "holders">;
  readonly nodes: { readonly self: NodeId; all(): readonly NodeId[]; isAlive(node: NodeId): boolean };
  /** Calls back when the members change. */
  readonly trust: { observe(listener: () => void): Unsubscribe };
}

export interface FileCopiesOptions<File extends StoredFile> {
  /** What the files are, for the log. */
  readonly name: string;
  /** The files that the mesh must not lose. List only signed ones, or any member could fill the others' disks. */
  readonly wanted: () => readonly File[];
  /** Stores a file on this node. The caller removes it once it is no longer wanted. */
  readonly fetch: (file: File, signal: AbortSignal) => Promise<unknown>;
}

const COPIES = 3;
/** Long enough to hear which nodes have a file, so that a node that has just started makes no needless copy. */
const SETTLE_MS = 30_000;
/** The chosen node may have a full disk, or a release that makes no copies. Each time this passes, one more node steps in. */
const PATIENCE_MS = 1_800_000;
const RETRY = { initialMs: SETTLE_MS, maximumMs: 600_000, jitterFraction: 0.2 } as const;

/** Keeps uploaded files on three nodes, including nodes that join later, so that none depends on the node that received it. */
export class FileCopies<File extends StoredFile> implements Service {
  readonly name: string;
  readonly #components: FileCopiesComponents;
  readonly #options: FileCopiesOptions<File>;
  readonly #reconciler: Reconciler;
  readonly #subscriptions = new Subscriptions();
  readonly #stopping = new AbortController();
  /** When this node first saw that each file needs another copy and can be fetched, on the monotonic clock. */
  #waitingSinceMs = new Map<string, number>();

  constructor(components: FileCopiesComponents, options: FileCopiesOptions<File>) {
    this.name = `copies of ${options.name}`;
    this.#components = components;
    this.#options = options;
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#pass(),
      failureMessage: `Could not make ${this.name}`,
      debounceMs: SETTLE_MS,
      retry: RETRY,
    });
  }

  async start(): Promise<void> {
    this.#subscriptions.add(
      this.#components.trust.observe(() => {
        if (this.#options.wanted().length > 0) this.trigger();
      }),
    );
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reconciler.stop();
    this.#stopping.abort();
    await this.#reconciler.settled();
  }

  /** Call it when there may be new files. */
  trigger(): void {
    this.#reconciler.trigger();
  }

  async #pass(): Promise<void> {
    const { clock, files, nodes } = this.#components;
    const { signal } = this.#stopping;
    const failures: unknown[] = [];
    const earlier = this.#waitingSinceMs;
    this.#waitingSinceMs = new Map();
    for (const file of this.#options.wanted()) {
      const holders = files.holders(file.sha256);
      if (signal.aborted || holders.includes(nodes.self) || holders.length >= COPIES) continue;
      if (!holders.some((node) => nodes.isAlive(node))) {
        this.#reconciler.retryLater();
        continue;
      }
      const sinceMs = earlier.get(file.sha256) ?? clock.monotonic();
      this.#waitingSinceMs.set(file.sha256, sinceMs);
      // One file that cannot be fetched must not hold up the others.
      if (this.#isChosen(file, holders, clock.monotonic() - sinceMs))
        await this.#options.fetch(file, signal).catch((error: unknown) => failures.push(error));
      else this.#reconciler.retryLater();
    }
    if (failures.length > 0 && !signal.aborted) throw failures[0];
  }

  /** Every node ranks the candidates in the same way, so they need not talk to each other. */
  #isChosen({ sha256 }: StoredFile, holders: readonly NodeId[], waitedMs: number): boolean {
    const { nodes } = this.#components;
    const candidates = nodes.all().filter((node) => nodes.isAlive(node) && !holders.includes(node));
    return rendezvousOrder(`${sha256}/`, candidates)
      .slice(0, COPIES - holders.length + Math.floor(waitedMs / PATIENCE_MS))
      .includes(nodes.self);
  }
}

import { mkdir, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Vault } from "@pi-controller/feature/state";
import {
  attemptEach,
  type Clock,
  Emitter,
  errorCode,
  ifThere,
  type Logger,
  type NodeClock,
  SerialQueue,
  type Service,
  type Unsubscribe,
  writePrivateFile,
} from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { Sweeper } from "../files/sweeper.ts";
import { type Deposit, depositSchema, MAX_EXTRA_LOCKS } from "./messages.ts";

export interface DepositStoreComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly trust: { readonly clock: Pick<NodeClock, "retentionNow"> };
  readonly vault: Vault;
  /** Whether a job that this node knows still names these secrets. */
  readonly isNeeded: (digest: string) => boolean;
  /** Whether the one-off job that has this lock has finished. */
  readonly hasFinished: (lock: string) => Promise<boolean>;
}

export const MAX_DEPOSITS = 2_048;

/** The secrets and shares on this node's disk: one sealed file each, named by the digest, and deleted when no job needs it. */
export class DepositStore implements Service {
  readonly name = "job secrets";
  readonly #components: DepositStoreComponents;
  readonly #directory: string;
  readonly #fileNames = new Set<string>();
  readonly #changes = new SerialQueue();
  readonly #sweeps = new SerialQueue();
  readonly #sweeper: Sweeper;
  readonly #changed: Emitter<void>;
  #isListed = false;
  #isStopped = false;

  /** @param directory created on first use */
  constructor(components: DepositStoreComponents, directory: string) {
    this.#components = components;
    this.#directory = directory;
    this.#changed = new Emitter((error) =>
      components.logger.error({ error }, "A listener for job secrets failed"),
    );
    this.#sweeper = new Sweeper(components, () => this.#sweeps.run(() => this.#sweep()));
  }

  /** Never rejects: secrets that cannot be read must not keep the peer, and its pins, from starting. */
  async start(): Promise<void> {
    await this.#list().catch((error: unknown) =>
      this.#components.logger.warn({ error }, "Could not list the secrets of jobs"),
    );
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#sweeper.stop();
    await this.#sweeps.drained();
    await this.#changes.drained();
  }

  /** Calls back when a deposit has been stored or deleted. */
  observe(listener: () => void): Unsubscribe {
    return this.#changed.on(listener);
  }

  get isEmpty(): boolean {
    return this.#fileNames.size === 0;
  }

  /**
   * @returns undefined if there is none
   * @throws MeshError UNAVAILABLE if its file cannot be read; DATA_LOSS if it is damaged
   */
  async get(digest: string): Promise<Deposit | undefined> {
    await this.#list();
    if (!this.#fileNames.has(digest)) return undefined;
    const sealed = await ifThere(readFile(join(this.#directory, digest), "utf8")).catch(throwUnreadable);
    if (sealed === undefined) return undefined;
    try {
      return depositSchema.parse(JSON.parse(this.#components.vault.open(sealed)));
    } catch {
      // Without the error, which could quote the contents.
      throw new MeshError("DATA_LOSS", "The file with the job's secrets is damaged");
    }
  }

  /** Like `get`, for callers that replace or skip a damaged deposit. An unreadable one may be intact, so that still throws. */
  getIfIntact(digest: string): Promise<Deposit | undefined> {
    return this.get(digest).catch((error: unknown) => {
      if (errorCode(error) !== "DATA_LOSS") throw error;
      return undefined;
    });
  }

  /**
   * Stores a deposit durably. The first one for a digest stays: digests are public, and a later deposit could widen the
   * audience or destroy the share.
   *
   * @throws MeshError RESOURCE_EXHAUSTED; file system errors
   */
  add(deposit: Deposit): Promise<void> {
    return this.#changes.run(async () => {
      await this.#list();
      if (!this.#fileNames.has(deposit.digest)) await this.#write(deposit);
    });
  }

  /** Like `add`, but also changes an existing deposit. */
  update(digest: string, change: (current: Deposit | undefined) => Deposit): Promise<void> {
    return this.#changes.run(async () => this.#write(change(await this.getIfIntact(digest))));
  }

  /** Adds to a deposit's `extraLocks`, and drops the oldest beyond their limit. Does nothing without that deposit. */
  admit(digest: string, lock: string): Promise<void> {
    return this.#changes.run(async () => {
      const deposit = await this.get(digest);
      if (deposit === undefined) return;
      await this.#write({
        ...deposit,
        extraLocks: [...(deposit.extraLocks ?? []), lock].slice(-MAX_EXTRA_LOCKS),
      });
    });
  }

  async #list(): Promise<void> {
    if (this.#isListed) return;
    const names = await ifThere(readdir(this.#directory)).catch(throwUnreadable);
    for (const name of names ?? []) this.#fileNames.add(name);
    this.#isListed = true;
    if (this.#fileNames.size > 0) this.#sweeper.schedule();
  }

  async #write(deposit: Deposit): Promise<void> {
    if (!this.#fileNames.has(deposit.digest) && this.#fileNames.size >= MAX_DEPOSITS) {
      throw new MeshError(
        "RESOURCE_EXHAUSTED",
        `A node can store the secrets of at most ${MAX_DEPOSITS} jobs`,
      );
    }
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    const sealed = this.#components.vault.seal(JSON.stringify(deposit));
    await writePrivateFile(join(this.#directory, deposit.digest), sealed);
    this.#fileNames.add(deposit.digest);
    this.#changed.emit();
    this.#sweeper.schedule();
  }

  async #sweep(): Promise<boolean> {
    const { isNeeded } = this.#components;
    await attemptEach([...this.#fileNames], async (name) => {
      if (isNeeded(name)) return;
      const deposit = await this.getIfIntact(name);
      if (deposit !== undefined && (await this.#mayBeNeeded(deposit))) return;
      // Only this step is queued, so that waiting for the voters holds up no submission.
      await this.#changes.run(async () => {
        if (isNeeded(name)) return;
        await rm(join(this.#directory, name), { force: true });
        this.#fileNames.delete(name);
        this.#changed.emit();
      });
    });
    return this.#fileNames.size > 0;
  }

  /** A keeper need not know the job, but the job's lock tells it when the job has finished. */
  async #mayBeNeeded({ audience, keepUntilMs }: Deposit): Promise<boolean> {
    const { hasFinished, trust } = this.#components;
    if (keepUntilMs <= trust.clock.retentionNow()) return false;
    if (audience.kind !== "lock" || this.#isStopped) return true;
    return !(await hasFinished(audience.name).catch(() => false));
  }
}

function throwUnreadable(error: unknown): never {
  throw new MeshError("UNAVAILABLE", `The file with the job's secrets cannot be read (${errorCode(error)})`);
}

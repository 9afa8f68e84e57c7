import type { MeshContext } from "@pi-controller/feature";
import { Emitter, type Unsubscribe } from "@pi-controller/runtime";
import { parseInput } from "@pi-controller/schema";
import * as z from "zod";
import type { LockBackend } from "./backend.ts";
import { type HeldLock, leaseIdSchema, lockNameSchema } from "./contract/index.ts";
import type { LockEngine } from "./engine.ts";
import { MAX_HOLDER_LENGTH, MAX_NOTE_BYTES, MIN_TTL_MS } from "./limits.ts";
import type { AcquireRequest, Lease, LeaseKey, LockState, Locks } from "./locks.ts";
import type { LockMetrics } from "./metrics.ts";
import { CHANGES_TOPIC } from "./protocol/names.ts";
import type { LockTiming } from "./protocol/timing.ts";

interface MeshLocksComponents extends Pick<MeshContext, "gossip" | "logger"> {
  readonly engine: () => Promise<LockEngine>;
  /** False until this peer has used locks, or heard of their use. */
  readonly isInUse: () => boolean;
  readonly set: () => LockEngine["set"];
  readonly metrics: LockMetrics;
}

const keySchema = z.object({ name: lockNameSchema, id: leaseIdSchema });
const noteSchema = z.object({
  note: z
    .string()
    .refine((text) => Buffer.byteLength(text) <= MAX_NOTE_BYTES, `must be at most ${MAX_NOTE_BYTES} bytes`),
  keepMs: z
    .number()
    .min(0)
    .max(2 ** 45),
});

/** The locks of the mesh as other features see them: validates their input, and passes it to the engine. */
export class MeshLocks implements Locks {
  readonly #components: MeshLocksComponents;
  readonly #changes: Emitter<void>;
  readonly #requestSchema: z.ZodType;
  #observers = 0;
  #unsubscribe: Unsubscribe | undefined;

  /** The same locks, for the procedures. */
  readonly backend: LockBackend = {
    acquire: (request) => this.acquire(request),
    renew: (lease) => this.renew(lease),
    release: (lease) => this.release(lease),
    get: async (name) => (await this.#held(name))[0],
    list: () => this.#held(),
    revoke: async (name) =>
      this.#components.isInUse() ? (await this.#components.engine()).leases.revoke(name) : undefined,
  };

  constructor(components: MeshLocksComponents, { maxTtlMs }: LockTiming) {
    this.#components = components;
    this.#changes = new Emitter((error) => components.logger.error({ error }, "A lock listener failed"));
    this.#requestSchema = z.object({
      name: lockNameSchema,
      ttlMs: z.int().min(MIN_TTL_MS).max(maxTtlMs),
      holder: z.string().max(MAX_HOLDER_LENGTH),
      waitMs: z.number().min(0),
    });
  }

  async acquire(request: AcquireRequest): Promise<Lease | undefined> {
    const { engine, metrics } = this.#components;
    parseInput(this.#requestSchema, request, "lock request");
    return metrics.count("acquire", (await engine()).acquirer.acquire(request));
  }

  resetAtMs(): number {
    return this.#components.set()?.resetAtMs ?? 0;
  }

  async renew(lease: LeaseKey): Promise<Lease | undefined> {
    const { engine, metrics } = this.#components;
    const key = parseInput(keySchema, lease, "lease");
    return metrics.count("renew", (await engine()).leases.renew(key));
  }

  async release(lease: LeaseKey): Promise<void> {
    const key = parseInput(keySchema, lease, "lease");
    await (await this.#components.engine()).leases.release(key);
  }

  async setNote(lease: LeaseKey, note: string, keepMs: number): Promise<void> {
    const key = parseInput(keySchema, lease, "lease");
    parseInput(noteSchema, { note, keepMs }, "note");
    await (await this.#components.engine()).leases.setNote(key, note, keepMs);
  }

  async inspect(name: string): Promise<LockState> {
    parseInput(keySchema.shape.name, name, "lock name");
    const { held, note } = await (await this.#components.engine()).leases.read(name);
    return { holder: held[0]?.holder, token: held[0]?.token, note };
  }

  list(): Promise<readonly HeldLock[]> {
    return this.#held();
  }

  observe(listener: () => void): Unsubscribe {
    const stop = this.#changes.on(listener);
    let isStopped = false;
    this.#observers++;
    this.#unsubscribe ??= this.#components.gossip.subscribe(CHANGES_TOPIC, () => this.#changes.emit());
    return () => {
      if (isStopped) return;
      isStopped = true;
      stop();
      if (--this.#observers > 0) return;
      this.#unsubscribe?.();
      this.#unsubscribe = undefined;
    };
  }

  /** Notifies the observers on all peers. */
  announceChange(): void {
    const { gossip, logger } = this.#components;
    this.#changes.emit();
    gossip
      .publish(CHANGES_TOPIC, new Uint8Array())
      .catch((error: unknown) => logger.debug({ error }, "Could not announce a lock change"));
  }

  /** Unlike `inspect`, it forms no set of voters. */
  async #held(name?: string): Promise<readonly HeldLock[]> {
    if (!this.#components.isInUse()) return [];
    return (await (await this.#components.engine()).leases.read(name)).held;
  }
}

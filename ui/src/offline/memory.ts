import { parseJson } from "@pi-controller/schema";
import { signal } from "@preact/signals";
import * as z from "zod";
import type { PageClock } from "../time/page-clock.ts";
import type { Pass } from "./pass.ts";
import { type Snapshot, snapshotSchema } from "./snapshot.ts";

/** Port: what outlasts the page. Writes may fail silently. */
export interface MemoryStorage {
  readValues(): string | null;
  writeValues(text: string): void;
  readPass(): Promise<Pass | undefined>;
  writePass(pass: Pass): void;
  erase(): void;
}

interface Components {
  readonly storage: MemoryStorage;
  readonly clock: Pick<PageClock, "monotonic" | "now">;
}

const storedSchema = z.object({ snapshot: snapshotSchema, expiresAt: z.string() });
const WRITE_EVERY_MS = 60_000;

/**
 * The last values and the failover pass of one login. They are stored only for a session that outlives the browser, so that a
 * shared computer keeps nothing, and only until that session expires.
 */
export class Memory {
  readonly snapshot = signal<Snapshot | null>(null);
  /** Counts the calls of `erase`, after which a login that goes on needs a new pass. */
  readonly erasures = signal(0);

  readonly #components: Components;
  #pass: Promise<Pass | undefined> = Promise.resolve(undefined);
  /** When the session expires, in the mesh's time; null while nothing may be stored. */
  #expiresAt: string | null = null;
  #writtenAt = Number.NEGATIVE_INFINITY;
  #hasChanged = false;

  constructor(components: Components) {
    this.#components = components;
  }

  /** Reads what an earlier visit has stored, and erases it if it has expired or cannot be read. */
  load(): void {
    const { storage } = this.#components;
    const text = storage.readValues();
    if (text === null) return;
    const { data } = storedSchema.safeParse(parseJson(text));
    if (data === undefined || this.#hasPassed(data.expiresAt, data.snapshot)) {
      this.erase();
      return;
    }
    this.#expiresAt = data.expiresAt;
    this.#pass = storage.readPass();
    this.snapshot.value = data.snapshot;
  }

  /** Takes new values. They are written at most once a minute, and by `flush`. */
  record(snapshot: Snapshot): void {
    this.snapshot.value = snapshot;
    this.#hasChanged = true;
    if (this.#components.clock.monotonic() - this.#writtenAt >= WRITE_EVERY_MS) this.flush();
  }

  flush(): void {
    const snapshot = this.snapshot.peek();
    if (!this.#hasChanged || snapshot === null || this.#expiresAt === null) return;
    this.#components.storage.writeValues(JSON.stringify({ snapshot, expiresAt: this.#expiresAt }));
    this.#writtenAt = this.#components.clock.monotonic();
    this.#hasChanged = false;
  }

  /** Erases everything if the pass has expired. A node's refusal does not show that, because its clock may be wrong. */
  async pass(): Promise<Pass | undefined> {
    const pass = await this.#pass;
    const snapshot = this.snapshot.peek();
    if (pass !== undefined && snapshot !== null && this.#hasPassed(pass.expiresAt, snapshot)) this.erase();
    return this.#pass;
  }

  keepPass(pass: Pass): void {
    const { storage } = this.#components;
    this.#pass = Promise.resolve(pass);
    this.#expiresAt = pass.remembered ? pass.expiresAt : null;
    if (!pass.remembered) return storage.erase();
    storage.writePass(pass);
    this.flush();
  }

  erase(): void {
    this.snapshot.value = null;
    this.#pass = Promise.resolve(undefined);
    this.#expiresAt = null;
    this.#writtenAt = Number.NEGATIVE_INFINITY;
    this.#components.storage.erase();
    this.erasures.value = this.erasures.peek() + 1;
  }

  #hasPassed(meshTime: string, { clockOffsetMs }: Snapshot): boolean {
    return this.#components.clock.now() + clockOffsetMs >= Date.parse(meshTime);
  }
}

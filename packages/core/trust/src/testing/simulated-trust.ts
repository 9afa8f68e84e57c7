import { MeshError } from "@pi-controller/schema";
import { keptStatements } from "../statements/precedence.ts";
import { readEnvelope, type SignedStatement } from "../statements/signed-statement.ts";
import type { Envelope } from "../statements/statements.ts";
import type { StoredStatements, TrustStore } from "../statements/trust-store.ts";

/** The members of `TrustStore` that a peer uses. */
type Stored = Pick<
  TrustStore,
  "meshId" | "statements" | "change" | "lastSeenMs" | "rememberTime" | "sync" | "close"
>;

/** Parsed envelopes, shared by all machines of a simulation so that each is parsed once. */
const read = new WeakMap<Envelope, SignedStatement>();

/** One mesh's trust data on a simulated disk. */
export interface TrustContent {
  readonly meshId: string;
  readonly envelopes: ReadonlyMap<string, Envelope>;
  /** Keys of corrupted statements. */
  readonly damaged: ReadonlySet<string>;
  readonly lastSeenMs: number;
}

export interface SimulatedTrustDiskComponents {
  /** Called after each change is stored. */
  readonly onChange?: ((changed: readonly SignedStatement[], dropped: readonly string[]) => void) | undefined;
}

/**
 * An in-memory trust store for simulations, which outlives processes. Like SQLite with synced commits, it loses nothing
 * in a kill or power cut.
 */
export class SimulatedTrustDisk {
  /** Set to refuse all changes, as a full disk does. */
  isFull = false;
  readonly #onChange: SimulatedTrustDiskComponents["onChange"];
  #content: TrustContent | undefined;
  #user: SimulatedTrustStore | undefined;

  constructor(components: SimulatedTrustDiskComponents = {}) {
    this.#onChange = components.onChange;
  }

  /** Undefined if the machine belongs to no mesh. The value is immutable, so it can serve as a snapshot. */
  get content(): TrustContent | undefined {
    return this.#content;
  }

  /** As `TrustStore.open`. @throws MeshError FAILED_PRECONDITION when a process has it open */
  open(): Stored | undefined {
    if (this.#user !== undefined) {
      throw new MeshError("FAILED_PRECONDITION", "Another process has this simulated trust disk open");
    }
    if (this.#content === undefined) return undefined;
    const { meshId } = this.#content;
    const store = new SimulatedTrustStore({
      meshId,
      isOpen: () => this.#user === store,
      read: () => this.#content as TrustContent,
      write: (changes) => {
        if (this.isFull) throw new MeshError("RESOURCE_EXHAUSTED", "The simulated trust disk is full");
        this.#content = { ...(this.#content as TrustContent), ...changes };
      },
      changed: (...changed) => this.#onChange?.(...changed),
      close: () => {
        if (this.#user === store) this.#user = undefined;
      },
    });
    this.#user = store;
    return store;
  }

  /** As `TrustStore.create`, and then `open`. @throws MeshError ALREADY_EXISTS when it belongs to a mesh */
  create(meshId: string, envelopes: readonly Envelope[]): Stored {
    if (this.#content !== undefined) {
      throw new MeshError("ALREADY_EXISTS", "This machine belongs to a mesh already");
    }
    const statements = keptStatements(envelopes.map(readOnce)).flat();
    this.#content = {
      meshId,
      envelopes: new Map(statements.map(({ key, envelope }) => [key, envelope])),
      damaged: new Set(),
      lastSeenMs: 0,
    };
    return this.open() as Stored;
  }

  /** Simulates the death of the process that has the disk open. Later calls on its store change nothing. */
  kill(): void {
    this.#user?.die();
    this.#user = undefined;
  }

  /**
   * Restores earlier content, or none, as if the disk had been swapped.
   *
   * @throws MeshError FAILED_PRECONDITION while a process has it open
   */
  restore(content: TrustContent | undefined): void {
    if (this.#user !== undefined) {
      throw new MeshError("FAILED_PRECONDITION", "A process has this simulated trust disk open");
    }
    this.#content = content;
  }

  /** Corrupts the statement stored under a key. */
  damage(key: string): void {
    if (this.#content?.envelopes.has(key) !== true) return;
    this.#content = { ...this.#content, damaged: new Set([...this.#content.damaged, key]) };
  }
}

interface SimulatedTrustStoreComponents {
  readonly meshId: string;
  readonly isOpen: () => boolean;
  readonly read: () => TrustContent;
  readonly write: (changes: Partial<TrustContent>) => void;
  readonly changed: (changed: readonly SignedStatement[], dropped: readonly string[]) => void;
  readonly close: () => void;
}

/** One process's use of a simulated disk. */
class SimulatedTrustStore implements Stored {
  readonly meshId: string;
  readonly #components: SimulatedTrustStoreComponents;
  /** The last content that the process saw before it was deleted. */
  #last: TrustContent | undefined;

  constructor(components: SimulatedTrustStoreComponents) {
    this.meshId = components.meshId;
    this.#components = components;
  }

  /** From now on, reads return the last content and writes are ignored. */
  die(): void {
    this.#last = this.#components.read();
  }

  statements(): StoredStatements {
    const { envelopes, damaged } = this.#read();
    const readable = [...envelopes].filter(([key]) => !damaged.has(key));
    return { statements: readable.map(([, envelope]) => readOnce(envelope)), damaged: [...damaged] };
  }

  change(changed: readonly SignedStatement[], dropped: readonly string[]): void {
    if (changed.length === 0 && dropped.length === 0) return;
    const content = this.#read();
    const envelopes = new Map(content.envelopes);
    const damaged = new Set(content.damaged);
    for (const key of dropped) {
      envelopes.delete(key);
      damaged.delete(key);
    }
    for (const { key, envelope } of changed) {
      envelopes.set(key, envelope);
      damaged.delete(key);
    }
    if (this.#write({ envelopes, damaged })) this.#components.changed(changed, dropped);
  }

  lastSeenMs(): number {
    return this.#read().lastSeenMs;
  }

  rememberTime(nowMs: number): void {
    this.#write({ lastSeenMs: Math.floor(nowMs) });
  }

  async sync(): Promise<void> {}

  async close(): Promise<void> {
    this.#components.close();
  }

  #read(): TrustContent {
    if (this.#last !== undefined) return this.#last;
    if (this.#components.isOpen()) return this.#components.read();
    throw new MeshError("UNAVAILABLE", "The simulated trust disk is not open");
  }

  /** @returns false if the process was killed */
  #write(changes: Partial<TrustContent>): boolean {
    this.#read();
    if (this.#last !== undefined) return false;
    this.#components.write(changes);
    return true;
  }
}

/** @throws MeshError INVALID_ARGUMENT if the envelope is malformed */
function readOnce(envelope: Envelope): SignedStatement {
  const known = read.get(envelope) ?? readEnvelope(envelope);
  read.set(envelope, known);
  // Parsing copies the envelope, and the copy is what gets stored.
  read.set(known.envelope, known);
  return known;
}

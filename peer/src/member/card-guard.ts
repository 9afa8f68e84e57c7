import { isDeepStrictEqual } from "node:util";
import type { Documents, ReadonlyDocument } from "@pi-controller/document";
import {
  type KeptCopy,
  type NewerCopy,
  OLD_CARD_NOTICE,
  type OldCardPart,
  oldCardNotices,
} from "@pi-controller/feature/old-card";
import { stateValue } from "@pi-controller/feature/state";
import {
  type Clock,
  type Logger,
  SerialQueue,
  type Service,
  Subscriptions,
  sleep,
} from "@pi-controller/runtime";
import { MeshError, parseJson, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

const RETRY_MS = 10_000;
/** The copy often comes over a new connection, which does not carry events yet. */
const ANNOUNCE_AFTER_MS = 3_000;
/** Keeps fields that this version does not know, because an old card also has an old program. */
const rawRecordSchema = z.looseObject({});

const storedCopySchema = z.object({
  foundAt: timestampSchema,
  /** By collection. */
  records: z.record(z.string(), z.array(rawRecordSchema)),
  /** The names of the parts that have applied it. */
  appliedBy: z.array(z.string()),
});
type StoredCopy = z.infer<typeof storedCopySchema>;

const noteSchema = z.object({ serial: z.string().optional(), copy: storedCopySchema.optional() });
export const cardNoteFormat = stateValue(noteSchema);

/** Port: the disk that holds the data directory, and the note that the guard keeps on it. */
export interface Card {
  /** Null if the disk has none. */
  readonly serial: string | null;
  /** As it was at the start; undefined if there is none. */
  readonly note: string | undefined;
  /** Replaces the note atomically, and resolves once that would survive a power cut. */
  saveNote(text: string): Promise<void>;
}

export interface CardGuardComponents {
  readonly card: Card;
  readonly documents: Pick<Documents, "observeNewerCopy" | "own">;
  /** Called only once the guard has started. */
  readonly parts: () => readonly OldCardPart[];
  /** See `MeshContext.caughtUp`. */
  readonly caughtUp: Promise<void>;
  /** Publishes the event that this node has started from an old copy. */
  readonly announce: () => void;
  /** Unix time in ms. */
  readonly now: () => number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Detects that this node has started from a copy of its card, and ensures that every feature acts on that, even across
 * crashes. Start it after the documents and before the network.
 */
export class CardGuard implements Service, KeptCopy {
  readonly name = "card guard";
  /** See `MeshContext.isCardChanged`. */
  readonly isCardChanged: boolean;
  readonly #components: CardGuardComponents;
  readonly #note: z.infer<typeof noteSchema>;
  readonly #writes = new SerialQueue();
  readonly #subscriptions = new Subscriptions();
  readonly #stopping = new AbortController();
  /** Whether the copy has arrived in this run. */
  #isFresh = false;

  constructor(components: CardGuardComponents) {
    const { note = "{}", serial } = components.card;
    this.#components = components;
    this.#note = noteSchema.safeParse(parseJson(note)).data ?? {};
    this.isCardChanged = serial !== null && (this.#note.serial ?? serial) !== serial;
  }

  get copy(): NewerCopy | undefined {
    return this.#note.copy && readerOf(this.#note.copy);
  }

  async start(): Promise<void> {
    const { card, documents } = this.#components;
    this.#subscriptions.add(documents.observeNewerCopy((copy) => this.#take(copy)));
    if (this.#note.copy !== undefined) this.#apply(this.#note.copy);
    if (card.serial !== null && card.serial !== this.#note.serial) void this.#noteSerial(card.serial);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#subscriptions.end();
    await this.#writes.drained();
  }

  async dismiss(): Promise<void> {
    const { documents, parts } = this.#components;
    const { copy } = this.#note;
    for (const part of parts()) await part.dismiss?.();
    if (this.#note.copy !== copy)
      throw new MeshError("ABORTED", "A newer copy has just arrived. Review it first");
    this.#note.copy = undefined;
    await this.#save();
    // Last, so that a user can try again after a failure.
    await documents.own.collection(oldCardNotices).delete(OLD_CARD_NOTICE);
  }

  async #noteSerial(serial: string): Promise<void> {
    const { caughtUp, logger, parts } = this.#components;
    if (this.isCardChanged) {
      logger.warn({}, "The card's serial number has changed, so the card is a copy");
      const applied = parts().map((part) => this.#retry(part.name, async () => part.applyChangedCard?.()));
      await Promise.all([caughtUp, ...applied]);
    }
    await this.#retry("serial number", () => {
      this.#note.serial = serial;
      return this.#save();
    });
  }

  /** The other nodes keep their copy until this has resolved. */
  async #take(document: ReadonlyDocument): Promise<void> {
    const { now, parts } = this.#components;
    const records = parts()
      .flatMap(({ collections = [] }) => collections)
      .map(({ name }) => [name, document.collection({ name, schema: rawRecordSchema }).all()]);
    const copy = {
      foundAt: new Date(now()).toISOString(),
      records: Object.fromEntries(records),
      appliedBy: [],
    };
    const before = this.#note.copy;
    // While the disk refuses writes, every exchange brings the same copy again.
    const isRepeated = this.#isFresh && isDeepStrictEqual(before?.records, copy.records);
    if (!isRepeated) {
      this.#note.copy = copy;
      this.#isFresh = true;
      // Outputs go off even if the copy cannot be stored.
      this.#apply(copy);
    }
    await this.#save();
  }

  #apply(copy: StoredCopy): void {
    const reader = readerOf(copy);
    const notice: OldCardPart = { name: "notice", applyNewerCopy: () => this.#publish(copy) };
    for (const part of [...this.#components.parts(), notice]) {
      if (part.applyNewerCopy === undefined || copy.appliedBy.includes(part.name)) continue;
      void this.#retry(part.name, async () => {
        if (this.#note.copy !== copy) return;
        if (!copy.appliedBy.includes(part.name)) {
          await part.applyNewerCopy?.(reader);
          copy.appliedBy.push(part.name);
        }
        await this.#save();
      });
    }
  }

  async #publish(copy: StoredCopy): Promise<void> {
    const { announce, caughtUp, clock, documents } = this.#components;
    // By then this node's alerts are running.
    await caughtUp;
    if (this.#note.copy !== copy) return;
    await documents.own.collection(oldCardNotices).put(OLD_CARD_NOTICE, { foundAt: copy.foundAt });
    await sleep(clock, ANNOUNCE_AFTER_MS, this.#stopping.signal);
    if (this.#note.copy === copy) announce();
  }

  /** Resolves once the work has succeeded or the peer stops. The first attempt begins before this returns. */
  async #retry(part: string, work: () => Promise<void>): Promise<void> {
    const { clock, logger } = this.#components;
    const { signal } = this.#stopping;
    for (let isFirst = true; !signal.aborted; isFirst = false) {
      try {
        return await work();
      } catch (error) {
        if (isFirst && !signal.aborted)
          logger.warn({ error, part }, "Could not finish checking the card; retrying");
        await sleep(clock, RETRY_MS, signal).catch(() => undefined);
      }
    }
  }

  #save(): Promise<void> {
    return this.#writes.run(async () => {
      // Work that ends during a stop may have been cut short, so the next start repeats it.
      if (this.#stopping.signal.aborted) throw new MeshError("UNAVAILABLE", "This node is shutting down");
      await this.#components.card.saveNote(JSON.stringify(this.#note)).catch((cause: unknown) => {
        throw new MeshError("UNAVAILABLE", "The node could not write to its card", { cause });
      });
    });
  }
}

function readerOf({ records }: StoredCopy): NewerCopy {
  return {
    all: ({ name, schema }) => (records[name] ?? []).flatMap((record) => schema.safeParse(record).data ?? []),
  };
}

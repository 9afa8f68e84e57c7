import { timingSafeEqual } from "node:crypto";
import type { CollectionDefinition, ReadonlyDocument } from "@pi-controller/document";
import type { EmergencyStop, ReservationRecord } from "@pi-controller/hardware/schemas";
import { parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { reservationsCollection, stopsCollection } from "../../collections.ts";

/** Port: proves that this node itself wrote something. Its key never leaves the process. */
export interface Seal {
  /** The same text has the same MAC in every run of this node. */
  mac(text: string): string;
}

const MAX_MAC_LENGTH = 128;

const macShape = { mac: z.string().max(MAX_MAC_LENGTH).optional() };
const macOnlySchema = z.object(macShape);

/** A stored record, with the MAC as an extra field that other readers ignore. */
const envelopeSchema = z.looseObject(macShape);
export type Envelope = z.infer<typeof envelopeSchema>;

/** A record that this node wrote. */
export interface Genuine<T> {
  readonly record: T;
  /** Also identifies the content: different versions of a record have different MACs. */
  readonly mac: string;
}

/**
 * Authenticated records in this node's own document. Only this node writes that document, but any member can make it
 * believe that it lost part of it, so each record carries a MAC. The MAC covers all stored fields, including those
 * unknown to this version.
 */
export class SealedCollection<T extends { readonly id: string }> {
  /** The raw collection. Its records must not be trusted until `open` has verified them. */
  readonly collection: CollectionDefinition<Envelope>;
  /** The same collection without the records' content, which is cheaper to read. */
  readonly macs: CollectionDefinition<z.infer<typeof macOnlySchema>>;
  readonly #seal: Seal;
  readonly #schema: z.ZodType<T>;
  /** Keyed by the document's object, whose identity is stable until the record changes. */
  readonly #opened = new WeakMap<Envelope, Genuine<T> | "forged">();

  constructor(seal: Seal, of: CollectionDefinition<T>) {
    this.#seal = seal;
    this.#schema = of.schema;
    this.collection = { name: of.name, schema: envelopeSchema };
    this.macs = { name: of.name, schema: macOnlySchema };
  }

  /** @throws MeshError INVALID_ARGUMENT */
  close(record: T): Envelope & { readonly mac: string } {
    const content = parseInput(this.#schema, record, `${this.collection.name} record`);
    return { ...content, mac: this.#macOf(content) };
  }

  /** @returns undefined if the record is missing, or this node did not write it under this key */
  open(id: string, envelope: Envelope | undefined): Genuine<T> | undefined {
    if (envelope === undefined) return undefined;
    let opened = this.#opened.get(envelope);
    if (opened === undefined) {
      opened = this.#open(envelope) ?? "forged";
      this.#opened.set(envelope, opened);
    }
    return opened !== "forged" && opened.record.id === id ? opened : undefined;
  }

  /** The authentic records in a document, by id. */
  in(document: ReadonlyDocument): ReadonlyMap<string, Genuine<T>> {
    const stored = document.collection(this.collection);
    const genuine = new Map<string, Genuine<T>>();
    for (const id of this.ids(document)) {
      const opened = this.open(id, stored.get(id));
      if (opened !== undefined) genuine.set(id, opened);
    }
    return genuine;
  }

  /** The keys of all records in a document, except those whose id differs from their key, which are never looked up. */
  ids(document: ReadonlyDocument): readonly string[] {
    const stored = document.collection(this.collection);
    return stored.all().flatMap((envelope) => {
      const { id } = envelope;
      return typeof id === "string" && stored.get(id) === envelope ? [id] : [];
    });
  }

  #open(envelope: Envelope): Genuine<T> | undefined {
    const { mac, ...content } = envelope;
    if (mac === undefined) return undefined;
    const expected = Buffer.from(this.#macOf(content));
    const shown = Buffer.from(mac);
    if (shown.length !== expected.length || !timingSafeEqual(shown, expected)) return undefined;
    const record = this.#schema.safeParse(content).data;
    return record === undefined ? undefined : { record, mac };
  }

  /** No need to sort the fields: reading preserves their stored order. */
  #macOf(content: object): string {
    return this.#seal.mac(`${this.collection.name}\n${JSON.stringify(content)}`);
  }
}

/**
 * The pin state on this node's disk. Read it before the network starts, because later arrivals in this node's document
 * may be replays of old records.
 */
export class StoredAtStart {
  readonly #components: { readonly own: ReadonlyDocument; readonly seal: Seal };
  #reservations: ReadonlyMap<string, Genuine<ReservationRecord>> | undefined;
  #stops: ReadonlyMap<string, Genuine<EmergencyStop>> = new Map();

  constructor(components: { readonly own: ReadonlyDocument; readonly seal: Seal }) {
    this.#components = components;
  }

  /** Only the first call reads. The documents must be open. */
  read(): void {
    if (this.#reservations !== undefined) return;
    const { own, seal } = this.#components;
    this.#reservations = new SealedCollection(seal, reservationsCollection).in(own);
    this.#stops = new SealedCollection(seal, stopsCollection).in(own);
  }

  get reservations(): ReadonlyMap<string, Genuine<ReservationRecord>> {
    return this.#reservations ?? new Map();
  }

  get stops(): ReadonlyMap<string, Genuine<EmergencyStop>> {
    return this.#stops;
  }
}

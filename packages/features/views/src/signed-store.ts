import { hash } from "node:crypto";
import { type CollectionDefinition, canonicalJson } from "@pi-controller/document";
import type { StateMap } from "@pi-controller/feature/state";
import { VersionedCollection } from "@pi-controller/feature/versioned-collection";
import { type CallContext, endDryRun } from "@pi-controller/procedures";
import { SerialQueue, Subscriptions } from "@pi-controller/runtime";
import { type Access, MeshError, parseJson } from "@pi-controller/schema";
import type * as z from "zod";
import type { ViewsComponents } from "./ports.ts";
import { type NamedRecord, ownCopyFormat } from "./records.ts";

interface Options<Value> {
  /** The kind of its signed records, and its noun in messages. */
  readonly kind: string;
  readonly collection: CollectionDefinition<NamedRecord>;
  readonly file: "tablets" | "views";
  readonly schema: z.ZodType<Value>;
  readonly limit: number;
  readonly rightsToSave: (value: Value) => readonly Access[];
  readonly rightToDelete: (name: string) => Access;
  readonly describe: (value: Value) => string;
  /** The parts of it that users may compare in a conflict. */
  readonly contentOf: (value: Value) => object;
  /** See `ConflictOptions.restorerOf`. */
  readonly restorerOf: (value: Value) => ((call: CallContext) => Promise<unknown>) | string;
  readonly conflictNote?: string;
  readonly needsPassword?: true;
  readonly remove: (name: string, call: CallContext) => Promise<unknown>;
}

export interface Entry<Value> extends NamedRecord {
  readonly value: Value;
}

/** Signed objects by name, which no member can forge or roll back. */
export class SignedStore<Value extends { readonly name: string }> {
  readonly records: VersionedCollection<NamedRecord>;
  readonly #components: ViewsComponents;
  readonly #options: Options<Value>;
  readonly #file: StateMap<NamedRecord>;
  readonly #accepted = new Map<string, NamedRecord>();
  readonly #values = new WeakMap<NamedRecord, Value | undefined>();
  readonly #writes = new SerialQueue();
  readonly #subscriptions = new Subscriptions();

  constructor(components: ViewsComponents, options: Options<Value>) {
    const { collection, describe, file, kind, remove, rightsToSave, rightToDelete } = options;
    this.#components = components;
    this.#options = options;
    this.#file = components.state.open(file, ownCopyFormat);
    this.records = new VersionedCollection(components, {
      kind,
      collection,
      copy: {
        all: () => [...this.#accepted.values()],
        get: (name) => this.#accepted.get(name),
        put: (_name, record) => this.#accept(record),
      },
      digestOf: ({ content, name, version }) =>
        hash("sha256", canonicalJson({ kind, name, version, content })),
      keyOf: ({ name }) => name,
      rightsOf: (record) => {
        const value = this.#valueOf(record);
        return value === undefined ? [rightToDelete(record.name)] : rightsToSave(value);
      },
      describe: (record) => {
        const value = this.#valueOf(record);
        return value === undefined ? `Deletion of the ${kind} ${record.name}` : describe(value);
      },
      isDeletion: ({ content }) => content === null,
      removerOf:
        ({ name }) =>
        (call) =>
          remove(name, call),
      conflicts: {
        contentOf: (record) => {
          const value = this.#valueOf(record);
          return value === undefined ? {} : options.contentOf(value);
        },
        pageOf: () => "views",
        note: options.conflictNote,
        needsPassword: options.needsPassword,
        restorerOf: (record) => {
          const value = this.#valueOf(record);
          return value && options.restorerOf(value);
        },
      },
    });
  }

  async start(): Promise<void> {
    await this.#file.load();
    for (const [name, record] of this.#file.all()) this.#accepted.set(name, record);
    await this.records.adopt();
    this.#subscriptions.add(this.records.lost.observe(this.#components.onChange));
    await this.records.start();
  }

  stop(): Promise<void> {
    this.#subscriptions.end();
    return this.records.stop();
  }

  /** In order of name. */
  all(): Entry<Value>[] {
    return [...this.#accepted.keys()].sort().flatMap((name) => this.find(name) ?? []);
  }

  find(name: string): Entry<Value> | undefined {
    const record = this.#accepted.get(name);
    const value = record && this.#valueOf(record);
    return record && value && { ...record, value };
  }

  wasDeleted(name: string): boolean {
    return this.#accepted.get(name)?.content === null;
  }

  /** A newer value that this node cannot verify, and those that have lost a conflict. They may only take rights away. */
  rivalsOf(name: string): Value[] {
    const records = [this.records.unverifiedAt(name), ...this.records.lost.at(name)];
    return records.flatMap((record) => (record && this.#valueOf(record)) ?? []);
  }

  /** @throws MeshError NOT_FOUND */
  require(name: string): Entry<Value> {
    const entry = this.find(name);
    if (entry === undefined)
      throw new MeshError("NOT_FOUND", `There is no ${this.#options.kind} named ${name}`);
    return entry;
  }

  /**
   * @param value null deletes the object
   * @param check runs when no other write is under way
   * @throws MeshError PERMISSION_DENIED; FAILED_PRECONDITION for a stale revision; RESOURCE_EXHAUSTED at the limit, or if the disk is full
   */
  write(name: string, value: Value | null, call: CallContext, check?: () => void): Promise<void> {
    const { collection, kind, limit } = this.#options;
    const { documents } = this.#components;
    return this.#writes.run(async () => {
      this.records.requireRevision(name, `The ${kind} ${name}`, call);
      check?.();
      if (value === null) this.require(name);
      else if (this.find(name) === undefined && this.all().length >= limit)
        throw new MeshError("RESOURCE_EXHAUSTED", `There can be at most ${limit} ${kind}s`);
      const version = this.records.newVersion(name);
      const record = await this.records.sign(
        { name, version, content: value && JSON.stringify(value) },
        call,
      );
      endDryRun(call);
      call.beginChange?.();
      await documents.mesh.collection(collection).put(name, record);
      await this.records.keep(record);
    });
  }

  /** Never rejects, because a full disk must not keep a deletion from taking effect. */
  async #accept(record: NamedRecord): Promise<void> {
    this.#accepted.set(record.name, record);
    this.#components.onChange();
    await this.#file.set(record.name, record).catch((error: unknown) => {
      this.#components.logger.warn({ error }, `Could not save this node's copy of a ${this.#options.kind}`);
    });
  }

  #valueOf(record: NamedRecord): Value | undefined {
    if (!this.#values.has(record)) {
      const value = this.#options.schema.safeParse(parseJson(record.content ?? "null")).data;
      this.#values.set(record, value?.name === record.name ? value : undefined);
    }
    return this.#values.get(record);
  }
}

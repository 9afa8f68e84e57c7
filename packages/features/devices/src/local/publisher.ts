import { canonicalJson } from "@pi-controller/document";
import { Reconciler, Subscriptions } from "@pi-controller/runtime";
import { carryOutDeletions, type DeletingComponents, deletionsCollection } from "../migrations/deletions.ts";
import type { DevicesContext } from "../ports.ts";
import {
  type DeviceRecord,
  devicesCollection,
  type StoredDevice,
  type StoredProtection,
  withProtection,
} from "../records.ts";
import { SEAL_KEY, sealedCopies, sealOf, sealsCollection } from "./sealed-copy.ts";

export interface PublisherComponents
  extends DeletingComponents,
    Pick<DevicesContext, "clock" | "random" | "vault"> {
  /** Until the rules have started, their devices are unknown, and must stay published. */
  readonly areRulesStarted: () => boolean;
  readonly protectionOf: (record: DeviceRecord) => StoredProtection | undefined;
}

interface Source {
  readonly record: DeviceRecord;
  readonly protection: StoredProtection | undefined;
}

/** Keeps this node's document equal to its file, and carries out the deletions that wait for it. */
export class Publisher {
  readonly #components: PublisherComponents;
  readonly #subscriptions = new Subscriptions();
  readonly #publishing: Reconciler;
  readonly #deleting: Reconciler;
  /** The copies that were found to be right. Records are immutable, so a change of one device compares only that one again. */
  readonly #sources = new WeakMap<StoredDevice, Source>();

  constructor(components: PublisherComponents) {
    this.#components = components;
    this.#publishing = new Reconciler(components, {
      pass: () => this.#publish(),
      failureMessage: "Could not publish this node's devices; retrying",
    });
    this.#deleting = new Reconciler(components, {
      pass: () => carryOutDeletions(components),
      failureMessage: "Could not delete a device as requested; retrying",
      // An output that is stuck on cannot be deleted until it is repaired, and each attempt writes to its pin.
      retry: { initialMs: 1_000, maximumMs: 60_000, jitterFraction: 0.2 },
    });
  }

  start(): void {
    const { mesh, own } = this.#components.documents;
    this.#subscriptions.add(
      own.collection(devicesCollection).observe((changes) => {
        // Most changes are this publisher's own.
        const wanted = this.#wanted();
        if (!changes.every(({ id, value }) => this.#isCopy(value, wanted.get(id))))
          this.#publishing.trigger();
      }),
      mesh.collection(deletionsCollection).observe(() => this.#deleting.trigger()),
    );
    this.#publishing.trigger();
    this.#deleting.trigger();
  }

  stop(): void {
    this.#subscriptions.end();
    this.#publishing.stop();
    this.#deleting.stop();
  }

  /** Never rejects: the file is what counts, and a failed write is retried. */
  async publish(): Promise<void> {
    this.#publishing.trigger();
    await this.#publishing.settled();
  }

  async #publish(): Promise<void> {
    const { documents, protectionOf, records } = this.#components;
    const copies = documents.own.collection(devicesCollection);
    const isComplete = records().every((record) => this.#isCopy(copies.get(record.name), record));
    const isRight = isComplete && this.#surplus(copies.all()).length === 0;
    if (isRight && sealedCopies(this.#components) !== undefined) return;
    await documents.own.transact((transaction) => {
      for (const { name } of this.#surplus(transaction.all(devicesCollection)))
        transaction.delete(devicesCollection, name);
      const published = [...this.#wanted().values()].flatMap((record) => {
        const copy = transaction.get(devicesCollection, record.name);
        if (this.#isCopy(copy, record)) return copy ?? [];
        transaction.put(devicesCollection, record.name, withProtection(record, protectionOf(record)));
        return transaction.get(devicesCollection, record.name) ?? [];
      });
      const sealed = sealOf(this.#components, published);
      if (sealed !== undefined) transaction.put(sealsCollection, SEAL_KEY, { sealed });
      else if (transaction.get(sealsCollection, SEAL_KEY)) transaction.delete(sealsCollection, SEAL_KEY);
    });
  }

  /** By name. */
  #wanted(): Map<string, DeviceRecord> {
    return new Map(this.#components.records().map((record) => [record.name, record]));
  }

  #surplus(copies: readonly StoredDevice[]): StoredDevice[] {
    const { areRulesStarted } = this.#components;
    const wanted = this.#wanted();
    return copies.filter(
      ({ definedByRule, name }) => !wanted.has(name) && (definedByRule === undefined || areRulesStarted()),
    );
  }

  #isCopy(copy: StoredDevice | undefined, record: DeviceRecord | undefined): boolean {
    if (copy === undefined || record === undefined) return false;
    const protection = this.#components.protectionOf(record);
    const source = this.#sources.get(copy);
    if (source?.record === record && source.protection === protection) return true;
    if (canonicalJson(copy) !== canonicalJson(withProtection(record, protection))) return false;
    this.#sources.set(copy, { record, protection });
    return true;
  }
}

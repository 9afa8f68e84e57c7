import { defineCollection } from "@pi-controller/document";
import { Reconciler } from "@pi-controller/runtime";
import * as z from "zod";
import type { DevicesContext } from "../ports.ts";
import type { NodeChange } from "./node-changes.ts";
import { keyOf, keyOnNode } from "./resource.ts";

/** By `keyOnNode`. */
export const receiptsCollection = defineCollection({
  name: "device-change-receipts",
  backup: { omitted: "transient" },
  /** `applied` is the digest of the change, for the other nodes. */
  schema: z.object({ sealed: z.string().max(1_024), applied: z.string().max(64).optional() }),
});

const receiptSchema = z.object({
  /** The name of the change's resource. */
  key: z.string(),
  version: z.int(),
  digest: z.string(),
  /** A change has lost if its device was edited in the meantime. */
  outcome: z.enum(["applied", "lost"]),
});
type Receipt = z.infer<typeof receiptSchema>;

type Components = Pick<DevicesContext, "clock" | "documents" | "logger" | "random" | "vault">;

/**
 * A node's own notes of the changes that it is done with. They are in the mesh document, where an old card finds them together
 * with the changes, and where they outlast the node's removal. Unlike its reports, they are sealed, so that no other member can
 * make it skip a change.
 */
export class Receipts {
  readonly #components: Components;
  /** By `keyOnNode`. */
  readonly #unwritten = new Map<string, Receipt>();
  /** A write to the document can wait for other nodes, and outputs wait for the changes. */
  readonly #writes: Reconciler;

  constructor(components: Components) {
    this.#components = components;
    this.#writes = new Reconciler(components, {
      pass: () => this.#write(),
      failureMessage: "Could not note which changes of devices this node has applied",
    });
  }

  stop(): void {
    this.#writes.stop();
  }

  /** For a change of this node. One that a later one has replaced counts as applied. */
  outcomeOf(change: NodeChange): Receipt["outcome"] | undefined {
    const { id, stamp } = change.wanted;
    const receipt = this.#unwritten.get(keyOnNode(change)) ?? this.#read(keyOnNode(change));
    if (receipt?.digest === stamp.digest) return receipt.outcome;
    // The change that has replaced one of 0.4.0 is an edit of another resource.
    if (change.isFormer && receipt?.key === keyOf({ ...change, isFormer: undefined })) return "applied";
    return receipt?.key === id && receipt.version > stamp.version ? "applied" : undefined;
  }

  /** For a change of any node. Any member can forge the answer. */
  saysApplied(change: NodeChange): boolean {
    return this.#stored(keyOnNode(change))?.applied === change.wanted.stamp.digest;
  }

  leave(change: NodeChange, outcome: Receipt["outcome"]): void {
    if (this.outcomeOf(change) === outcome) return;
    this.#unwritten.set(keyOnNode(change), { key: change.wanted.id, ...change.wanted.stamp, outcome });
    this.#writes.trigger();
  }

  async #write(): Promise<void> {
    const { documents, vault } = this.#components;
    for (const [key, receipt] of [...this.#unwritten]) {
      await documents.mesh.collection(receiptsCollection).put(key, {
        sealed: vault.seal(JSON.stringify(receipt)),
        ...(receipt.outcome === "applied" && { applied: receipt.digest }),
      });
      if (this.#unwritten.get(key) === receipt) this.#unwritten.delete(key);
    }
  }

  #stored(key: string): z.infer<typeof receiptsCollection.schema> | undefined {
    return this.#components.documents.mesh.collection(receiptsCollection).get(key);
  }

  #read(key: string): Receipt | undefined {
    const stored = this.#stored(key);
    try {
      return stored && receiptSchema.parse(JSON.parse(this.#components.vault.open(stored.sealed)));
    } catch {
      // Another member has written it.
      return undefined;
    }
  }
}

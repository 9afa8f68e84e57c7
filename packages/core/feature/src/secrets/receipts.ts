import { createHmac, hash } from "node:crypto";
import { type CollectionDefinition, defineCollection } from "@pi-controller/document";
import { RecentMap, type Unsubscribe } from "@pi-controller/runtime";
import { type NodeId, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import type { MeshContext } from "../index.ts";

/** How long a transfer counts before the node's document has to confirm it. */
const CONFIRM_WITHIN_MS = 60_000;
const MAX_UNCONFIRMED = 1_024;

const receiptSchema = z.object({ digest: sha256Schema, length: z.int().nonnegative(), proof: sha256Schema });
type Receipt = z.infer<typeof receiptSchema>;

/** In a node's own document, by digest: the secrets of one feature that it holds. */
export function receiptsCollection(name: string): CollectionDefinition<Receipt> {
  return defineCollection({ name: `secrets/${name}`, backup: { omitted: "derived" }, schema: receiptSchema });
}

/** Which nodes hold a secret. A receipt has a MAC of its node under the secret, so holders notice a false or copied one. */
export class Receipts {
  readonly #context: Pick<MeshContext, "clock" | "documents" | "nodes">;
  readonly #collection: CollectionDefinition<Receipt>;
  /** The document returns the same object until a record changes. */
  readonly #isProven = new WeakMap<Receipt, boolean>();
  /** When a node took or gave a secret, by the monotonic clock. */
  readonly #unconfirmedMs = new RecentMap<string, number>(MAX_UNCONFIRMED);
  readonly #watched = new Map<NodeId, Unsubscribe>();

  constructor(context: Pick<MeshContext, "clock" | "documents" | "nodes">, name: string) {
    this.#context = context;
    this.#collection = receiptsCollection(name);
  }

  /** @param text without it, the node's word has to do */
  has(node: NodeId, digest: string, text: string | undefined): boolean {
    const receipt = this.#of(node).get(digest);
    if (receipt === undefined || (text !== undefined && !this.#proves(receipt, node, text)))
      return this.#isRecent(this.#unconfirmedMs.get(digest + node));
    this.#unconfirmedMs.delete(digest + node);
    return true;
  }

  lengthOf(digest: string): number {
    return Math.max(0, ...this.#context.nodes.all().map((node) => this.#of(node).get(digest)?.length ?? 0));
  }

  /** Counts a node as a holder before its receipt arrives. */
  expect(node: NodeId, digest: string): void {
    this.#unconfirmedMs.set(digest + node, this.#context.clock.monotonic());
  }

  get isExpecting(): boolean {
    return [...this.#unconfirmedMs.values()].some((sinceMs) => this.#isRecent(sinceMs));
  }

  /** Replaces this node's receipts, and repairs those that a member has changed. @param texts by digest */
  async publish(texts: ReadonlyMap<string, string>): Promise<void> {
    const { documents, nodes } = this.#context;
    const own = documents.own.collection(this.#collection);
    for (const [digest, text] of texts) {
      const receipt = own.get(digest);
      if (receipt?.digest !== digest || !this.#proves(receipt, nodes.self, text))
        await own.put(digest, { digest, length: text.length, proof: proofOf(text, nodes.self) });
    }
    for (const { digest } of own.all()) if (!texts.has(digest)) await own.delete(digest);
  }

  /** Observes the receipts of exactly these nodes. */
  watch(nodes: readonly NodeId[], listener: () => void): void {
    for (const [node, unsubscribe] of this.#watched) {
      if (nodes.includes(node)) continue;
      unsubscribe();
      this.#watched.delete(node);
    }
    for (const node of nodes)
      if (!this.#watched.has(node)) this.#watched.set(node, this.#of(node).observe(listener));
  }

  #of(node: NodeId) {
    return this.#context.documents.node(node).collection(this.#collection);
  }

  #proves(receipt: Receipt, node: NodeId, text: string): boolean {
    if (!this.#isProven.has(receipt)) this.#isProven.set(receipt, receipt.proof === proofOf(text, node));
    return this.#isProven.get(receipt) === true;
  }

  #isRecent(sinceMs = -Infinity): boolean {
    return this.#context.clock.monotonic() - sinceMs < CONFIRM_WITHIN_MS;
  }
}

/** The text itself cannot be the key: HMAC replaces a long key with its SHA-256, which is the public digest. */
function proofOf(text: string, node: NodeId): string {
  return createHmac("sha256", hash("sha256", `receipt\n${text}`))
    .update(node)
    .digest("hex");
}

import { hash } from "node:crypto";
import { type Collection, canonicalJson, defineCollection } from "@pi-controller/document";
import type { FeatureContext, SignatureCheck } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import type { Service, Unsubscribe } from "@pi-controller/runtime";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { protectionReasonSchema } from "./contract/index.ts";

const protectionSchema = z.object({
  node: nodeIdSchema,
  reason: protectionReasonSchema,
  signature: z.string().max(8_192),
});
export type Protection = z.infer<typeof protectionSchema>;

/** In the mesh document, by node. Any member can write there, so a record counts only with a user's signature. */
export const protectionsCollection = defineCollection({
  name: "power-protections",
  schema: protectionSchema,
});

/** Irrelevant for a lasting decision: `isSigned` ignores the expiry. */
const SIGNED_FOR_MS = 1_000;

export interface ProtectionsComponents extends Pick<FeatureContext, "logger"> {
  /** The `protectionsCollection` of the mesh document. */
  readonly records: Collection<Protection>;
  readonly isSigned: SignatureCheck;
}

/** The nodes that users have protected from restarts and shutdowns. */
export class Protections implements Service {
  readonly name = "power protections";
  readonly #components: ProtectionsComponents;
  #unsubscribe: Unsubscribe | undefined;

  constructor(components: ProtectionsComponents) {
    this.#components = components;
  }

  /** Verifies records as they arrive. A signature that was accepted once still counts after its user has logged out. */
  async start(): Promise<void> {
    const { logger } = this.#components;
    const verify = () =>
      void this.all().catch((error: unknown) => logger.warn({ error }, "Could not verify protections"));
    this.#unsubscribe = this.#components.records.observe(verify);
    verify();
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.();
  }

  /** @returns the reason for each protected node, which may be empty */
  async all(): Promise<ReadonlyMap<NodeId, string>> {
    const reasons = new Map<NodeId, string>();
    for (const { node, reason, signature } of this.#components.records.all()) {
      if (await this.#components.isSigned(signature, digestOf(node, reason))) reasons.set(node, reason);
    }
    return reasons;
  }

  async add(node: NodeId, reason: string, call: Pick<CallContext, "signIntent">): Promise<void> {
    const signature = await call.signIntent(digestOf(node, reason), SIGNED_FOR_MS);
    await this.#components.records.put(node, { node, reason, signature });
  }

  async delete(node: NodeId): Promise<void> {
    await this.#components.records.delete(node);
  }
}

function digestOf(node: NodeId, reason: string): string {
  return hash("sha256", canonicalJson({ kind: "power protection", node, reason }));
}

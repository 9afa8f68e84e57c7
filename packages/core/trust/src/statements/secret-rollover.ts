import type { WritableDocument } from "@pi-controller/document";
import { defineCollection } from "@pi-controller/document/definitions";
import {
  type Clock,
  type Logger,
  limitedLogger,
  type Service,
  SingleTimer,
  Subscriptions,
} from "@pi-controller/runtime";
import { MeshError, type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  inDomain,
  type NodeKey,
  publicKeyOfNode,
  toBase64Url,
  verifyEncodedSignature,
} from "../crypto/index.ts";
import { meshSecretStatements } from "./building/mesh-secrets.ts";
import type { MeshSecrets } from "./mesh-secrets.ts";
import type { SecretName } from "./secret-ring.ts";
import type { Trust } from "./trust.ts";

const LOG_PERIOD_MS = 60_000;
const REPEAT_MS = 10_000;
const DOMAIN = "mesh secret acknowledgement";

/** The mesh secret that each node has, by node id. */
export const acknowledgementsCollection = defineCollection({
  name: "trust-acknowledgements",
  backup: { omitted: "identity" },
  schema: z.object({
    id: nodeIdSchema,
    epoch: z.int().min(1),
    /** Which secret of that epoch: see `SecretName`. */
    tag: z.base64url().max(64),
    /** The node's signature of the mesh id, node id, epoch and tag. */
    signature: z.base64url().length(86),
  }),
});
type Acknowledgement = z.infer<typeof acknowledgementsCollection.schema>;

export interface SecretRolloverComponents {
  readonly trust: Pick<Trust, "view" | "observe" | "sign" | "publish" | "nextVersion">;
  readonly secrets: Pick<MeshSecrets, "newest" | "observe" | "setAcknowledged">;
  readonly node: NodeKey;
  readonly document: Pick<WritableDocument, "collection">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Creates the service that moves all members to the newest mesh secret. It acknowledges the secret that this node has,
 * verifies the others' acknowledgements, and forwards a newer secret to members that this node sponsored and that the
 * authority did not know of when it changed the secret.
 */
export function secretRollover(components: SecretRolloverComponents): Service {
  return new SecretRollover(components);
}

class SecretRollover implements Service {
  readonly name = "mesh secret rollover";
  readonly #components: SecretRolloverComponents;
  readonly #limitedLogger: ReturnType<typeof limitedLogger>;
  readonly #subscriptions = new Subscriptions();
  readonly #verified = new Map<NodeId, Acknowledgement>();
  /** Rewrites this node's acknowledgement if it was overwritten too soon to be restored at once. */
  readonly #rewriteTimer: SingleTimer;
  #lastWritten: (SecretName & { readonly atMs: number }) | undefined;
  #queue: Promise<void> = Promise.resolve();

  constructor(components: SecretRolloverComponents) {
    this.#components = components;
    this.#limitedLogger = limitedLogger(components, LOG_PERIOD_MS);
    this.#rewriteTimer = new SingleTimer(components.clock, () => this.#update());
  }

  async start(): Promise<void> {
    const { document, secrets, trust } = this.#components;
    this.#subscriptions.add(
      document.collection(acknowledgementsCollection).observe((changes) => {
        this.#update(changes.map(({ id }) => id));
      }),
      trust.observe(() => this.#update()),
      secrets.observe(() => this.#update()),
    );
    this.#update();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    await this.#queue;
    this.#rewriteTimer.cancel();
  }

  /** @param changed the nodes whose acknowledgements may have changed; all by default */
  #update(changed?: Iterable<NodeId>): void {
    this.#readAcknowledgements(changed);
    this.#queue = this.#queue
      .then(() => this.#acknowledge())
      .then(() => this.#forwardSecret())
      .catch((error: unknown) => {
        const message = "Failed to acknowledge or forward the mesh secret";
        this.#limitedLogger.warn({ error }, message);
      });
  }

  #readAcknowledgements(changed?: Iterable<NodeId>): void {
    const { document, secrets, trust } = this.#components;
    const { members } = trust.view;
    const records = document.collection(acknowledgementsCollection);
    if (changed === undefined) {
      for (const id of this.#verified.keys()) if (!members.has(id)) this.#verified.delete(id);
    }
    // Members acknowledge a new secret one after another, so reading all records each time would be quadratic.
    for (const id of changed ?? members.keys()) {
      if (!members.has(id)) continue;
      const record = records.get(id);
      const known = this.#verified.get(id);
      // Acknowledgements only move forward: a record that was rolled back is ignored.
      if (record === undefined || record.epoch < (known?.epoch ?? 0)) continue;
      if (record.signature === known?.signature) continue;
      if (record.id === id && this.#isGenuine(record)) this.#verified.set(id, record);
    }
    secrets.setAcknowledged(this.#verified);
  }

  async #acknowledge(): Promise<void> {
    const { clock, document, node, secrets, trust } = this.#components;
    const { newest } = secrets;
    const records = document.collection(acknowledgementsCollection);
    if (newest === undefined || !trust.view.members.has(node.node)) return;
    const stored = records.get(node.node);
    if (stored?.id === node.node && isSame(stored, newest) && this.#isGenuine(stored)) return;
    // Rate-limited, in case another member keeps rolling the record back.
    const nowMs = clock.monotonic();
    const before = this.#lastWritten;
    if (before !== undefined && isSame(before, newest) && nowMs - before.atMs < REPEAT_MS) {
      // No other change may come that would trigger an update.
      this.#rewriteTimer.set(before.atMs + REPEAT_MS - nowMs);
      return;
    }
    this.#lastWritten = { epoch: newest.epoch, tag: newest.tag, atMs: nowMs };
    const record = { id: node.node, epoch: newest.epoch, tag: newest.tag };
    const signature = toBase64Url(node.sign(this.#signedBytes(record)));
    await records.put(node.node, { ...record, signature });
  }

  async #forwardSecret(): Promise<void> {
    const { logger, node, secrets, trust } = this.#components;
    const { newest } = secrets;
    const { members, meshSecrets } = trust.view;
    if (newest === undefined || !members.has(node.node)) return;
    const behind = [...members.values()].filter(
      ({ node: member, admittedBy }) =>
        admittedBy.kind === "join-token" &&
        admittedBy.sponsor === node.node &&
        (meshSecrets.get(member)?.epoch ?? 0) < newest.epoch,
    );
    if (behind.length === 0) return;
    const envelopes = await meshSecretStatements(trust, behind, newest, node);
    if (envelopes.length === 0) return;
    try {
      await trust.publish(envelopes);
    } catch (error) {
      // The authority was faster.
      if (!(error instanceof MeshError) || error.code !== "FAILED_PRECONDITION") throw error;
      logger.debug({ error }, "Did not forward a mesh secret");
    }
  }

  #isGenuine(record: Acknowledgement): boolean {
    return verifyEncodedSignature(publicKeyOfNode(record.id), this.#signedBytes(record), record.signature);
  }

  #signedBytes({ id, epoch, tag }: Omit<Acknowledgement, "signature">): Uint8Array {
    const { trust } = this.#components;
    return inDomain(DOMAIN, `${trust.view.meshId} ${id} ${epoch} ${tag}`);
  }
}

function isSame(one: SecretName, other: SecretName): boolean {
  return one.epoch === other.epoch && one.tag === other.tag;
}

import { defineCollection, type WritableDocument } from "@pi-controller/document";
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

/** Each node says which mesh secret it has: id is the node. */
export const acknowledgementsCollection = defineCollection({
  name: "trust-acknowledgements",
  schema: z.object({
    id: nodeIdSchema,
    epoch: z.int().min(1),
    /** Which secret of that epoch: see `SecretName`. */
    tag: z.base64url().max(64),
    /** Of the node, over mesh, node, epoch and tag. */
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
 * Brings all members to the newest mesh secret: says which one this node has, learns which one others have, and
 * hands a newer one on to those that this node sponsored and that the authority did not know of when it changed it.
 */
export function secretRollover(components: SecretRolloverComponents): Service {
  const { clock, document, logger, node, secrets, trust } = components;
  const limited = limitedLogger(components, LOG_PERIOD_MS);
  const subscriptions = new Subscriptions();
  const verified = new Map<NodeId, Acknowledgement>();
  let said: (SecretName & { readonly atMs: number }) | undefined;
  let working: Promise<void> = Promise.resolve();
  /** Says again later what somebody set back so soon that it was not answered at once. */
  const repeating = new SingleTimer(clock, () => update());

  return {
    name: "mesh secret rollover",
    async start() {
      subscriptions.add(
        document.collection(acknowledgementsCollection).observe((changes) => {
          update(changes.map(({ id }) => id));
        }),
        trust.observe(() => update()),
        secrets.observe(() => update()),
      );
      update();
    },
    async stop() {
      subscriptions.end();
      await working;
      repeating.cancel();
    },
  };

  /** @param changed whose acknowledgements may be others than before; all when left out */
  function update(changed?: Iterable<NodeId>): void {
    learn(changed);
    working = working
      .then(() => acknowledge())
      .then(() => handOn())
      .catch((error: unknown) => {
        const message = "The mesh secret could not be acknowledged or handed on";
        limited.warn({ error }, message);
      });
  }

  function learn(changed?: Iterable<NodeId>): void {
    const { members } = trust.view;
    const records = document.collection(acknowledgementsCollection);
    for (const id of [...verified.keys()]) if (!members.has(id)) verified.delete(id);
    // All members acknowledge a new secret, one after the other: that is no reason to read all of them each time.
    for (const id of changed ?? members.keys()) {
      if (!members.has(id)) continue;
      const record = records.get(id);
      const known = verified.get(id);
      // What was acknowledged once stays so: a record that somebody set back changes nothing.
      if (record === undefined || record.epoch < (known?.epoch ?? 0)) continue;
      if (record.signature === known?.signature) continue;
      if (record.id === id && isGenuine(record)) verified.set(id, record);
    }
    secrets.setAcknowledged(new Map(verified));
  }

  async function acknowledge(): Promise<void> {
    const { newest } = secrets;
    const records = document.collection(acknowledgementsCollection);
    if (newest === undefined || !trust.view.members.has(node.node)) return;
    const there = records.get(node.node);
    if (there?.id === node.node && isSame(there, newest) && isGenuine(there)) return;
    // A member that keeps setting it back is answered now and then.
    const nowMs = clock.monotonic();
    const before = said;
    if (before !== undefined && isSame(before, newest) && nowMs - before.atMs < REPEAT_MS) {
      // Perhaps nothing else happens that would bring it up again.
      repeating.set(before.atMs + REPEAT_MS - nowMs);
      return;
    }
    said = { epoch: newest.epoch, tag: newest.tag, atMs: nowMs };
    const record = { id: node.node, epoch: newest.epoch, tag: newest.tag };
    const signature = toBase64Url(node.sign(textOf(record)));
    await records.put(node.node, { ...record, signature });
  }

  async function handOn(): Promise<void> {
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
      logger.debug({ error }, "A mesh secret was not handed on");
    }
  }

  function isGenuine(record: Acknowledgement): boolean {
    return verifyEncodedSignature(publicKeyOfNode(record.id), textOf(record), record.signature);
  }

  function textOf({ id, epoch, tag }: Omit<Acknowledgement, "signature">): Uint8Array {
    return inDomain(DOMAIN, `${trust.view.meshId} ${id} ${epoch} ${tag}`);
  }
}

function isSame(one: SecretName, other: SecretName): boolean {
  return one.epoch === other.epoch && one.tag === other.tag;
}

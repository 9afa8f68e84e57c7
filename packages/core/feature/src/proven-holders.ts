import { createHmac } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import { answerRequest, askPeer, type IncomingRequest, peerMethod } from "@pi-controller/mesh";
import { type NodeId, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import type { MeshContext } from "./index.ts";
import {
  type Digested,
  SecretHolders,
  type SecretHoldersComponents,
  type SecretHoldersOptions,
} from "./secret-placement.ts";

export type HandOverRequest = Pick<IncomingRequest, "from" | "payload">;

export interface ProvenHoldersOptions<Stored extends Digested, Secret>
  extends Pick<SecretHoldersOptions<Stored, Secret>, "isNeededHere" | "priorityOf" | "secrets"> {
  /** The name of the collection in which each node lists the secrets that it holds. */
  readonly collection: string;
  /** The request that hands a secret over. The feature passes it to `answer`, so that this module can load lazily. */
  readonly method: { readonly name: string; readonly maxRequestBytes: number; readonly timeoutMs: number };
  readonly schema: z.ZodType<{ record: Stored; secret: Secret }>;
  /** A random part of the secret, known only to nodes that have had it. */
  readonly saltOf: (secret: Secret) => string;
}

export interface ProvenHolders<Stored extends Digested, Secret> {
  readonly holders: SecretHolders<Stored, Secret>;
  /** @returns whether the node has the secret now */
  readonly handOver: (node: NodeId, record: Stored, secret: Secret) => Promise<boolean>;
  readonly answer: (request: HandOverRequest) => Promise<Uint8Array>;
}

/** Longer than a restart or an upgrade, and short enough for nodes that restart every night. */
const REPLACE_AFTER_MS = 6 * 3_600_000;

const holdingSchema = z.object({ secretDigest: sha256Schema, proof: sha256Schema.optional() });

/** Three `SecretHolders` with their protocol. They ignore a member that claims a secret without proving that it knows it. */
export function provenHolders<Stored extends Digested, Secret>(
  components: SecretHoldersComponents & Pick<MeshContext, "network">,
  {
    collection,
    method: { timeoutMs, ...declared },
    saltOf,
    schema,
    ...options
  }: ProvenHoldersOptions<Stored, Secret>,
): ProvenHolders<Stored, Secret> {
  const method = peerMethod({ ...declared, input: schema, output: z.boolean() });
  const handOver = (node: NodeId, record: Stored, secret: Secret): Promise<boolean> =>
    askPeer(components.network, node, method, { record, secret }, { timeoutMs }).catch(() => false);
  const holders = new SecretHolders(components, {
    ...options,
    count: 3,
    replaceAfterMs: REPLACE_AFTER_MS,
    rankingKey: `${collection}\0`,
    holdings: defineCollection({ name: collection, backup: { omitted: "derived" }, schema: holdingSchema }),
    proofOf: (secret, node) =>
      createHmac("sha256", saltOf(secret))
        .update(canonicalJson({ holder: node }))
        .digest("hex"),
    handOver,
    // The node has shown that it knew the secret, so this reveals nothing, and it repairs a copy that was lost since.
    isProvenBy: handOver,
  });
  return {
    holders,
    handOver,
    answer: ({ from, payload }) =>
      answerRequest(method, payload, ({ record, secret }) => holders.receive(from, record, secret)),
  };
}

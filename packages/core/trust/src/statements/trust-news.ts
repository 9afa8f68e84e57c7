import { hash } from "node:crypto";
import { decodeJson, encodeJson, type Network } from "@pi-controller/mesh";
import { backgroundService, RecentMap } from "@pi-controller/runtime";
import { MeshError, type NodeId, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { claimedKey } from "./signed-statement.ts";
import { type Envelope, envelopeSchema } from "./statements.ts";
import type { Trust } from "./trust.ts";

export interface TrustNewsComponents {
  readonly trust: Pick<Trust, "envelopes" | "merge" | "onPublish">;
  readonly network: Pick<Network, "handle" | "request" | "status">;
}

export const NEWS_METHOD = "trust.news";
const TIMEOUT_MS = 2_000;
/** Number of peers notified directly. They propagate the statements as usual. */
const MAX_LISTENERS = 8;
const MAX_ENVELOPES = 64;
/** Short, because the caller is waiting to cut this peer off. */
const TELL_WITHIN_MS = 500;

/** How many messages are remembered as merged. A flood lasts only moments, so a few are enough. */
const MAX_MERGED = 8;

const newsSchema = z.object({ envelopes: z.array(envelopeSchema).max(MAX_ENVELOPES) });

export type TrustNews = ReturnType<typeof createTrustNews>;

/**
 * Pushes new statements to other peers, and waits until one of them has them. It is for statements that cannot wait
 * for document sync, such as a revocation, or anything from a node that is about to stop.
 */
export function createTrustNews({ network, trust }: TrustNewsComponents) {
  let published: readonly string[] = [];
  /** Digests of messages that were merged in full. A flooded one arrives once over every connection. */
  const merged = new RecentMap<string, true>(MAX_MERGED);

  const service = backgroundService("trust news", (subscriptions) => {
    subscriptions.add(
      network.handle(NEWS_METHOD, async ({ from, payload }) => {
        await receive(payload, from);
        return new Uint8Array();
      }),
      trust.onPublish(async (keys) => {
        published = keys;
        // Over new or broken links, the document may take seconds, which a thief could exploit.
        if (keys.some(isRevocation)) await spread();
      }),
    );
  });

  return {
    ...service,
    spread,
    /** Sends statements to a peer if it is connected. Resolves quickly, whether or not they arrive. */
    async tell(peer: NodeId, envelopes: readonly Envelope[]): Promise<void> {
      if (!network.status().connections.some((connection) => connection.peer === peer)) return;
      await network
        .request(peer, NEWS_METHOD, encodeNews(envelopes), { timeoutMs: TELL_WITHIN_MS })
        .catch((error: unknown) => {
          if (!(error instanceof MeshError)) throw error;
        });
    },
  };

  /** @throws MeshError INVALID_ARGUMENT for a malformed message */
  async function receive(payload: Uint8Array, from: NodeId): Promise<void> {
    const digest = hash("sha256", payload);
    if (merged.has(digest)) return;
    const { envelopes } = parseInput(newsSchema, decodeJson(payload), "trust update");
    const { accepted, rejected } = await trust.merge(envelopes);
    // A rejected statement may become valid once another one has arrived.
    if (rejected.length === 0) merged.set(digest, true);
    // Flood revocations, so that they reach every peer even if the document is slow or full of junk. Each member
    // forwards one once, when it is new, along with the accompanying statements: without the re-signed entries, the
    // nodes that the revoked one sponsored would be cut off.
    if (accepted.some(isRevocation)) void passOn(envelopes, from);
  }

  /** Never rejects. */
  async function passOn(envelopes: readonly Envelope[], from: NodeId): Promise<void> {
    const keys = envelopes.flatMap((envelope) => claimedKey(envelope) ?? []);
    // Most important first, because a long list is truncated and the rest is left to the document.
    const inOrder = keys.sort((one, other) => rankOf(one) - rankOf(other));
    const payload = encodeNews(trust.envelopes(inOrder));
    const others = network.status().connections.filter(({ peer }) => peer !== from);
    const told = others.map(({ peer }) =>
      network.request(peer, NEWS_METHOD, payload, { timeoutMs: TIMEOUT_MS }),
    );
    await Promise.allSettled(told);
  }

  /**
   * Resolves when another member has the statements, or when all attempts have failed.
   *
   * @param envelopes defaults to the last published statements
   */
  async function spread(envelopes: readonly Envelope[] = trust.envelopes(published)): Promise<void> {
    const payload = encodeNews(envelopes);
    const told = network
      .status()
      .connections.slice(0, MAX_LISTENERS)
      .map(({ peer }) => network.request(peer, NEWS_METHOD, payload, { timeoutMs: TIMEOUT_MS }));
    await Promise.any(told).catch((error: unknown) => {
      // No peer is connected or responding. They will get the statements later from other peers.
      if (!(error instanceof AggregateError)) throw error;
    });
  }
}

/** Only the authority signs these, so nobody else can make peers forward a statement. */
function isRevocation(key: string): boolean {
  return key.startsWith("revocation/");
}

/** Lower ranks are sent first. */
function rankOf(key: string): number {
  return isRevocation(key) ? 0 : key.startsWith("member/") ? 1 : 2;
}

/** The payload of a news request, with as many of the envelopes as it may have. */
export function encodeNews(envelopes: readonly Envelope[]): Uint8Array {
  return encodeJson({ envelopes: envelopes.slice(0, MAX_ENVELOPES) });
}

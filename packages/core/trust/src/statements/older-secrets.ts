import { decodeJson, encodeJson, type IncomingRequest, type Network } from "@pi-controller/mesh";
import { type Logger, type Service, Subscriptions } from "@pi-controller/runtime";
import { type NodeId, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import type { NodeKey } from "../crypto/index.ts";
import { meshSecretContext, sealMeshSecret } from "./building/mesh-secrets.ts";
import type { MeshSecrets } from "./mesh-secrets.ts";
import { MAX_RING } from "./secret-ring.ts";
import { boxSchema } from "./statements.ts";
import type { Trust } from "./trust.ts";

const METHOD = "trust.older-secrets";
const TIMEOUT_MS = 5_000;

const requestSchema = z.object({ tags: z.array(z.base64url().max(64)).max(MAX_RING) });
const responseSchema = z.object({
  secrets: z.array(z.object({ epoch: z.int().min(1), box: boxSchema })).max(MAX_RING),
});

export interface OlderSecretsComponents {
  readonly trust: Pick<Trust, "view">;
  readonly secrets: Pick<MeshSecrets, "ring" | "missing" | "observeMissing" | "addMissing">;
  readonly node: NodeKey;
  readonly network: Pick<Network, "handle" | "observe" | "request" | "status">;
  readonly logger: Logger;
}

/**
 * Fetches the older mesh secrets that some members still use, and serves them to others. A node is admitted with only
 * the newest secret, which does not let it connect to a member that has missed a revocation.
 */
export class OlderSecrets implements Service {
  readonly name = "older mesh secrets";
  readonly #components: OlderSecretsComponents;
  readonly #subscriptions = new Subscriptions();
  /** The connected peers that have been asked for the secrets that are missing now. */
  readonly #asked = new Set<NodeId>();
  readonly #stopped = new AbortController();
  #isFetching = false;

  constructor(components: OlderSecretsComponents) {
    this.#components = components;
  }

  async start(): Promise<void> {
    const { network, secrets } = this.#components;
    this.#subscriptions.add(
      network.handle(METHOD, (request) => this.#serve(request)),
      network.observe((event) => {
        if (event.kind === "connected") void this.#fetch();
        else if (event.kind === "disconnected") this.#asked.delete(event.peer);
      }),
      secrets.observeMissing(() => {
        this.#asked.clear();
        void this.#fetch();
      }),
    );
    void this.#fetch();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#stopped.abort();
  }

  /** Asks one connected peer after another until nothing is missing. Never rejects. */
  async #fetch(): Promise<void> {
    if (this.#isFetching) return;
    this.#isFetching = true;
    for (let peer = this.#nextPeer(); peer !== undefined; peer = this.#nextPeer()) {
      this.#asked.add(peer);
      try {
        await this.#fetchFrom(peer);
      } catch (error) {
        this.#components.logger.debug({ peer, error }, "Could not fetch older mesh secrets");
      }
    }
    this.#isFetching = false;
  }

  #nextPeer(): NodeId | undefined {
    const { network, secrets } = this.#components;
    if (this.#stopped.signal.aborted || secrets.missing.length === 0) return undefined;
    return network.status().connections.find(({ peer }) => !this.#asked.has(peer))?.peer;
  }

  async #fetchFrom(peer: NodeId): Promise<void> {
    const { network, node, secrets } = this.#components;
    const { signal } = this.#stopped;
    const request = encodeJson({ tags: secrets.missing.map(({ tag }) => tag) });
    const payload = await network.request(peer, METHOD, request, { timeoutMs: TIMEOUT_MS, signal });
    const response = parseInput(responseSchema, decodeJson(payload), "older mesh secrets");
    for (const { epoch, box } of response.secrets) {
      const secret = await node.box.open(box, meshSecretContext(node.node, epoch));
      signal.throwIfAborted();
      secrets.addMissing({ epoch, secret });
    }
  }

  /** @throws MeshError INVALID_ARGUMENT for a malformed request */
  async #serve({ from, payload }: IncomingRequest): Promise<Uint8Array> {
    const { secrets, trust } = this.#components;
    const { tags } = parseInput(requestSchema, decodeJson(payload), "request for older mesh secrets");
    const member = trust.view.members.get(from);
    if (member === undefined) return encodeJson({ secrets: [] });
    // A newer secret may have been made to lock the caller out, by a revocation that has not arrived here yet.
    const callerEpoch = trust.view.meshSecrets.get(from)?.epoch ?? 0;
    const sealing = secrets.ring
      .filter(({ epoch, tag }) => epoch < callerEpoch && tags.includes(tag))
      .map(async (secret) => ({ epoch: secret.epoch, box: await sealMeshSecret(member, secret) }));
    return encodeJson({ secrets: await Promise.all(sealing) });
  }
}

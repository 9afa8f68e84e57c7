import { askPeer, type Network, type PeerOutput, peerMethod, serveMethod } from "@pi-controller/mesh";
import {
  backoffMs,
  type Clock,
  type Logger,
  type Service,
  SingleTimer,
  Subscriptions,
} from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import * as z from "zod";
import type { NodeKey } from "../crypto/index.ts";
import { meshSecretContext, sealMeshSecret } from "./building/mesh-secrets.ts";
import type { MeshSecrets } from "./mesh-secrets.ts";
import { MAX_RING } from "./secret-ring.ts";
import { boxSchema } from "./statements.ts";
import type { Trust } from "./trust.ts";

const TIMEOUT_MS = 5_000;
/** The pause after all peers have been asked in vain. It doubles up to the maximum, as nobody may have the secret. */
const RETRY = { initialMs: 5_000, maximumMs: 600_000 } as const;

const secretsMethod = peerMethod({
  name: "trust.older-secrets",
  input: z.object({ tags: z.array(z.base64url().max(64)).max(MAX_RING) }),
  output: z.object({ secrets: z.array(z.object({ epoch: z.int().min(1), box: boxSchema })).max(MAX_RING) }),
});

export interface OlderSecretsComponents {
  readonly trust: Pick<Trust, "view">;
  readonly secrets: Pick<MeshSecrets, "ring" | "missing" | "observeMissing" | "addMissing">;
  readonly node: NodeKey;
  readonly network: Pick<Network, "handle" | "observe" | "request" | "status">;
  readonly clock: Clock;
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
  /** The connected peers that have been asked in this round. */
  readonly #asked = new Set<NodeId>();
  readonly #stopped = new AbortController();
  readonly #retry: SingleTimer;
  #round = 1;
  #isFetching = false;

  constructor(components: OlderSecretsComponents) {
    this.#components = components;
    this.#retry = new SingleTimer(components.clock, () => this.#startRound(this.#round + 1));
  }

  async start(): Promise<void> {
    const { network, secrets } = this.#components;
    this.#subscriptions.add(
      serveMethod(network, secretsMethod, ({ tags }, { from }) => this.#sealFor(from, tags)),
      network.observe((event) => {
        if (event.kind === "connected") void this.#fetch();
        else if (event.kind === "disconnected") this.#asked.delete(event.peer);
      }),
      secrets.observeMissing(() => this.#startRound(1)),
    );
    void this.#fetch();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#stopped.abort();
    this.#retry.cancel();
  }

  #startRound(round: number): void {
    this.#retry.cancel();
    this.#round = round;
    this.#asked.clear();
    void this.#fetch();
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
    if (this.#isNeeded() && !this.#retry.isSet) this.#retry.set(backoffMs(this.#round, RETRY));
  }

  #isNeeded(): boolean {
    return !this.#stopped.signal.aborted && this.#components.secrets.missing.length > 0;
  }

  #nextPeer(): NodeId | undefined {
    if (!this.#isNeeded()) return undefined;
    return this.#components.network.status().connections.find(({ peer }) => !this.#asked.has(peer))?.peer;
  }

  async #fetchFrom(peer: NodeId): Promise<void> {
    const { network, node, secrets } = this.#components;
    const { signal } = this.#stopped;
    const tags = secrets.missing.map(({ tag }) => tag);
    const response = await askPeer(network, peer, secretsMethod, { tags }, { timeoutMs: TIMEOUT_MS, signal });
    for (const { epoch, box } of response.secrets) {
      const secret = await node.box.open(box, meshSecretContext(node.node, epoch));
      signal.throwIfAborted();
      secrets.addMissing({ epoch, secret });
    }
  }

  async #sealFor(from: NodeId, tags: readonly string[]): Promise<PeerOutput<typeof secretsMethod>> {
    const { secrets, trust } = this.#components;
    const member = trust.view.members.get(from);
    if (member === undefined) return { secrets: [] };
    // A newer secret may have been made to lock the caller out, by a revocation that has not arrived here yet.
    const callerEpoch = trust.view.meshSecrets.get(from)?.epoch ?? 0;
    const sealing = secrets.ring
      .filter(({ epoch, tag }) => epoch < callerEpoch && tags.includes(tag))
      .map(async (secret) => ({ epoch: secret.epoch, box: await sealMeshSecret(member, secret) }));
    return { secrets: await Promise.all(sealing) };
  }
}

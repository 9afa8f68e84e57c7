import { isDeepStrictEqual } from "node:util";
import type { MeshContext } from "@pi-controller/feature";
import {
  answerRequest,
  askPeer,
  type IncomingRequest,
  type PeerInput,
  readPayload,
} from "@pi-controller/mesh";
import { attemptEach, RecentMap, SerialQueue } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { MAX_KEEPERS, type SecretsBinding } from "../contract/attachments.ts";
import { MAX_STANDING_JOBS } from "../contract/index.ts";
import type { DepositStore } from "./deposit-store.ts";
import { keepersOf, MIN_KEEP_MS } from "./job-secrets.ts";
import { type Audience, bundleSchema, offerMethod } from "./messages.ts";
import { combine, isWhole, missingShare, type Share, split } from "./shares.ts";

const OFFER_TIMEOUT_MS = 5_000;

/** The secrets of a schedule or service that this node has verified. */
export interface StandingSecrets {
  readonly jobId: string;
  readonly binding: SecretsBinding;
  readonly audience: Audience;
}

export interface ResharingComponents extends Pick<MeshContext, "network" | "nodes" | "now" | "trust"> {
  readonly store: Pick<DepositStore, "getIfIntact" | "update">;
  readonly standingSecrets: () => Promise<readonly StandingSecrets[]>;
}

/**
 * Gives shares to the keepers that a job gains when nodes join or leave. The earlier keepers send their shares to the new one,
 * which checks them against the signed digest, stores the third share and forgets the rest. Nobody can ask for an offer.
 */
export class Resharing {
  readonly #components: ResharingComponents;
  /** By digest: the offer that waits for the other keeper's. */
  readonly #waiting = new RecentMap<string, ReadonlyMap<NodeId, Share>>(MAX_STANDING_JOBS);
  readonly #arrivals = new SerialQueue();

  constructor(components: ResharingComponents) {
    this.#components = components;
  }

  /** @returns whether all new keepers have confirmed their shares. @throws file system errors */
  async offerAll(): Promise<boolean> {
    let isDone = true;
    await attemptEach(await this.#jobs(), async (job) => {
      if (!(await this.#offer(job))) isDone = false;
    });
    return isDone;
  }

  answer({ from, payload }: Pick<IncomingRequest, "from" | "payload">): Promise<Uint8Array> {
    return answerRequest(offerMethod, payload, (offer) =>
      this.#arrivals.run(() => this.#receive(from, offer)),
    );
  }

  /** The secrets of a job for named nodes stay on those nodes. */
  async #jobs(): Promise<readonly StandingSecrets[]> {
    return (await this.#components.standingSecrets()).filter(({ audience }) => audience.kind !== "nodes");
  }

  async #offer({ audience, binding }: StandingSecrets): Promise<boolean> {
    const { nodes, store } = this.#components;
    const { digest } = binding;
    const keepers = keepersOf(this.#components, binding);
    const position = keepers.indexOf(nodes.self);
    const successors = keepers.slice(position + 1).filter((node) => !binding.keepers.includes(node));
    const deposit = position < 0 || successors.length === 0 ? undefined : await store.getIfIntact(digest);
    // Digests are public, so another job could name these secrets with keepers of its own choice.
    if (deposit === undefined || !isDeepStrictEqual(deposit.audience, audience)) return true;
    const share = position === 0 ? deposit.share : (deposit.finalShare ?? deposit.share);
    for (const node of successors.filter((each) => !deposit.confirmedKeepers?.includes(each))) {
      if (!(await this.#send(node, { digest, share }))) return false;
      await store.update(digest, (current = deposit) => ({
        ...current,
        ...(position > 0 && current.finalShare && { share, finalShare: undefined }),
        confirmedKeepers: keepers.filter((each) => each === node || current.confirmedKeepers?.includes(each)),
      }));
    }
    return true;
  }

  async #send(node: NodeId, offer: PeerInput<typeof offerMethod>): Promise<boolean> {
    const { network, nodes } = this.#components;
    if (!nodes.isAlive(node)) return false;
    return askPeer(network, node, offerMethod, offer, { timeoutMs: OFFER_TIMEOUT_MS }).catch(() => false);
  }

  /** @returns whether this node has its share now */
  async #receive(from: NodeId, { digest, share }: PeerInput<typeof offerMethod>): Promise<boolean> {
    const { nodes, store } = this.#components;
    const job = (await this.#jobs()).find(({ binding }) => binding.digest === digest);
    const keepers = job === undefined ? [] : keepersOf(this.#components, job.binding);
    const earlier = keepers.slice(0, Math.max(keepers.indexOf(nodes.self), 0));
    if (job === undefined || !earlier.includes(from)) return false;
    const own = await store.getIfIntact(digest);
    if (own !== undefined && isDeepStrictEqual(own.audience, job.audience)) return true;
    const offers = new Map(this.#waiting.get(digest)).set(from, share);
    const shares = earlier.map((node) => offers.get(node)).filter((each) => each !== undefined);
    // The new share has to fit both of the others, even if one of them is enough to restore the secrets.
    const isComplete = shares.length === earlier.length;
    this.#waiting.set(digest, isComplete ? new Map() : offers);
    return isComplete && this.#keep(job, shares);
  }

  async #keep(
    { audience, binding: { digest }, jobId }: StandingSecrets,
    offered: readonly Share[],
  ): Promise<boolean> {
    const { now, store } = this.#components;
    const bundle = combine(offered, digest);
    if (bundle === undefined || readPayload(bundleSchema, bundle)?.jobId !== jobId) return false;
    const share = missingShare(bundle, offered);
    // Until there is a third keeper, a mere share would be useless once the first one is gone.
    const parts = offered.length < MAX_KEEPERS - 1 ? { share: split(bundle), finalShare: share } : { share };
    await store.update(digest, (own) => ({
      ...{ digest, audience, keepUntilMs: now() + MIN_KEEP_MS },
      // A node that runs the job keeps its copy.
      ...(own !== undefined && isWhole(own.share) ? { share: split(bundle) } : parts),
    }));
    return true;
  }
}

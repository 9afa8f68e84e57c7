import type { Network } from "@pi-controller/mesh";
import type { Logger } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { Author } from "../author.ts";
import { inspectUpdate } from "../content/inspect-update.ts";
import type { DocumentSet } from "../document-set.ts";
import { isFollowable } from "../generations.ts";
import type { Intake } from "../intake.ts";
import { epochOf, generationOf } from "../names.ts";
import type { NewerCopyDetector } from "../newer-copy-detector.ts";
import type { Buckets } from "./buckets.ts";
import { decompressFrame } from "./compression.ts";
import {
  compareAnswerSchema,
  type DocumentName,
  decodeFrame,
  encodeFrame,
  fetchAnswerSchema,
  type Holding,
  invalidMessage,
  MAX_FETCH,
  SYNC_METHOD,
} from "./messages.ts";

const EVERYTHING = new Uint8Array();
const REQUEST_TIMEOUT_MS = 5000;
/** Enough for a response of the largest size at 256 kbit/s. */
const MAX_FETCH_TIMEOUT_MS = 320_000;

export interface PullerComponents {
  readonly network: Pick<Network, "self" | "request">;
  readonly set: DocumentSet;
  readonly buckets: Buckets;
  readonly author: Pick<Author, "epoch">;
  readonly intake: Intake;
  readonly logger: Logger;
  readonly copies: Pick<NewerCopyDetector, "mayBeNewer" | "offer">;
  /** Raised timeouts in ms, for peers whose responses did not arrive in time. Kept from one exchange to the next. */
  readonly fetchTimeouts: Map<NodeId, number>;
}

/** What an exchange has shown about the other peer. */
export interface PullResult {
  /** Whether its mesh document has the same history but other records; undefined if they could not be compared. */
  readonly isForked: boolean | undefined;
  /** The nodes for which it holds a different generation with the same number. Only those nodes can resolve that. */
  readonly contested: readonly NodeId[];
  /** Its generation of this node's document, if that has writes in this run's name which this run did not make. */
  readonly forged: string | undefined;
}

/**
 * Fetches the updates that this peer lacks from another one. It never pushes, because that peer pulls for itself. Two peers in
 * sync need one small request.
 *
 * @throws MeshError from the network or the store; updates that were applied until then are kept
 */
export function pullFrom(
  components: PullerComponents,
  peer: NodeId,
  signal: AbortSignal,
): Promise<PullResult> {
  return new Pull(components, peer, signal).run();
}

/** One exchange with one peer. */
class Pull {
  readonly #components: PullerComponents;
  readonly #peer: NodeId;
  readonly #signal: AbortSignal;

  constructor(components: PullerComponents, peer: NodeId, signal: AbortSignal) {
    this.#components = components;
    this.#peer = peer;
    this.#signal = signal;
  }

  async run(): Promise<PullResult> {
    const { buckets, copies, network, set } = this.#components;
    set.rest();
    const meshDigest = set.mesh.document.digest();
    const yourGuid = set.nodes.get(this.#peer)?.guid;
    const answer = await this.#ask({
      kind: "compare",
      mesh: meshDigest,
      buckets: buckets.digests(),
      yourGuid,
    });
    const { meshDiffers, meshChecksum, holdings } = decodeFrame(compareAnswerSchema, answer).header;
    const isComparable = meshChecksum !== undefined && set.mesh.document.digest() === meshDigest;
    const isForked = isComparable ? set.mesh.document.checksum() !== meshChecksum : undefined;
    // This node's document comes first, because the other peer may soon replace its copy.
    const own = holdings.find(({ node }) => node === network.self);
    if (own !== undefined && copies.mayBeNewer(own.guid, own.digest)) {
      const [copy] = await this.#fetchSome([nameOf(own)], EVERYTHING);
      if (copy !== undefined) copies.offer(own.guid, copy);
    }
    const forged = own !== undefined && (await this.#isForged(own)) ? own.guid : undefined;
    // The mesh document says which nodes have documents.
    if (meshDiffers) await this.#pull([{ kind: "mesh" }]);
    const others = holdings.filter(({ node }) => node !== network.self);
    let wanted: readonly DocumentName[] = others.filter((holding) => this.#wants(holding)).map(nameOf);
    while (wanted.length > 0) wanted = await this.#pull(wanted);
    const contested = others.filter((holding) => this.#isContested(holding)).map(({ node }) => node);
    this.#components.fetchTimeouts.delete(this.#peer);
    return { isForked, contested, forged };
  }

  /** A run knows all of its own writes, so more of them can only come from a hostile member. */
  async #isForged(own: Holding): Promise<boolean> {
    const { author, set } = this.#components;
    if (epochOf(own.guid) !== author.epoch) return false;
    const held = set.nodes.get(own.node);
    if (held?.guid !== own.guid) {
      return (
        isFollowable(own.guid) && (held === undefined || generationOf(own.guid) >= generationOf(held.guid))
      );
    }
    const { document, isAuthor } = held.replica;
    if (document.digest() === own.digest) return false;
    const [update] = await this.#fetchSome([nameOf(own)]);
    return (
      update !== undefined &&
      inspectUpdate(update, { document, staged: new Map(), isAuthor }).verdict === "fit"
    );
  }

  /** @returns the documents that did not fit into one response */
  async #pull(names: readonly DocumentName[]): Promise<readonly DocumentName[]> {
    const updates = await this.#fetchSome(names.slice(0, MAX_FETCH));
    await Promise.all(
      updates.map(async (update, index) => {
        const name = names[index];
        if (update !== undefined && name !== undefined) await this.#take(name, update);
      }),
    );
    return names.slice(updates.length);
  }

  #wants({ node, guid, digest }: Holding): boolean {
    const { set } = this.#components;
    const held = set.nodes.get(node);
    return held?.guid === guid ? held.replica.document.digest() !== digest : set.wantsGeneration(node, guid);
  }

  #isContested({ node, guid }: Holding): boolean {
    const held = this.#components.set.nodes.get(node)?.guid;
    return held !== undefined && held !== guid && generationOf(held) === generationOf(guid);
  }

  async #take(name: DocumentName, update: Uint8Array): Promise<void> {
    const { intake, logger } = this.#components;
    const outcome = await intake({ ...name, update });
    if (outcome.verdict !== "malformed") return;
    logger.warn(
      { peer: this.#peer, document: name, reason: outcome.reason },
      "Rejected a document from another peer",
    );
  }

  /** @returns the missing updates for each requested document, in order; fewer if they did not all fit */
  async #fetchSome(
    names: readonly DocumentName[],
    stateVector?: Uint8Array,
  ): Promise<readonly (Uint8Array | undefined)[]> {
    const { fetchTimeouts, set } = this.#components;
    const timeoutMs = fetchTimeouts.get(this.#peer) ?? REQUEST_TIMEOUT_MS;
    const vectors = names.map((name) => stateVector ?? set.find(name)?.stateVector() ?? EVERYTHING);
    const question = { kind: "fetch", documents: names };
    const fetched = await this.#ask(question, vectors, timeoutMs).catch((error: unknown) => {
      // Over a slow link, a large response would otherwise never arrive.
      if (error instanceof MeshError && error.code === "DEADLINE_EXCEEDED") {
        fetchTimeouts.set(this.#peer, Math.min(2 * timeoutMs, MAX_FETCH_TIMEOUT_MS));
      }
      throw error;
    });
    const { header, parts } = decodeFrame(fetchAnswerSchema, decompressFrame(fetched));
    const held = header.held.slice(0, names.length);
    if (held.filter(Boolean).length !== parts.length)
      throw invalidMessage("expected one update per document");
    let next = 0;
    return held.map((isHeld) => (isHeld ? parts[next++] : undefined));
  }

  #ask(
    question: object,
    parts: readonly Uint8Array[] = [],
    timeoutMs = REQUEST_TIMEOUT_MS,
  ): Promise<Uint8Array> {
    const { network } = this.#components;
    const options = { timeoutMs, signal: this.#signal };
    return network.request(this.#peer, SYNC_METHOD, encodeFrame(question, parts), options);
  }
}

function nameOf({ node, guid }: Holding): DocumentName {
  return { kind: "node", node, guid };
}

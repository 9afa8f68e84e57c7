import type { Network } from "@pi-controller/mesh";
import type { Logger } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { Author, Beginning } from "../author.ts";
import type { Replica } from "../commit/replica.ts";
import { clocksIn, inspectUpdate } from "../content/inspect-update.ts";
import type { DocumentSet } from "../document-set.ts";
import type { Intake, Outcome } from "../intake.ts";
import { epochOf, generationOf } from "../names.ts";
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

export interface PullerComponents {
  readonly network: Pick<Network, "self" | "request">;
  readonly set: DocumentSet;
  readonly buckets: Buckets;
  readonly author: Author;
  readonly intake: Intake;
  readonly logger: Logger;
  /** Repairs the documents when this peer turns out to have lost its own writes. */
  readonly recovery: Recovery;
}

export interface Recovery {
  /** The generation of this peer's document that a full update of the mesh document announces. */
  announcedIn(mesh: Uint8Array): string | undefined;
  /** @param update another peer's full copy of the mesh document */
  recoverMesh(update: Uint8Array): Promise<void>;
  /**
   * Merges a fork of the mesh document. Does nothing unless both copies have the same digest.
   *
   * @param update another peer's full copy
   */
  mergeMesh(update: Uint8Array): Promise<void>;
  /** @param update a full generation of this node's document; undefined if the other peer no longer has it */
  recoverOwn(guid: string, update: Uint8Array | undefined): Promise<void>;
  /**
   * Replaces this node's document everywhere if another peer's copy has the same clocks but different records.
   *
   * @param update that peer's full copy of generation `guid`
   * @returns false if the two could not be compared, because their clocks differ
   */
  verifyOwn(guid: string, update: Uint8Array): Promise<boolean>;
  /** Records that this peer's writes have been checked against another peer. */
  noteChecked(): Promise<void>;
}

/**
 * Fetches the updates that this peer lacks from another one. It never pushes, because that peer pulls for itself. Two peers in
 * sync need one small request.
 *
 * @throws MeshError from the network or the store; updates that were applied until then are kept
 */
export function pullFrom(components: PullerComponents, peer: NodeId, signal: AbortSignal): Promise<void> {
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

  async run(): Promise<void> {
    const { author, buckets, recovery, set } = this.#components;
    set.rest();
    await this.#checkUncertainWrites();
    const meshDigest = set.mesh.document.digest();
    const answer = await this.#ask({ kind: "compare", mesh: meshDigest, buckets: buckets.digests() });
    const { meshDiffers, meshChecksum, holdings } = decodeFrame(compareAnswerSchema, answer).header;
    // The mesh document comes first, because it names the current generations of node documents.
    if (meshDiffers) await this.#pullMesh();
    let wanted: readonly DocumentName[] = holdings.filter((holding) => this.#wants(holding)).map(nameOf);
    const own = set.nodes.get(author.self)?.replica;
    while (wanted.length > 0) wanted = await this.#pullNodes(wanted, own);
    // The first writes may have happened during this exchange.
    await this.#checkUncertainWrites();
    await this.#reconcileOwn();
    if (!author.isChecked) await recovery.noteChecked();
    await this.#verifyOwn();
    if (meshChecksum !== undefined) await this.#verifyMesh(meshDigest, meshChecksum);
  }

  /** Any peer repairs a forked mesh document, because the author that reused its clocks may be gone. */
  async #verifyMesh(theirDigest: string, theirChecksum: string): Promise<void> {
    const { recovery, set } = this.#components;
    const { document } = set.mesh;
    if (document.digest() !== theirDigest || document.checksum() === theirChecksum) return;
    const [copy] = await this.#fetchSome([{ kind: "mesh" }], EVERYTHING);
    if (copy !== undefined) await recovery.mergeMesh(copy);
  }

  /**
   * The first peer that was asked may have missed the lost writes too. Their clocks are then reused, and digests, which
   * cover only clocks, do not show it. So a peer that continues a stored generation compares its records with each
   * other peer once.
   */
  async #verifyOwn(): Promise<void> {
    const { author, recovery, set } = this.#components;
    const { ownBeginning, self, verifiedPeers } = author;
    if (ownBeginning === undefined || ownBeginning.clock === 0 || verifiedPeers.has(this.#peer)) return;
    const guid = set.nodes.get(self)?.guid;
    // Generation numbers can be reused like clocks, until a new epoch starts.
    if (guid === undefined || epochOf(guid) !== epochOf(ownBeginning.guid)) return;
    const [copy] = await this.#fetchSome([{ kind: "node", node: self, guid }], EVERYTHING);
    if (copy !== undefined && (await recovery.verifyOwn(guid, copy))) verifiedPeers.add(this.#peer);
  }

  /**
   * A peer that wrote before meeting another may have written at least as much as its disk lost. No peer then
   * appears to be ahead, yet the same clocks have different content. So compare with the clock at which it
   * started writing: a peer that is past that holds the lost writes.
   */
  async #checkUncertainWrites(): Promise<void> {
    const { author, network, recovery } = this.#components;
    const { isUncertain, meshBeginning, ownBeginning } = author;
    if (!isUncertain) return;
    const names: DocumentName[] = [{ kind: "mesh" }];
    if (ownBeginning !== undefined) names.push({ kind: "node", node: network.self, guid: ownBeginning.guid });
    // Fetch both before recovering either, because recovery makes the other side drop the old data.
    const [mesh, node] = await this.#fetchAll(names);
    const later = mesh && ownBeginning && this.#generationAfter(ownBeginning.guid, mesh);
    const [laterNode] = later === undefined ? [] : await this.#fetchAll([later]);
    if (mesh !== undefined && isBeyond(mesh, meshBeginning)) await recovery.recoverMesh(mesh);
    if (later !== undefined && laterNode !== undefined) {
      await recovery.recoverOwn(later.guid, laterNode);
    } else if (node !== undefined && ownBeginning !== undefined && isBeyond(node, ownBeginning)) {
      await recovery.recoverOwn(ownBeginning.guid, node);
    }
    // Do this before any other request, so that two uncertain peers do not wait for each other.
    await recovery.noteChecked();
  }

  /** The generation of this node's document that others know and this peer has lost; undefined if none. */
  #generationAfter(guid: string, mesh: Uint8Array): (DocumentName & { kind: "node" }) | undefined {
    const { network, recovery } = this.#components;
    const announced = recovery.announcedIn(mesh);
    if (announced === undefined || announced === guid) return undefined;
    // An earlier generation only means that the other peer has not seen the current one yet.
    if (generationOf(announced) < generationOf(guid)) return undefined;
    return { kind: "node", node: network.self, guid: announced };
  }

  async #pullMesh(): Promise<void> {
    const { recovery } = this.#components;
    const name: DocumentName = { kind: "mesh" };
    const [update] = await this.#fetchSome([name]);
    if (update === undefined || (await this.#take(name, update)).verdict !== "set-back") return;
    const [everything] = await this.#fetchSome([name], EVERYTHING);
    if (everything !== undefined) await recovery.recoverMesh(everything);
  }

  /**
   * @param own this node's document when the names were chosen. A new generation may replace it during the fetch.
   * Mistaking the other peer's copy for lost writes would then bring deleted records back.
   * @returns the documents that did not fit into one response
   */
  async #pullNodes(
    names: readonly DocumentName[],
    own: Replica | undefined,
  ): Promise<readonly DocumentName[]> {
    const asked = names.slice(0, MAX_FETCH);
    const updates = await this.#fetchSome(asked);
    await Promise.all(
      updates.map(async (update, index) => {
        const name = asked[index];
        if (update === undefined || name === undefined) return;
        const outcome = await this.#take(name, update);
        if (name.kind !== "node" || outcome.verdict !== "set-back") return;
        if (own === undefined || !contains(own, update)) await this.#recoverOwn(name);
      }),
    );
    return names.slice(updates.length);
  }

  /**
   * After losing its disk, a peer finds a different generation of its own document announced in the mesh
   * document.
   */
  async #reconcileOwn(): Promise<void> {
    const { network, set } = this.#components;
    const announced = set.announced(network.self);
    if (announced === undefined || announced.guid === set.nodes.get(network.self)?.guid) return;
    await this.#recoverOwn({ kind: "node", node: network.self, guid: announced.guid });
  }

  async #recoverOwn(name: DocumentName & { kind: "node" }): Promise<void> {
    const { recovery } = this.#components;
    const [everything] = await this.#fetchSome([name], EVERYTHING);
    await recovery.recoverOwn(name.guid, everything);
  }

  #wants({ node, guid, digest }: Holding): boolean {
    const { network, set } = this.#components;
    const held = set.nodes.get(node);
    if (held?.guid === guid) return held.replica.document.digest() !== digest;
    return node !== network.self && set.announced(node)?.guid === guid;
  }

  async #take(name: DocumentName, update: Uint8Array): Promise<Outcome> {
    const { intake, logger } = this.#components;
    const outcome = await intake({ ...name, update });
    if (outcome.verdict === "malformed") {
      logger.warn(
        { peer: this.#peer, document: name, reason: outcome.reason },
        "Refused a document of another peer",
      );
    }
    return outcome;
  }

  /** @returns each requested document in full and in order, using as many requests as needed */
  async #fetchAll(names: readonly DocumentName[]): Promise<readonly (Uint8Array | undefined)[]> {
    const found: (Uint8Array | undefined)[] = [];
    while (found.length < names.length) {
      const some = await this.#fetchSome(names.slice(found.length), EVERYTHING);
      if (some.length === 0) throw invalidMessage("no answer");
      found.push(...some);
    }
    return found;
  }

  /** @returns the missing updates for each requested document, in order; fewer if they did not all fit */
  async #fetchSome(
    names: readonly DocumentName[],
    stateVector?: Uint8Array,
  ): Promise<readonly (Uint8Array | undefined)[]> {
    const { set } = this.#components;
    const vectors = names.map((name) => stateVector ?? set.find(name)?.stateVector() ?? EVERYTHING);
    const fetched = await this.#ask({ kind: "fetch", documents: names, gzip: true }, vectors);
    const { header, parts } = decodeFrame(fetchAnswerSchema, decompressFrame(fetched));
    const held = header.held.slice(0, names.length);
    if (held.filter(Boolean).length !== parts.length) throw invalidMessage("expected one update a document");
    let next = 0;
    return held.map((isHeld) => (isHeld ? parts[next++] : undefined));
  }

  #ask(question: object, parts: readonly Uint8Array[] = []): Promise<Uint8Array> {
    const { network } = this.#components;
    const options = { timeoutMs: REQUEST_TIMEOUT_MS, signal: this.#signal };
    return network.request(this.#peer, SYNC_METHOD, encodeFrame(question, parts), options);
  }
}

/** Whether a full update contains more of this peer's writes than its disk had when it began to write. */
function isBeyond(update: Uint8Array, beginning: Beginning | undefined): boolean {
  return beginning !== undefined && (clocksIn(update, beginning.client)?.to ?? 0) > beginning.clock;
}

function contains({ document, isAuthor }: Replica, update: Uint8Array): boolean {
  return inspectUpdate(update, { document, staged: new Map(), isAuthor }).verdict === "known";
}

function nameOf({ node, guid }: Holding): DocumentName {
  return { kind: "node", node, guid };
}

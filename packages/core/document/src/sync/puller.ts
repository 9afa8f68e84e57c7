import type { Network } from "@pi-controller/mesh";
import type { Logger } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { Author, Beginning } from "../author.ts";
import { clocksIn } from "../content/inspect-update.ts";
import type { DocumentSet } from "../document-set.ts";
import type { Intake, Outcome } from "../intake.ts";
import { generationOf } from "../names.ts";
import type { Buckets } from "./buckets.ts";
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
  /** What to do when this peer's own writing turns out to have been lost here. */
  readonly recovery: Recovery;
}

export interface Recovery {
  /** Which generation of this peer's own document is announced in a mesh document of which an update has everything. */
  announcedIn(mesh: Uint8Array): string | undefined;
  /** @param update all of the mesh document as another peer holds it */
  recoverMesh(update: Uint8Array): Promise<void>;
  /** @param update all of a generation of the own document; undefined when the peer asked has it no more */
  recoverOwn(guid: string, update: Uint8Array | undefined): Promise<void>;
  /** Nothing that was written is uncertain any more. */
  noteChecked(): Promise<void>;
}

/**
 * One exchange: fetches from a peer what this one lacks. It never sends: the other one fetches for itself. Two peers in
 * sync need one small request.
 *
 * @throws MeshError what the network or the store throws; what was taken in until then stays
 */
export async function pullFrom(
  components: PullerComponents,
  peer: NodeId,
  signal: AbortSignal,
): Promise<void> {
  const { network, set, buckets, author, intake, logger, recovery } = components;
  set.rest();
  await checkWhatWasWritten();
  const answer = await ask({ kind: "compare", mesh: set.mesh.document.digest(), buckets: buckets.digests() });
  const { meshDiffers, holdings } = decodeFrame(compareAnswerSchema, answer).header;
  // First, because it says which generations of node documents count.
  if (meshDiffers) await pullMesh();
  let wanted: readonly DocumentName[] = holdings.filter(wants).map(nameOf);
  while (wanted.length > 0) wanted = await pullNodes(wanted);
  await reconcileOwn();
  if (!author.isChecked) await recovery.noteChecked();

  /**
   * A peer that wrote before it met another may have written as much as its disk had lost, or more: then none is ahead
   * of it, and the same clocks stand for different things. A peer that has more than it had when it began has what was lost.
   */
  async function checkWhatWasWritten(): Promise<void> {
    const { isUncertain, meshBeginning, ownBeginning } = author;
    if (!isUncertain) return;
    const names: DocumentName[] = [{ kind: "mesh" }];
    if (ownBeginning !== undefined) names.push({ kind: "node", node: network.self, guid: ownBeginning.guid });
    // Both before anything is done about one of them, which would have the other side drop what is old.
    const [mesh, node] = await fetchAll(names);
    const later = mesh && ownBeginning && generationAfter(ownBeginning.guid, mesh);
    const [laterNode] = later === undefined ? [] : await fetchAll([later]);
    if (mesh !== undefined && isBeyond(mesh, meshBeginning)) await recovery.recoverMesh(mesh);
    if (later !== undefined && laterNode !== undefined) {
      await recovery.recoverOwn(later.guid, laterNode);
    } else if (node !== undefined && ownBeginning !== undefined && isBeyond(node, ownBeginning)) {
      await recovery.recoverOwn(ownBeginning.guid, node);
    }
    // Before anything else is asked for: two that are uncertain must not wait for each other.
    await recovery.noteChecked();
  }

  /** The generation of the own document that others know of and this peer has lost; undefined when there is none. */
  function generationAfter(guid: string, mesh: Uint8Array): (DocumentName & { kind: "node" }) | undefined {
    const announced = recovery.announcedIn(mesh);
    if (announced === undefined || announced === guid) return undefined;
    // One before that is what somebody holds who has not heard of this one.
    if (generationOf(announced) < generationOf(guid)) return undefined;
    return { kind: "node", node: network.self, guid: announced };
  }

  async function pullMesh(): Promise<void> {
    const name: DocumentName = { kind: "mesh" };
    const [update] = await fetchSome([name]);
    if (update === undefined || (await take(name, update)).verdict !== "set-back") return;
    const [everything] = await fetchSome([name], EVERYTHING);
    if (everything !== undefined) await recovery.recoverMesh(everything);
  }

  /** @returns what did not fit into one answer */
  async function pullNodes(names: readonly DocumentName[]): Promise<readonly DocumentName[]> {
    const asked = names.slice(0, MAX_FETCH);
    const updates = await fetchSome(asked);
    await Promise.all(
      updates.map(async (update, index) => {
        const name = asked[index];
        if (update === undefined || name === undefined) return;
        const outcome = await take(name, update);
        if (name.kind === "node" && outcome.verdict === "set-back") await recoverOwn(name);
      }),
    );
    return names.slice(updates.length);
  }

  /** After its disk was lost, a peer finds in the mesh document that it once wrote another generation. */
  async function reconcileOwn(): Promise<void> {
    const announced = set.announced(network.self);
    if (announced === undefined || announced.guid === set.nodes.get(network.self)?.guid) return;
    await recoverOwn({ kind: "node", node: network.self, guid: announced.guid });
  }

  async function recoverOwn(name: DocumentName & { kind: "node" }): Promise<void> {
    const [everything] = await fetchSome([name], EVERYTHING);
    await recovery.recoverOwn(name.guid, everything);
  }

  function wants({ node, guid, digest }: Holding): boolean {
    const held = set.nodes.get(node);
    if (held?.guid === guid) return held.replica.document.digest() !== digest;
    return node !== network.self && set.announced(node)?.guid === guid;
  }

  async function take(name: DocumentName, update: Uint8Array): Promise<Outcome> {
    const outcome = await intake({ ...name, update });
    if (outcome.verdict === "malformed") {
      logger.warn({ peer, document: name, reason: outcome.reason }, "Refused a document of another peer");
    }
    return outcome;
  }

  /** @returns for each document asked for, in order, everything, in as many answers as that takes */
  async function fetchAll(names: readonly DocumentName[]): Promise<readonly (Uint8Array | undefined)[]> {
    const found: (Uint8Array | undefined)[] = [];
    while (found.length < names.length) {
      const some = await fetchSome(names.slice(found.length), EVERYTHING);
      if (some.length === 0) throw invalidMessage("no answer");
      found.push(...some);
    }
    return found;
  }

  /** @returns for each document asked for, in order, what is lacking; fewer when not all fitted */
  async function fetchSome(
    names: readonly DocumentName[],
    stateVector?: Uint8Array,
  ): Promise<readonly (Uint8Array | undefined)[]> {
    const vectors = names.map((name) => stateVector ?? set.find(name)?.stateVector() ?? EVERYTHING);
    const fetched = await ask({ kind: "fetch", documents: names }, vectors);
    const { header, parts } = decodeFrame(fetchAnswerSchema, fetched);
    const held = header.held.slice(0, names.length);
    if (held.filter(Boolean).length !== parts.length) throw invalidMessage("expected one update a document");
    let next = 0;
    return held.map((isHeld) => (isHeld ? parts[next++] : undefined));
  }

  function ask(question: object, parts: readonly Uint8Array[] = []): Promise<Uint8Array> {
    const options = { timeoutMs: REQUEST_TIMEOUT_MS, signal };
    return network.request(peer, SYNC_METHOD, encodeFrame(question, parts), options);
  }
}

/** Whether an update with everything has more of this peer's writing than there was when it began to write. */
function isBeyond(update: Uint8Array, beginning: Beginning | undefined): boolean {
  return beginning !== undefined && (clocksIn(update, beginning.client)?.to ?? 0) > beginning.clock;
}

function nameOf({ node, guid }: Holding): DocumentName {
  return { kind: "node", node, guid };
}

import { announcementsCollection, boardsCollection, nodesCollection } from "@pi-controller/roster";
import type { NodeId } from "@pi-controller/schema";
import { type Counter, countersCollection, type DocumentWrites } from "../workload/document-writes.ts";
import type { RunningPeer } from "../world/compose-peer.ts";
import type { World } from "../world/world.ts";
import type { Invariant } from "./invariant.ts";

/** No acknowledged write is lost, and all peers converge. */
export class DocumentsAgree implements Invariant {
  readonly name = "documents";
  readonly #writes: DocumentWrites;

  constructor(components: { readonly writes: DocumentWrites }) {
    this.#writes = components.writes;
  }

  /** Looks at the writers all the time, because their next write would hide the loss of one. */
  check(world: World): void {
    for (const { name, peer } of world.machines) {
      const [other] = peer?.core.documents.forkedPeers ?? [];
      if (other === undefined) continue;
      world.violation(
        this.name,
        `the mesh documents of ${name} and ${world.machine(other)?.name} have forked`,
      );
    }
    for (const counter of this.#writes.counters.values()) {
      const { isRunning, name, peer } = counter.machine;
      const loss = isRunning && peer !== undefined ? lossOf(world, counter, peer) : undefined;
      if (loss !== undefined) world.violation(this.name, `${name} ${loss}`);
    }
  }

  *settled(world: World): Iterable<string> {
    const peers = world.machines.flatMap(({ peer, gone, name }) =>
      peer === undefined || gone !== undefined ? [] : [{ peer, name }],
    );
    const ids = peers.map(({ peer }) => peer.id);
    for (const { peer, name } of peers) {
      yield* badRoster(peer, name, ids);
      yield* this.#missingAt(world, peer, name);
    }
    const [first, ...others] = peers.map(({ peer, name }) => ({ name, content: contentOf(peer, ids) }));
    for (const { name, content } of others) {
      for (const document of Object.keys(content)) {
        if (content[document] !== first?.content[document]) {
          yield `${name} and ${first?.name} differ in the document ${world.machine(document)?.name ?? document}`;
        }
      }
    }
  }

  *#missingAt(world: World, peer: RunningPeer, name: string): Iterable<string> {
    for (const counter of this.#writes.counters.values()) {
      const loss = lossOf(world, counter, peer);
      if (loss !== undefined) yield `${name} ${loss}`;
    }
  }
}

/** Describes the acknowledged writes of a counter that a peer lacks; undefined if there are none. */
function lossOf(world: World, counter: Counter, { core }: RunningPeer): string | undefined {
  const { machine, kind, id, acknowledged } = counter;
  // In the mesh document, a lost write can come back and win. In a node's own document, the running process has the last word.
  const isSafe = !world.forgetful.has(machine) || (kind === "own" && counter.acknowledgedBy === machine.peer);
  if (!isSafe || machine.gone !== undefined) return undefined;
  const document = kind === "mesh" ? core.documents.mesh : core.documents.node(machine.id);
  const count = document.collection(countersCollection).get(id)?.count ?? 0;
  if (count >= acknowledged) return undefined;
  return `has ${kind} ${machine.name}-${id.at(-1)} at ${count}, of which ${acknowledged} were acknowledged`;
}

function* badRoster({ core }: RunningPeer, name: string, ids: readonly NodeId[]): Iterable<string> {
  const nodes = core.nodes.all();
  const names = new Set(nodes.map((node) => node.name));
  const known = new Set(nodes.map(({ id }) => id));
  for (const id of ids) if (!known.has(id)) yield `${id} is not in the roster of ${name}`;
  if (names.size !== nodes.length) yield `${name} has ${nodes.length} nodes and ${names.size} names`;
}

function contentOf({ core }: RunningPeer, ids: readonly NodeId[]): Record<string, string> {
  const { documents } = core;
  const mesh = [nodesCollection, announcementsCollection, countersCollection].map((definition) =>
    documents.mesh.collection<object>(definition as never).all(),
  );
  const content: Record<string, string> = { mesh: JSON.stringify(mesh) };
  for (const id of ids) {
    const own = documents.node(id);
    content[id] = JSON.stringify([
      own.collection(boardsCollection).all(),
      own.collection(countersCollection).all(),
    ]);
  }
  return content;
}

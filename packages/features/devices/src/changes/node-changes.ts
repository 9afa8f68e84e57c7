// What each node has to do for the changes in the store, and how far it has come.
import type { NodeStatus } from "@pi-controller/feature/node-status";
import type { OnNodes, Wanted } from "@pi-controller/feature/resources";
import { formerStatusOf } from "../migrations/changes.ts";
import type { DevicesContext } from "../ports.ts";
import { type Change, type Departure, keyOnNode } from "./resource.ts";

/** One node's share of a change. To a node that the device leaves, a move is a deletion. */
export interface NodeChange extends Change, Pick<Departure, "waits"> {
  /** The whole change. */
  readonly wanted: Wanted<Change>;
}

export function sharesOf(wanted: Wanted<Change>): NodeChange[] {
  const { spec } = wanted;
  if (spec === undefined) return [];
  const departures = (spec.departures ?? []).map((each) => deletionFor(each, spec.name, wanted));
  return [{ ...spec, wanted }, ...departures];
}

export function deletionFor(departure: Departure, name: string, wanted: Wanted<Change>): NodeChange {
  return { ...departure, name, part: "wiring", text: null, wanted };
}

type Components = Pick<DevicesContext, "documents" | "nodes">;

export class NodeChanges {
  readonly #components: Components;
  readonly #onNodes: OnNodes<Change>;
  #byKey: ReadonlyMap<string, NodeChange> | undefined;

  constructor(components: Components, onNodes: OnNodes<Change>) {
    this.#components = components;
    this.#onNodes = onNodes;
    onNodes.store.observe(() => {
      this.#byKey = undefined;
    });
  }

  /** Applied or not. */
  all(): NodeChange[] {
    return [...this.#read().values()];
  }

  /** The latest change of one part of one device on one node. */
  at(place: Parameters<typeof keyOnNode>[0]): NodeChange | undefined {
    return this.#read().get(keyOnNode(place));
  }

  /** According to the node's report. */
  statusOf(change: NodeChange): NodeStatus {
    const status = this.#onNodes.statusAt(change.node, change.wanted);
    return status.state === "pending" && change.isFormer ? formerStatusOf(this.#components, change) : status;
  }

  /** Whether it is a move whose new node was up and still is, and has not answered yet. */
  isUnderWay({ wanted }: Pick<NodeChange, "wanted">): boolean {
    const node = wanted.spec?.departures?.some(({ waits }) => waits) ? wanted.spec.node : undefined;
    if (node === undefined || !this.#components.nodes.isAlive(node)) return false;
    return this.#onNodes.statusAt(node, wanted).state === "pending";
  }

  /** Whether the node keeps the device for now, because its new node is taking over, or has refused it. */
  isHeldBack(change: NodeChange): boolean {
    const { waits, wanted } = change;
    if (waits !== true || wanted.spec === undefined) return false;
    return this.isUnderWay(change) || this.#onNodes.statusAt(wanted.spec.node, wanted).state === "failed";
  }

  #read(): ReadonlyMap<string, NodeChange> {
    if (this.#byKey !== undefined) return this.#byKey;
    const all = this.#onNodes.all().flatMap(sharesOf);
    const formerFirst = all.toSorted((one, other) => Number(!one.isFormer) - Number(!other.isFormer));
    this.#byKey = new Map(formerFirst.map((change) => [keyOnNode(change), change]));
    return this.#byKey;
  }
}

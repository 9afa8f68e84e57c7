import { hash } from "node:crypto";
import { sleepUntilWoken } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { type NodeStatus, NodeStatuses } from "../../node-status.ts";
import type { Edit } from "../edit.ts";
import type { ResourceStore } from "../store.ts";
import type { NodeBehaviour, Verb, Wanted } from "./behaviour.ts";
import { SYNC_WITHIN_MS } from "./calls.ts";

const APPLIED: NodeStatus = { state: "applied" };

/** What the nodes of a kind are to have, and how far each has come according to its reports. */
export class Progress<Spec extends object> {
  readonly store: ResourceStore<Spec, unknown>;
  readonly behaviour: NodeBehaviour<Spec>;
  readonly reports: NodeStatuses;
  readonly #wanted = new Map<string, Wanted<Spec>>();

  constructor(store: ResourceStore<Spec, unknown>, behaviour: NodeBehaviour<Spec>) {
    this.store = store;
    this.behaviour = behaviour;
    this.reports = new NodeStatuses(store.context, { name: behaviour.reportsAs ?? store.kind.kind });
    store.observe((id) => {
      if (id !== undefined) this.#wanted.delete(id);
    });
  }

  /** Undefined for a resource without an edit. It stays the same object until the resource changes. */
  wanted(id: string): Wanted<Spec> | undefined {
    const known = this.#wanted.get(id);
    const latest = known === undefined ? this.store.latestOf(id) : undefined;
    if (latest === undefined) return known;
    const wanted = this.wantedWith(latest);
    this.#wanted.set(id, wanted);
    return wanted;
  }

  /** What would be wanted if this edit won. */
  wantedWith(edit: Edit): Wanted<Spec> {
    const { id } = edit;
    const others = [...this.store.log.partsOf(id)].filter(([part]) => part !== edit.part);
    const winners = [edit, ...others.flatMap(([, heads]) => heads.slice(0, 1))];
    const digests = winners.map(({ digest, repeats }) => repeats ?? digest).sort();
    const stamp = {
      version: Math.max(...winners.map(({ version }) => version)),
      digest: digests.length === 1 ? digests.join() : hash("sha256", digests.join()),
    };
    return { id, spec: this.store.specWith(edit), edit, stamp };
  }

  targetsOf(spec: Spec | undefined): readonly NodeId[] {
    return (spec && this.behaviour.nodesOf(spec)) ?? [];
  }

  /** What each node has published now. */
  holdersOf(id: string): Record<NodeId, string> {
    return Object.fromEntries(
      this.store.context.nodes.all().flatMap((node) => {
        const revision = this.behaviour.heldAt(node, id);
        return revision === undefined ? [] : [[node, revision]];
      }),
    );
  }

  /** @param hasEarlier whether the node runs an earlier edit, which the author of this one may not have known */
  concerns(node: NodeId, { edit, spec }: Wanted<Spec>, hasEarlier: boolean): boolean {
    const targets = spec === undefined ? [] : this.behaviour.nodesOf(spec);
    return (
      targets !== undefined && (targets.includes(node) || edit.holders?.[node] !== undefined || hasEarlier)
    );
  }

  statusAt(node: NodeId, wanted: Wanted<Spec>): NodeStatus {
    const { id, stamp } = wanted;
    const hasEarlier = this.reports.has(node, id) && this.behaviour.heldAt(node, id) !== undefined;
    if (!this.concerns(node, wanted, hasEarlier)) return APPLIED;
    const status = this.reports.of(node, id, stamp);
    if (status.state === "applied" && this.#isMisplaced(node, wanted)) return { state: "pending" };
    return status.state === "pending" && this.behaviour.isSettledAt?.(node, wanted) ? APPLIED : status;
  }

  /** Gives the reports of these nodes a moment to arrive here. */
  async awaitReports(wanted: Wanted<Spec>, nodes: readonly NodeId[]): Promise<void> {
    const awaitOne = async (node: NodeId): Promise<void> => {
      const hasArrived = () => this.statusAt(node, wanted).state !== "pending";
      if (hasArrived()) return;
      await sleepUntilWoken(this.store.context.clock, SYNC_WITHIN_MS, (wake) =>
        this.reports.observe(node, () => {
          if (hasArrived()) wake();
        }),
      );
    };
    await Promise.all(nodes.map(awaitOne));
  }

  /** Without the file `applied`, `nodesOf` may change without an edit, which a report cannot show. */
  #isMisplaced(node: NodeId, { id, spec }: Wanted<Spec>): boolean {
    const { behaviour } = this;
    if (behaviour.applied !== undefined) return false;
    return this.targetsOf(spec).includes(node) !== (behaviour.heldAt(node, id) !== undefined);
  }

  verbOf(spec: Spec | undefined): Verb {
    if (spec === undefined) return { doing: "Deleting", done: "deleted" };
    return this.behaviour.verbOf?.(spec) ?? { doing: "Changing", done: "saved" };
  }
}

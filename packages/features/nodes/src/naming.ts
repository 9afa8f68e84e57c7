import { isDeepStrictEqual } from "node:util";
import type { MeshContext } from "@pi-controller/feature";
import { describeChanges, isRegisteredMachine } from "@pi-controller/feature/backup";
import { type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { type Naming, splitLabels } from "@pi-controller/roster";
import type { manifest } from "@pi-controller/roster/manifest";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { Labels, NodeId, NodeUpdate } from "@pi-controller/schema";
import { type NodeNaming, nodeNaming } from "./contract/index.ts";
import { formerLabels } from "./migrations/signed-labels.ts";

export interface NamesContext
  extends ResourceContext,
    Pick<MeshContext<typeof manifest>, "events" | "roster"> {}

/** Runs before a node is renamed, and throws to prevent that. @returns a function that updates whatever uses the old name */
export type PrepareRename = (node: NodeId, call: CallContext) => Promise<() => Promise<void>>;

/** What is known of a node's labels. All values are in Kubernetes syntax. */
export interface NodeLabels {
  /** Those in force, whoever has set them. */
  readonly listed: Labels;
  /** From its join token. */
  readonly first: Labels;
  /** The last value that a user has signed for a key; null for a removal. */
  readonly signed: (key: string) => string | null | undefined;
}

/** Users' edits of the nodes' names and labels. The roster shows them on top of each node's first ones. */
export class NodeNames {
  readonly store: ResourceStore<NodeNaming>;
  readonly #context: NamesContext;

  constructor(context: NamesContext, prepareRename?: PrepareRename) {
    const { events, nodes, roster } = context;
    // The store makes one edit at a time.
    let followRename: (() => Promise<void>) | undefined;
    this.#context = context;
    this.store = new ResourceStore<NodeNaming>(context, nodeNaming, {
      parts: { fields: ["name", "displayName"], maps: ["labels"] },
      initial(id) {
        const first = roster.firstOf(id);
        return first !== undefined || nodes.all().includes(id) ? { id, labels: {}, ...first } : undefined;
      },
      async check(spec, before, call) {
        roster.get(spec.id);
        const isRenamed = spec.name !== before?.name;
        if (isRenamed) roster.requireFreeName(spec.name, spec.id);
        followRename = isRenamed ? await prepareRename?.(spec.id, call) : undefined;
        return spec;
      },
      async afterEdit({ after, before, name: node }, { correlationId }) {
        const fields = ["name", "displayName", "labels"] as const;
        const changed = fields.filter((field) => !isDeepStrictEqual(before?.[field], after?.[field]));
        const data = { name: roster.get(node).value.name, changed };
        if (changed.length > 0) events.emit("cluster.node.updated", { node, data, correlationId });
        await followRename?.();
      },
      // Unlike `nodes`, the roster also has the machines that run no peer.
      file: { names: () => roster.all().map(({ id }) => id) },
      displayNameOf: (id) => nodes.nameOf(id),
      recordKind: "node-label",
      restorable: (spec) =>
        roster.all().some(({ id }) => id === spec.id)
          ? spec
          : "This node is no longer in the mesh: add a machine, and give it this name manually",
      backup: {
        description: "Node names and labels",
        list: () => roster.all().flatMap(({ id }) => this.store.find(id)?.spec ?? []),
        labelOf: ({ id, name = id }) => name,
        planFor: (saved, { backup, request, standard }) => {
          // `successorOf` knows only members, and would give up a machine without a peer for its namesake.
          const isListed = isRegisteredMachine(saved) && roster.all().some(({ id }) => id === saved.id);
          const successor = isListed ? saved.id : (request.successorOf(saved.id, saved.name) ?? saved.id);
          // A node that has taken another one's name since the backup gets its own back.
          const target = backup.resources.some(({ id }) => id === successor)
            ? saved
            : { ...saved, id: successor };
          const plan = standard(target);
          const taken = this.#takenName(target, backup.resources.slice(0, backup.resources.indexOf(saved)));
          if (plan === undefined || "problem" in plan || taken === undefined) return plan;
          return {
            change: plan.change,
            problem: `Another node is called ${taken} now. Rename that one first`,
          };
        },
        describeChange: (current, saved) => describeChanges(current, { displayName: null, ...saved }),
      },
      formerly: formerLabels,
    });
    roster.follow({
      find: (id) => {
        const edited = this.store.log.partsOf(id).size === 0 ? undefined : this.store.find(id);
        return edited && { ...edited.spec, changedAt: edited.changedAt, isNameSigned: this.isNameSigned(id) };
      },
      revisionOf: (id) => this.store.revisionOf(id),
      observe: (listener) => this.observe(listener),
    });
  }

  /** It signs only what changes, so sending back a label that a node has given itself does not confirm it. A name without labels is no such echo, and is always signed. */
  async update(id: NodeId, change: NodeUpdate, call: CallContext): Promise<void> {
    const { roster } = this.#context;
    await this.store.edit(
      id,
      (before) => {
        const shown = roster.get(id).value;
        const name = change.name === shown.name ? undefined : change.name;
        roster.requireFreeName(name, id);
        const typed = change.labels && splitLabels(change.labels, shown.labelTexts);
        return {
          id,
          name: name ?? before?.name,
          displayName:
            change.displayName === undefined ? before?.displayName : (change.displayName ?? undefined),
          labels: typed ? { ...typed.labels, ...typed.texts } : { ...before?.labels },
        };
      },
      call,
      { confirms: change.name !== undefined && change.labels === undefined ? ["name"] : [] },
    );
  }

  /** Signs a name and labels as part of another request, even if the node has them already. Null removes a label. */
  confirm(
    id: NodeId,
    {
      labels = {},
      name,
    }: {
      readonly name?: string | undefined;
      readonly labels?: Readonly<Record<string, string | null>> | undefined;
    },
    call: CallContext,
  ): Promise<void> {
    const confirms = [...(name === undefined ? [] : ["name"]), ...Object.keys(labels).map(partOf)];
    const change = (before: NodeNaming | undefined): NodeNaming => {
      const merged = Object.entries({ ...before?.labels, ...labels });
      const kept = merged.filter((entry): entry is [string, string] => entry[1] !== null);
      const typed = splitLabels(Object.fromEntries(kept), before?.labels);
      return { ...before, id, name: name ?? before?.name, labels: { ...typed.labels, ...typed.texts } };
    };
    return this.store.edit(id, change, asStep(call), { confirms });
  }

  /** For a node that is about to take a new first name and labels: changes the edits that would hide those. */
  async makeWayFor(id: NodeId, naming: Naming, call: CallContext): Promise<void> {
    const parts = this.store.log.partsOf(id);
    if (parts.size === 0) return;
    const labelsWhere = (labels: Labels, isEdited: boolean) =>
      Object.entries(labels).filter(([key]) => parts.has(partOf(key)) === isEdited);
    const change = (before: NodeNaming | undefined): NodeNaming => ({
      id,
      name: (parts.has("name") ? naming : before)?.name,
      displayName: (parts.has("displayName") ? naming : before)?.displayName,
      labels: Object.fromEntries([
        ...labelsWhere(before?.labels ?? {}, false),
        ...labelsWhere(naming.labels, true),
      ]),
    });
    await this.store.edit(id, change, asStep(call));
  }

  isNameSigned(id: NodeId): boolean {
    return Boolean(this.#winnerOf(id, "name")?.content);
  }

  labelsOf(node: NodeId): NodeLabels {
    const { trust } = this.#context;
    const listed = splitLabels(this.store.find(node)?.spec.labels ?? {}).labels;
    return {
      listed,
      first: splitLabels(trust.view.tokenLabelsOf(node)).labels,
      signed: (key) => {
        const winner = this.#winnerOf(node, partOf(key));
        return winner && (winner.content === null ? null : listed[key]);
      },
    };
  }

  /**
   * Whether a user or its join token has given a node one label.
   *
   * @param typed the value as people write it; undefined for any value
   * @returns false only if a user has signed something else; undefined if nobody has vouched for it
   */
  has(node: NodeId, key: string, typed: string | undefined): boolean | undefined {
    const { first, signed } = this.labelsOf(node);
    const value = signed(key) === undefined ? first[key] : signed(key);
    const wanted = typed === undefined ? value : splitLabels({ [key]: typed }).labels[key];
    if (typeof value === "string" && value === wanted) return true;
    return signed(key) === undefined ? undefined : false;
  }

  /** Verifies and keeps the edits that have arrived. */
  adopt(): Promise<void> {
    return this.store.log.adopt();
  }

  observe(listener: () => void): Unsubscribe {
    return this.store.observe(listener);
  }

  /** @returns the saved name, if another node still has it once the `earlier` ones of the backup have theirs back */
  #takenName({ id, name }: NodeNaming, earlier: readonly NodeNaming[]): string | undefined {
    const holder = this.#context.roster.all().find((node) => node.name === name && node.id !== id);
    const index = earlier.findIndex((each) => each.id === holder?.id);
    const renamed = earlier[index];
    return renamed && this.#takenName(renamed, earlier.slice(0, index)) === undefined
      ? undefined
      : holder?.name;
  }

  #winnerOf(id: NodeId, part: string) {
    return this.store.log.headsOf({ id, part })[0];
  }
}

function partOf(labelKey: string): string {
  return `labels/${labelKey}`;
}

/** The revision that the caller has sent, or waits for, is that of another resource. */
export function asStep({ ifMatch: _ifMatch, tell: _tell, ...call }: CallContext): CallContext {
  return call;
}

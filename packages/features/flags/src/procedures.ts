import { hash } from "node:crypto";
import type { MeshContext } from "@pi-controller/feature";
import {
  historyOf,
  type ResourceStore,
  type Revision,
  type Stored,
  undo,
} from "@pi-controller/feature/resources";
import {
  type CallContext,
  type Implementation,
  implement,
  pollState,
  withDryRun,
} from "@pi-controller/procedures";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import * as contract from "./contract/index.ts";
import { type FlagNode, overrideFor, withOverride, withoutOverride, withUpdate } from "./definition.ts";

type FlagStore = ResourceStore<contract.FlagSpec, contract.Flag>;

export interface FlagProceduresComponents extends Pick<MeshContext, "clock"> {
  readonly store: FlagStore;
  /** @param id undefined for this node. @throws MeshError NOT_FOUND */
  readonly nodeOf: (id: NodeId | undefined) => FlagNode;
  /** Calls back when a node's labels may have changed. */
  readonly observeLabels: (listener: () => void) => Unsubscribe;
}

export function readProcedures({
  clock,
  nodeOf,
  observeLabels,
  store,
}: FlagProceduresComponents): Implementation[] {
  function valuesOf({ node: id, prefix = "" }: contract.ValuesQuery): contract.FlagValues {
    const node = nodeOf(id);
    const entries = store
      .all()
      .filter(({ name }) => name.startsWith(prefix))
      .map(({ name, spec }) => [name, (overrideFor(spec, node) ?? spec).value] as const);
    const version = hash("sha256", JSON.stringify(entries)).slice(0, 16);
    return { node: node.id, version, values: Object.fromEntries(entries) };
  }

  function observe(listener: () => void): Unsubscribe {
    const subscriptions = [store.observe(listener), observeLabels(listener)];
    return () => {
      for (const unsubscribe of subscriptions) unsubscribe();
    };
  }

  return [
    implement(contract.listFlags, async () => ({
      items: store.all().map(flagView),
      needSigning: (await underReview(store)).map(({ name }) => name),
      unverified: [...new Set(store.log.unverified().map(({ name }) => name))].sort(),
    })),
    implement(contract.getFlagHistory, async ({ name }, call) => ({
      items: (await historyOf(store, name, call)).map(historyEntry),
    })),
    implement(contract.getFlagValue, ({ name, node: id }) => {
      const { spec } = store.require(name);
      const node = nodeOf(id);
      const override = overrideFor(spec, node) ?? null;
      return { node: node.id, value: (override ?? spec).value, override };
    }),
    implement(contract.getFlagValues, valuesOf),
    implement(contract.watchFlags, (query, { signal }) => {
      const read = async () => {
        const change = valuesOf(query);
        return { cursor: change.version, change };
      };
      return pollState({ read, observe }, query, { clock, signal });
    }),
  ];
}

export function writeProcedures({ nodeOf, store }: FlagProceduresComponents): Implementation[] {
  async function change(
    name: string,
    call: CallContext,
    update: (before: contract.FlagSpec | undefined) => contract.FlagDefinition,
  ): Promise<contract.Flag> {
    await store.edit(name, (before) => ({ ...update(before), name }), call);
    return store.answer(name, call);
  }

  return [
    withDryRun(
      implement(contract.setFlag, ({ name, ...update }, call) =>
        change(name, call, (before) => withUpdate(before, update)),
      ),
    ),
    implement(contract.overrideFlag, ({ name, ...override }, call) => {
      if (override.node !== undefined) nodeOf(override.node);
      return change(name, call, () => withOverride(store.require(name).spec, override));
    }),
    implement(contract.removeOverride, ({ name, ...target }, call) =>
      change(name, call, () => withoutOverride(store.require(name).spec, target)),
    ),
    withDryRun(
      implement(contract.undoFlag, async (request, call) => historyEntry(await undo(store, request, call))),
    ),
    implement(contract.signFlags, async (_input, call) => {
      const flags = await underReview(store);
      for (const { name } of flags) await store.edit(name, (before) => before, call);
      return { signed: flags.map(({ name }) => name) };
    }),
  ];
}

export function flagView({
  changedAt,
  changedBy,
  revision,
  revisionId,
  spec,
}: Stored<contract.FlagSpec>): contract.Flag {
  return { ...spec, revision, revisionId, changedAt, changedBy };
}

function historyEntry(revision: Revision<contract.FlagSpec>): contract.HistoryEntry {
  return { ...revision, definition: revision.spec };
}

/** The flags that a new node would reject. Those with a newer, unverified edit are left out, as signing would replace that. */
async function underReview(store: FlagStore): Promise<Stored<contract.FlagSpec>[]> {
  const flags = store.all().filter(({ name }) => !store.isContested(name));
  const results = await Promise.all(flags.map(({ name }) => store.isUnderReview(name)));
  return flags.filter((_, index) => results[index]);
}

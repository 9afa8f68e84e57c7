import type { MeshContext, SignedRecord } from "@pi-controller/feature";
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
import type { Edit, FlagEditor } from "./flag-editor.ts";
import type { FlagStore } from "./flag-store.ts";
import { type History, undoTarget } from "./history.ts";
import { keyOf } from "./revision.ts";
import type { SignedRevisions } from "./signed-revisions.ts";
import {
  existingFlags,
  flagView,
  historyEntry,
  historyView,
  requireFlag,
  requireHistory,
  unverifiedNames,
  valuesFor,
} from "./views.ts";

export interface FlagProceduresComponents extends Pick<MeshContext, "clock"> {
  readonly revisions: SignedRevisions;
  readonly store: FlagStore;
  readonly editor: FlagEditor;
  /** @param id undefined for this node. @throws MeshError NOT_FOUND */
  readonly nodeOf: (id: NodeId | undefined) => FlagNode;
  /** Calls back when a node's labels may have changed. */
  readonly observeLabels: (listener: () => void) => Unsubscribe;
}

export function readProcedures({
  clock,
  nodeOf,
  observeLabels,
  revisions,
  store,
}: FlagProceduresComponents): Implementation[] {
  const historyOf = async (name: string) => requireHistory(name, (await store.read()).histories.get(name));
  const valuesOf = async ({ node, prefix }: contract.ValuesQuery) =>
    valuesFor(await store.read(), nodeOf(node), prefix);

  function observe(listener: () => void): Unsubscribe {
    const subscriptions = [store.observe(listener), observeLabels(listener)];
    return () => {
      for (const unsubscribe of subscriptions) unsubscribe();
    };
  }

  return [
    implement(contract.listFlags, async () => {
      const state = await store.read();
      const items = existingFlags(state).map(flagView);
      const needSigning = [...(await recordsToRenew({ revisions, store })).keys()];
      return { items, needSigning, unverified: unverifiedNames(state) };
    }),
    implement(contract.getFlag, async ({ name }, call) => {
      const current = requireFlag(name, (await historyOf(name))[0]);
      call.tell?.({ revision: current.id });
      return flagView(current);
    }),
    implement(contract.getFlagHistory, async ({ name }) => ({ items: historyView(await historyOf(name)) })),
    implement(contract.getFlagValue, async ({ name, node: id }) => {
      const definition = definitionIn(name, await historyOf(name));
      const node = nodeOf(id);
      const override = overrideFor(definition, node) ?? null;
      return { node: node.id, value: (override ?? definition).value, override };
    }),
    implement(contract.getFlagValues, valuesOf),
    implement(contract.watchFlags, (query, { signal }) => {
      const read = async () => {
        const change = await valuesOf(query);
        return { cursor: change.version, change };
      };
      return pollState({ read, observe }, query, { clock, signal });
    }),
  ];
}

export function writeProcedures({
  editor,
  nodeOf,
  revisions,
  store,
}: FlagProceduresComponents): Implementation[] {
  const change = async (name: string, call: CallContext, edit: Edit) =>
    flagView(requireFlag(name, await editor.change(name, edit, call)));

  return [
    withDryRun(
      implement(contract.setFlag, async ({ force = false, name, ...update }, call) => {
        const set: Edit = (history) => withUpdate(history?.[0].definition ?? undefined, update);
        return flagView(requireFlag(name, await editor.change(name, set, call, { force })));
      }),
    ),
    implement(contract.overrideFlag, ({ name, ...override }, call) => {
      if (override.node !== undefined) nodeOf(override.node);
      return change(name, call, (history) => withOverride(definitionIn(name, history), override));
    }),
    implement(contract.removeOverride, ({ name, ...target }, call) =>
      change(name, call, (history) => withoutOverride(definitionIn(name, history), target)),
    ),
    withDryRun(
      implement(contract.deleteFlag, async ({ name }, call) => {
        const remove: Edit = (history) => {
          requireFlag(name, history?.[0]);
          return null;
        };
        await editor.change(name, remove, call);
      }),
    ),
    implement(contract.undoFlag, async ({ name, to }, call) => {
      const undo: Edit = (history) => undoTarget(requireHistory(name, history), to);
      return historyEntry(await editor.change(name, undo, call), "current");
    }),
    implement(contract.signFlags, async (_input, call) => {
      const records = await recordsToRenew({ revisions, store });
      for (const record of records.values()) await record.renew(call);
      return { signed: [...records.keys()] };
    }),
  ];
}

function definitionIn(name: string, history: History | undefined): contract.FlagDefinition {
  return requireFlag(name, history?.[0]).definition;
}

/** The current revisions that a new node would reject, by flag. Flags with a newer, unverified revision are left out. */
async function recordsToRenew({
  revisions,
  store,
}: Pick<FlagProceduresComponents, "revisions" | "store">): Promise<ReadonlyMap<string, SignedRecord>> {
  const state = await store.read();
  const unverified = unverifiedNames(state);
  const lapsed = (await revisions.list()).filter(
    ({ isObsolete, problem }) => problem !== undefined && !isObsolete,
  );
  const records = new Map<string, SignedRecord>();
  for (const [name, [current]] of state.histories) {
    const record = lapsed.find(({ key }) => key === keyOf(current));
    if (record !== undefined && !unverified.includes(name)) records.set(name, record);
  }
  return records;
}

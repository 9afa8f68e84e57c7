import { type CallContext, type Implementation, implement, withDryRun } from "@pi-controller/procedures";
import type { ResourceVerb } from "@pi-controller/procedures/resource";
import type { BackupPart } from "../backup.ts";
import type { Feature } from "../index.ts";
import { backupOf } from "./backup-part.ts";
import type { BackupOptions } from "./behaviour.ts";
import { deletionsOf } from "./deletions.ts";
import { fileImplementations } from "./file-items.ts";
import { historyProcedure, presentedHistoryOf, undo } from "./history.ts";
import { confirmed } from "./password.ts";
import { conflictsOf, signedRecordsOf } from "./review.ts";
import { ResourceStore } from "./store.ts";

/** A store of any kind. Its spec's type is known only to its feature. */
export type AnyStore = ResourceStore<object, unknown>;

/** A store, and the changes to its backup part if those need objects that are made after the store. */
type Kind = Pick<AnyStore, "log"> | readonly [store: Pick<AnyStore, "log">, backup: BackupOptions<object>];

/** Adds what the stores give their kinds to a feature's own parts. They are loaded before any of its services starts. */
export function withResources<Own extends object>(
  kinds: readonly Kind[],
  own: Feature & Own,
): Own & Feature & { readonly resources: readonly AnyStore[] } {
  const entries = kinds.map((kind) => {
    const store = asAnyStore("log" in kind ? kind : kind[0]);
    return { store, backup: "log" in kind ? (store.behaviour.backup ?? {}) : kind[1] };
  });
  const stores = entries.map(({ store }) => store);
  const backups = entries.flatMap(({ backup, store }) => (backup === false ? [] : backupOf(store, backup)));
  // A feature may bring its own handler for a standard procedure.
  const replaced = new Set(own.procedures?.map(({ definition }) => definition));
  return {
    ...own,
    resources: stores,
    procedures: [
      ...stores.flatMap(standardProcedures).filter(({ definition }) => !replaced.has(definition)),
      ...stores.map(historyProcedure),
      // A kind without verbs is in no contract, so `pictl` has no section for it.
      ...stores.filter(({ kind }) => Object.keys(kind.procedures).length > 0).flatMap(fileImplementations),
      ...backups.map(({ procedure }) => procedure),
      ...(own.procedures ?? []),
    ],
    storageServices: [...stores.map(({ log }) => log), ...(own.storageServices ?? [])],
    services: [...stores.flatMap(({ secret }) => secret?.secrets ?? []), ...(own.services ?? [])],
    backupParts: [...backups.map(({ part }) => part as BackupPart), ...(own.backupParts ?? [])],
    signedRecords: [
      ...stores.map((store) => {
        const standard = {
          kind: store.recordKind,
          list: () => signedRecordsOf(store),
          hasUnverified: () => store.log.unverified().length > 0,
        };
        return { ...standard, ...store.behaviour.signedRecords?.(standard) };
      }),
      ...(own.signedRecords ?? []),
    ],
    conflicts: async () => [...stores.flatMap(conflictsOf), ...((await own.conflicts?.()) ?? [])],
    deletions: async (requester) => [
      ...(await Promise.all(stores.map((store) => deletionsOf(store, requester)))).flat(),
      ...((await own.deletions?.(requester)) ?? []),
    ],
  };
}

/** The parameter of `withResources` cannot name the class, because the stores in one list differ in their specs' types. */
function asAnyStore(store: object): AnyStore {
  if (store instanceof ResourceStore) return store;
  throw new TypeError("withResources takes instances of ResourceStore");
}

function standardProcedures(store: AnyStore): Implementation[] {
  const { nameOf, procedures } = store.kind;
  const handlers: Record<
    ResourceVerb,
    (input: Record<string, unknown>, call: CallContext) => Promise<unknown>
  > = {
    async list(_input, { requester }) {
      const items = await Promise.all(store.all().map((resource) => store.show(resource, requester)));
      return { items: items.filter((item) => item !== undefined) };
    },
    get: (key, call) => store.answer(nameOf(key), call),
    async set(input, call) {
      const spec = await confirmed(store, input, call);
      await store.save(spec, call);
      return store.answer(nameOf(spec), call);
    },
    delete: (key, call) => store.delete(nameOf(key), call),
    history: (key, call) => presentedHistoryOf(store, nameOf(key), call),
    async undo(input, call) {
      await confirmed(store, input, call);
      const revision = await undo(
        store,
        { name: nameOf(input), to: input["to"] as string | undefined },
        call,
      );
      return { ...revision, spec: store.present(revision.spec) };
    },
  };
  return Object.entries(procedures).map(([verb, definition]) => {
    const implementation = implement(definition, handlers[verb as ResourceVerb]);
    return definition.effect === "read" ? implementation : withDryRun(implementation);
  });
}

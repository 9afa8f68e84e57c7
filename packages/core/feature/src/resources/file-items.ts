// Serves a kind's section of the home file.
import {
  type CallContext,
  DryRunPassed,
  type Implementation,
  implement,
  type Requester,
} from "@pi-controller/procedures";
import { fileProcedures, itemSchemaOf } from "@pi-controller/procedures/resource-file";
import { MeshError, parseInput } from "@pi-controller/schema";
import type { Stored } from "./behaviour.ts";
import { mayGet } from "./deletions.ts";
import { confirmed } from "./password.ts";
import type { ResourceStore } from "./store.ts";

type Store = ResourceStore<object, unknown>;
type Item = Record<string, unknown>;

export function fileImplementations(store: Store): Implementation[] {
  const { nameOf } = store.kind;
  const { list, remove, save } = fileProcedures(store.kind);
  return [
    implement(list, async (_input, { requester }) => {
      const all = store.all();
      const isVisible = await Promise.all(all.map((resource) => maySee(store, resource, requester)));
      const visible = all.filter((_, index) => isVisible[index]);
      return {
        items: visible.map(({ revisionId, spec }) => ({ item: itemOf(store, spec), revision: revisionId })),
      };
    }),
    save &&
      implement(save, async ({ dryRun, item, password, revision, ...key }, call) => {
        const spec = specOf(store, nameOf(key), item);
        const building = { ...call, ifMatch: [revision] };
        if (dryRun === true) return preview(store, spec, building);
        await confirmed(store, { password: password ?? "" }, call);
        return saveItem(store, spec, building);
      }),
    remove &&
      implement(remove, ({ revision, ...key }, call) =>
        store.delete(nameOf(key), { ...call, ifMatch: [revision] }),
      ),
  ].filter((implementation) => implementation !== undefined);
}

/** It takes the right to get, since a list may show less than the spec has. */
async function maySee(store: Store, resource: Stored<object>, requester: Requester): Promise<boolean> {
  return (
    mayGet(store.kind, resource.spec, requester) && (await store.show(resource, requester)) !== undefined
  );
}

function itemOf({ kind }: Store, spec: object): Item {
  const { shape } = itemSchemaOf(kind);
  const fields = Object.entries(kind.file?.fromSpec?.(spec) ?? spec);
  return Object.fromEntries(fields.filter(([field]) => Object.hasOwn(shape, field)));
}

/** @throws MeshError INVALID_ARGUMENT */
function specOf({ kind }: Store, name: string, given: Item): object {
  const item = parseInput(itemSchemaOf(kind), given, kind.noun);
  const spec = parseInput(kind.spec, kind.file?.toSpec?.(item as never) ?? item, kind.noun);
  // The gateway has checked and audited the name in the path.
  if (kind.nameOf(spec) === name) return spec;
  throw new MeshError("INVALID_ARGUMENT", `The item is not the ${kind.noun} that the path names`);
}

async function preview(store: Store, spec: object, call: CallContext) {
  let checked = spec;
  const onChecked = (after: object | undefined): void => {
    checked = after ?? spec;
  };
  await store
    .edit(store.kind.nameOf(spec), () => spec, { ...call, isDryRun: true }, { onChecked })
    .catch((error: unknown) => {
      if (!(error instanceof DryRunPassed)) throw error;
    });
  return { item: itemOf(store, checked), warnings: [] };
}

async function saveItem(store: Store, spec: object, call: CallContext) {
  await store.save(spec, call);
  const saved = store.find(store.kind.nameOf(spec));
  const shown = saved && (await store.show(saved, call.requester));
  const { warnings = [] } = (shown ?? {}) as { readonly warnings?: string[] };
  return { item: itemOf(store, saved?.spec ?? spec), warnings };
}

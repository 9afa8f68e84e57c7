// Serves a kind's section of the home file.
import {
  type CallContext,
  DryRunPassed,
  type Implementation,
  implement,
  type Requester,
} from "@pi-controller/procedures";
import {
  fileProcedures,
  isOpenToAllUsers,
  itemSchemaOf,
  secretVariableOf,
} from "@pi-controller/procedures/resource-file";
import { fieldError, MeshError, parseInput } from "@pi-controller/schema";
import type { Stored } from "./behaviour.ts";
import { mayGet } from "./deletions.ts";
import { confirmed } from "./password.ts";
import { secretDigestOf } from "./secret-field.ts";
import type { ResourceStore, Update } from "./store.ts";

type Store = ResourceStore<object, unknown>;
type Item = Record<string, unknown>;

interface Request {
  readonly name: string;
  readonly item: Item;
  readonly secret: string | undefined;
}

export function fileImplementations(store: Store): Implementation[] {
  const { nameOf } = store.kind;
  const { list, preview, remove, save } = fileProcedures(store.kind);
  return [
    implement(list, async (_input, { requester }) => ({ items: await listItems(store, requester) })),
    preview &&
      implement(preview, ({ item, revision, secret, ...key }, call) =>
        previewItem(store, { name: nameOf(key), item, secret }, { ...call, ifMatch: [revision] }),
      ),
    save &&
      implement(save, async ({ item, password, revision, secret, ...key }, call) => {
        await confirmed(store, { password: password ?? "" }, call);
        return saveItem(store, { name: nameOf(key), item, secret }, { ...call, ifMatch: [revision] });
      }),
    remove &&
      implement(remove, ({ revision, ...key }, call) =>
        store.delete(nameOf(key), { ...call, ifMatch: [revision] }),
      ),
  ].filter((implementation) => implementation !== undefined);
}

async function listItems(store: Store, requester: Requester) {
  const { behaviour, kind } = store;
  const all = behaviour.file?.names?.().flatMap((name) => store.find(name) ?? []) ?? store.all();
  const fallback = all.length === 0 ? behaviour.fallback?.() : undefined;
  if (fallback !== undefined && (isOpenToAllUsers(kind) || mayGet(kind, fallback, requester)))
    return [{ item: itemOf(store, fallback), revision: store.revisionOf() }];
  const isVisible = await Promise.all(all.map((resource) => maySee(store, resource, requester)));
  return all
    .filter((_, index) => isVisible[index])
    .map(({ revisionId, spec }) => ({ item: itemOf(store, spec), revision: revisionId }));
}

/** It takes the right to get, since a list may show less than the spec has. */
async function maySee(store: Store, resource: Stored<object>, requester: Requester): Promise<boolean> {
  if (isOpenToAllUsers(store.kind)) return true;
  return (
    mayGet(store.kind, resource.spec, requester) && (await store.show(resource, requester)) !== undefined
  );
}

function itemOf({ kind }: Store, spec: object): Item {
  const { shape } = itemSchemaOf(kind);
  const fields = Object.entries(kind.file?.fromSpec?.(spec) ?? spec);
  return Object.fromEntries(fields.filter(([field]) => Object.hasOwn(shape, field)));
}

/** The update throws MeshError INVALID_ARGUMENT for a faulty item. */
function updateOf(store: Store, { item, name, secret }: Request, call: CallContext): Update<object> {
  const { behaviour, kind } = store;
  return async (before) => {
    const parsed = parseInput(itemSchemaOf(kind), item, kind.noun);
    const plain = parseInput(kind.spec, kind.file?.toSpec?.(parsed as never, before) ?? parsed, kind.noun);
    // The gateway has checked and audited the name in the path.
    if (kind.nameOf(plain) !== name)
      throw new MeshError("INVALID_ARGUMENT", `The item is not the ${kind.noun} that the path names`);
    if (secret === undefined) requireSameLogin(store, before, plain);
    const spec = secret ? await withSecret(store, plain, secret) : plain;
    return (await behaviour.file?.check?.(spec, before, call)) ?? spec;
  };
}

/** A file has no secrets, so its author cannot see that a change would erase one. */
function requireSameLogin({ behaviour, kind }: Store, before: object | undefined, spec: object): void {
  if (!before || !secretDigestOf(before) || behaviour.secret?.isSameLogin?.(before, spec) !== false) return;
  const variable = secretVariableOf(kind.noun, kind.key.length === 0 ? "" : kind.nameOf(spec));
  throw fieldError(
    `Invalid ${kind.noun}: ${kind.secret}`,
    kind.secret ?? "",
    `the stored one is not sent to another server or login. Put it in ${variable}, or set that variable empty to go without one`,
  );
}

async function withSecret({ behaviour, kind }: Store, spec: object, text: string): Promise<object> {
  if (kind.secret === undefined) throw new MeshError("INVALID_ARGUMENT", `The ${kind.noun} has no secret`);
  const value = (await behaviour.file?.secretOf?.(text, spec)) ?? text;
  return parseInput(kind.spec, { ...spec, [kind.secret]: value }, kind.noun);
}

async function previewItem(store: Store, request: Request, call: CallContext) {
  const dryRun = { ...call, isDryRun: true } as const;
  let checked: object = {};
  const onChecked = (after: object | undefined): void => {
    checked = after ?? {};
  };
  await store
    .edit(request.name, updateOf(store, request, dryRun), dryRun, { onChecked })
    .catch((error: unknown) => {
      if (!(error instanceof DryRunPassed)) throw error;
    });
  const hadSecret = Boolean(secretDigestOf(store.find(request.name)?.spec));
  return { item: itemOf(store, checked), losesSecret: hadSecret && !secretDigestOf(checked) };
}

async function saveItem(store: Store, request: Request, call: CallContext) {
  await store.edit(request.name, updateOf(store, request, call), call);
  const saved = store.find(request.name);
  const shown = saved && (await store.show(saved, call.requester));
  const { warnings = [] } = (shown ?? {}) as { readonly warnings?: string[] };
  return { warnings };
}

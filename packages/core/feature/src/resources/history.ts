import { isDeepStrictEqual } from "node:util";
import { type CallContext, type Implementation, implement, procedure } from "@pi-controller/procedures";
import { MeshError, type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { type Edit, MAIN, winnerFirst } from "./edit.ts";
import { HISTORY_LENGTH } from "./own-edits.ts";
import type { ResourceStore } from "./store.ts";

export interface Revision<Spec> extends Pick<Edit, "changedAt" | "changedBy" | "revision"> {
  readonly revisionId: string;
  readonly state: "current" | "overruled" | "replaced";
  /** Null for a deletion. */
  readonly spec: Spec | null;
}

type Fields = Record<string, unknown>;

const MAX_ASKED_NODES = 3;
const FETCH_TIMEOUT_MS = 2_000;

const requestSchema = z.strictObject({ node: nodeIdSchema, id: z.string().max(512) });
const recordsSchema = z.array(z.string());

/** It has no route, and gives a member no more than the mesh document has given it. */
function historyRequest(kind: string) {
  return procedure({
    name: `${kind}.fetch-history`,
    summary: "Fetch the edits of a resource that a node has kept",
    input: requestSchema,
    output: recordsSchema,
    right: "authenticated",
    effect: "read",
    at: ({ node }) => node,
  });
}

export function historyProcedure<Spec extends object>({
  context,
  kind,
}: ResourceStore<Spec, unknown>): Implementation {
  return implement(historyRequest(kind.kind), ({ id }) => context.ownEdits.history(kind.kind, id));
}

/** The latest revisions, newest first. @throws MeshError NOT_FOUND if the kind has a key, and there never was such a resource */
export async function historyOf<Spec extends object>(
  store: ResourceStore<Spec, unknown>,
  name: string,
  call: CallContext,
): Promise<Revision<Spec>[]> {
  const isUnsetSetting = store.kind.key.length === 0 && store.idOf(name) === undefined;
  return isUnsetSetting ? [] : revisionsOf(store, await editsOf(store, name, call));
}

/** The answer to a `history` request. @throws as `historyOf` */
export async function presentedHistoryOf<Spec extends object>(
  store: ResourceStore<Spec, unknown>,
  name: string,
  call: CallContext,
): Promise<{ items: Revision<Fields>[]; initial?: object }> {
  const revisions = await historyOf(store, name, call);
  const initial = revisions.length === 0 ? null : store.present(store.behaviour.initial?.(name));
  return {
    items: revisions.map((revision) => ({
      ...revision,
      spec: store.present(revision.spec) as Fields | null,
    })),
    ...(initial && { initial }),
  };
}

/** The winning edit of the main part and its ancestors, newest first. @throws MeshError NOT_FOUND */
export async function ancestorsOf<Spec extends object>(
  store: ResourceStore<Spec, unknown>,
  name: string,
  call: CallContext,
): Promise<Edit[]> {
  const edits = await editsOf(store, name, call);
  const [winner] = store.log.headsOf({ id: store.idFor(name), part: MAIN });
  return winner === undefined ? [] : ancestryOf(winner, edits);
}

/**
 * Saves an earlier revision as a new one.
 *
 * @param to a revision's number or id; without it, the state before the last change
 * @throws MeshError NOT_FOUND if that revision is not in the history; FAILED_PRECONDITION if it cannot come back; as `ResourceStore.edit`
 */
export async function undo<Spec extends object>(
  store: ResourceStore<Spec, unknown>,
  { name, to }: { readonly name: string; readonly to?: string | undefined },
  call: CallContext,
): Promise<Revision<Spec>> {
  // An undo may change the name.
  const id = store.idOf(name) ?? name;
  await store.restore(
    name,
    async (before) => {
      const known = await editsOf(store, name, call);
      const edits = to === undefined ? known.filter((edit) => !isBeforeGap(edit, known)) : known;
      const target = undoTarget(store, revisionsOf(store, edits), to);
      // Before its creation, it did not exist.
      if (target?.spec === null || (target === undefined && to === undefined && edits.some(isCreation))) {
        const refusal = before && store.behaviour.whyUndoMayNotDelete?.(before);
        if (refusal !== undefined) throw new MeshError("FAILED_PRECONDITION", refusal);
        return undefined;
      }
      if (target !== undefined) {
        const edit = edits.find(({ digest }) => digest.startsWith(target.revisionId)) as Edit;
        await store.behaviour.checkAuthor?.(edit, call);
        return restored(store, target.spec);
      }
      const which = to === undefined ? "The previous revision" : `Revision ${to}`;
      throw new MeshError("NOT_FOUND", `${which} is not in the history of ${store.subjectOf(name)}`);
    },
    call,
  );
  const latest = store.latestOf(id) as Edit;
  return revisionOf(latest, "current", store.find(store.nameOfId(id))?.spec);
}

/** @throws MeshError FAILED_PRECONDITION if the kind does not let it come back */
export function restored<Spec extends object>(store: ResourceStore<Spec, unknown>, spec: Spec): Spec {
  const adapted = store.behaviour.restorable?.(spec) ?? spec;
  if (typeof adapted === "string") throw new MeshError("FAILED_PRECONDITION", adapted);
  return adapted;
}

/** A resource that nodes held before its first edit is older than that edit. */
function isCreation({ holders = {}, parent, revision }: Edit): boolean {
  return parent === null && revision === 1 && Object.keys(holders).length === 0;
}

function undoTarget<Spec extends object>(
  store: ResourceStore<Spec, unknown>,
  revisions: readonly Revision<Spec>[],
  to: string | undefined,
): Revision<Spec> | undefined {
  const inForce = revisions.filter(({ state }) => state !== "overruled");
  const current = store.present(inForce[0]?.spec);
  if (to === undefined) return inForce.find(({ spec }) => !isDeepStrictEqual(store.present(spec), current));
  return [...inForce, ...revisions].find(
    ({ revision, revisionId }) => revisionId === to || String(revision) === to,
  );
}

/** This node's edits of a resource, and those of their ancestors that other nodes still have. */
async function editsOf<Spec extends object>(
  store: ResourceStore<Spec, unknown>,
  name: string,
  call: CallContext,
): Promise<Edit[]> {
  const { calls, logger } = store.context;
  const { kind } = store.kind;
  const id = store.idOf(name) ?? (store.isHeld(name) ? name : store.require(name).id);
  const heads = [...store.log.partsOf(id).values()].flat();
  const stored = await store.log.history(id);
  const edits = [...heads, ...stored.filter((edit) => !heads.some(({ digest }) => digest === edit.digest))];
  for (const node of nodesToAsk(store, heads)) {
    if (!heads.some((head) => isCutShort(ancestryOf(head, edits)))) break;
    const records = await calls
      .call(historyRequest(kind), { node, id }, { ...call, timeoutMs: FETCH_TIMEOUT_MS })
      .catch((error: unknown) => logger.debug({ error, node }, "Could not fetch the history of a resource"));
    const offered = [...edits, ...store.log.decodeAll(records ?? [])];
    edits.push(
      ...new Set(heads.flatMap((head) => ancestryOf(head, offered)).filter((edit) => !edits.includes(edit))),
    );
  }
  return edits;
}

/** The nodes that made the edits come first, as each had the edit before. */
function nodesToAsk<Spec extends object>(
  { context: { nodes } }: ResourceStore<Spec, unknown>,
  heads: readonly Edit[],
): NodeId[] {
  const candidates = new Set([...heads.flatMap(({ node }) => node ?? []), ...nodes.all()]);
  return [...candidates]
    .filter((node) => node !== nodes.self && nodes.isAlive(node))
    .slice(0, MAX_ASKED_NODES);
}

/** The edit and its known ancestors, newest first. Each names the digest of the next, so none can be forged. */
function ancestryOf(head: Edit, edits: readonly Edit[]): Edit[] {
  const ancestry: Edit[] = [];
  let edit: Edit | undefined = head;
  while (edit !== undefined && ancestry.length <= HISTORY_LENGTH) {
    ancestry.push(edit);
    const { parent }: Edit = edit;
    edit = parent ? edits.find(({ digest }) => digest.startsWith(parent)) : undefined;
  }
  return ancestry;
}

/** Whether revisions between this edit and the present one are missing, so that going back to it would undo those too. */
function isBeforeGap(edit: Edit, edits: readonly Edit[]): boolean {
  const ofPart = edits.filter(({ part }) => part === edit.part).sort(winnerFirst);
  const ancestry = ancestryOf(ofPart[0] ?? edit, ofPart);
  return isCutShort(ancestry) && !ancestry.includes(edit);
}

function isCutShort(ancestry: readonly Edit[]): boolean {
  return ancestry.length <= HISTORY_LENGTH && typeof ancestry.at(-1)?.parent === "string";
}

/** An edit is shown with the other parts as they were then. */
function revisionsOf<Spec extends object>(
  store: ResourceStore<Spec, unknown>,
  edits: readonly Edit[],
): Revision<Spec>[] {
  const parts = [...Map.groupBy(edits, ({ part }) => part)].map(([part, ofPart]) => {
    const ancestry = ancestryOf(ofPart.toSorted(winnerFirst)[0] as Edit, ofPart);
    // Of those before a gap, it is unknown whether they were overruled.
    const oldest = ancestry.at(-1) as Edit;
    const earlier = ofPart.filter(({ revision }) => revision < oldest.revision);
    return { part, inForce: [...ancestry, ...earlier.sort(latestFirst)] };
  });
  const revisions: Revision<Spec>[] = [];
  let previous: Edit | undefined;
  for (const edit of edits.toSorted(latestFirst)) {
    const isOverruled = !parts.some(({ inForce }) => inForce.includes(edit));
    if (!isOverruled && previous !== undefined && latestFirst(previous, edit) === 0) continue;
    const then = parts.map(({ inForce, part }) => ({
      part,
      found: part === edit.part ? edit : inForce.find((each) => latestFirst(each, edit) >= 0),
      isWhole: inForce.at(-1)?.parent === null,
    }));
    if (then.some(({ found, isWhole }) => found === undefined && !isWhole)) break;
    const spec = store.specOf(
      edit.id,
      new Map(then.flatMap(({ found, part }) => (found ? [[part, found.content]] : []))),
    );
    revisions.push(revisionOf(edit, isOverruled ? "overruled" : previous ? "replaced" : "current", spec));
    if (!isOverruled) previous = edit;
  }
  const ranked = revisions.sort(
    (one, other) => Number(other.state === "current") - Number(one.state === "current"),
  );
  return ranked.slice(0, HISTORY_LENGTH + 1);
}

function latestFirst(one: Edit, other: Edit): number {
  return other.revision - one.revision || Date.parse(other.changedAt) - Date.parse(one.changedAt);
}

function revisionOf<Spec>(
  { changedAt, changedBy, digest, revision }: Edit,
  state: Revision<Spec>["state"],
  spec: Spec | undefined,
): Revision<Spec> {
  return { revision, revisionId: digest.slice(0, 16), changedAt, changedBy, state, spec: spec ?? null };
}

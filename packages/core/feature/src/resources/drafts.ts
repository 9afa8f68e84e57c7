// Which parts of a resource an edit has to sign.
import { isDeepStrictEqual } from "node:util";
import type { Behaviour } from "./behaviour.ts";
import { type Edit, MAIN } from "./edit.ts";
import type { Draft, EditLog } from "./edit-log.ts";
import type { Contents } from "./spec-format.ts";

export interface DraftOptions extends Pick<Draft, "holders" | "parentState"> {
  /** A head that the edit replaces even if its content stays the same. */
  readonly replaces?: Edit;
  /** Parts without an edit that are signed even if they stay as `Behaviour.initial` has them. */
  readonly confirms?: readonly string[];
  /** Signs the main part if no other has changed. */
  readonly isRenewed?: true;
}

interface Store<Spec> {
  readonly behaviour: Behaviour<Spec, unknown>;
  readonly log: EditLog;
  specOf(id: string, contents: Contents): Spec | undefined;
  specWith(edit: Edit): Spec | undefined;
  present(spec: Spec | undefined): object | null;
}

interface Transition<Spec> {
  readonly id: string;
  /** The heads of each part when the author read them. */
  readonly parts: ReadonlyMap<string, readonly Edit[]>;
  readonly before: Spec | undefined;
  readonly after: Spec | undefined;
  /** What the parts have now, and what they have for `after`. */
  readonly current: Contents;
  readonly wanted: Contents;
}

/** One for each part that changes, or that new nodes would refuse as it is. */
export async function draftsFor<Spec extends object>(
  store: Store<Spec>,
  { after, before, current, id, parts, wanted }: Transition<Spec>,
  { confirms = [], holders, isRenewed, parentState, replaces: resolved }: DraftOptions,
): Promise<Draft[]> {
  const { behaviour, log } = store;
  // Other nodes may have accepted an edit that this one cannot verify, so deleting that needs a signature too.
  const contested = log.unverified().flatMap((edit) => (edit.id === id ? [edit.part] : []));
  const changed: string[] = [];
  for (const part of new Set([
    ...current.keys(),
    ...wanted.keys(),
    ...confirms,
    ...(after ? [] : contested),
  ])) {
    const [winner] = parts.get(part) ?? [];
    const isKept =
      isDeepStrictEqual(wanted.get(part) ?? null, current.get(part) ?? null) &&
      (part !== MAIN || isDeepStrictEqual(before, store.specOf(id, current))) &&
      resolved?.part !== part &&
      // A forged edit must not get an initial value signed.
      !(behaviour.initial && !winner ? confirms : contested).includes(part) &&
      (!winner?.content || (await log.problemOf(winner)) === undefined);
    if (!isKept) changed.push(part);
  }
  if (isRenewed && changed.length === 0) changed.push(MAIN);
  const caution = behaviour.isCautious?.(after, before, id);
  const rank = caution === "protects" ? caution : caution ? "cautious" : "usual";
  return changed.map((part) => {
    const heads = parts.get(part) ?? [];
    const content = wanted.get(part) ?? null;
    const settled = settledBy(store, content, heads);
    const replaces = heads.filter((head) => head === resolved || settled.includes(head));
    return { part, content, heads, holders, parentState, rank, replaces };
  });
}

/** The heads that an edit with this content leaves in no conflict: the winner, and those that look like one of the two. */
export function settledBy<Spec extends object>(
  store: Store<Spec>,
  content: Edit["content"],
  heads: readonly Edit[],
): Edit[] {
  const outcomes = [content, heads[0]?.content ?? null];
  return heads.filter((head) => outcomes.some((each) => looksAlike(store, head, each)));
}

function looksAlike<Spec extends object>(store: Store<Spec>, head: Edit, content: Edit["content"]): boolean {
  if (store.behaviour.present === undefined) return isDeepStrictEqual(head.content, content);
  const shown = (edit: Edit) => store.present(store.specWith(edit));
  return isDeepStrictEqual(shown(head), shown({ ...head, content }));
}

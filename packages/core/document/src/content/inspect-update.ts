import * as Y from "yjs";
import { MAX_KEY_LENGTH, MAX_RECORD_LENGTH } from "./limits.ts";
import type { SharedDocument, StructId } from "./shared-document.ts";

/** Far above any legitimate clock. Keeps sums of clocks and lengths exact. */
const MAX_CLOCK = 2 ** 48;

export type Inspection =
  /** Applicable, and contains new data. */
  | { readonly verdict: "fit"; readonly update: Uint8Array; readonly clocks: ReadonlyMap<number, number> }
  /** Contains nothing new. */
  | { readonly verdict: "known" }
  /** Depends on missing data, which should be fetched instead of letting Yjs buffer the update. */
  | { readonly verdict: "gap" }
  /** Not a valid update for these documents. */
  | { readonly verdict: "malformed"; readonly reason: string };

export interface InspectionContext {
  readonly document: SharedDocument;
  /** The clocks that staged updates will have reached by the time this one is applied. */
  readonly staged: ReadonlyMap<number, number>;
  /** Whether a client id may write to the document. */
  isAuthor(client: number): boolean;
}

/**
 * Validates a remote update before Yjs sees it. Given garbage, Yjs throws halfway through, buffers structs
 * forever for dependencies that never arrive, or builds types that this project never uses. Only the output
 * of `encodeWrites`, and its garbage-collected form, is accepted.
 */
export function inspectUpdate(bytes: Uint8Array, context: InspectionContext): Inspection {
  const decoded = decode(bytes);
  if (typeof decoded === "string") return { verdict: "malformed", reason: decoded };
  const known = (client: number) => context.staged.get(client) ?? context.document.clockOf(client);
  const clocks = new Map<number, number>();
  let hasNews = false;
  let overlaps = false;
  let previous: number | undefined;
  for (const struct of decoded.structs) {
    const { client, clock } = struct.id;
    if (client !== previous && clocks.has(client)) return malformed("an author appears twice");
    previous = client;
    const reason = structProblem(struct, context);
    if (reason !== undefined) return malformed(reason);
    clocks.set(client, clock + struct.length);
  }
  const reached = (client: number) => Math.max(known(client), clocks.get(client) ?? 0);
  const seen = new Set<number>();
  for (const struct of decoded.structs) {
    const { client, clock } = struct.id;
    if (!seen.has(client) && clock > known(client)) return { verdict: "gap" };
    seen.add(client);
    if (clock < known(client)) overlaps = true;
    if (clock + struct.length > known(client)) hasNews = true;
    if (struct instanceof Y.Item && struct.origin !== null) {
      if (struct.origin.clock >= reached(struct.origin.client)) return { verdict: "gap" };
    }
  }
  for (const [client, ranges] of decoded.ds.clients) {
    for (const { clock, len } of ranges) {
      if (!(len >= 1) || clock + len > MAX_CLOCK) return malformed("a deletion has an invalid length");
      if (clock + len > reached(client)) return { verdict: "gap" };
      if (!context.document.isDeleted(client, clock, len)) hasNews = true;
    }
  }
  if (!hasNews) return { verdict: "known" };
  if (!canIntegrate(decoded.structs, known)) return malformed("its structs have a circular dependency");
  if (!overlaps) return { verdict: "fit", update: bytes, clocks };
  // Trim known structs first, because Yjs is not careful enough when it splits partly known ones.
  const held = new Map([...clocks.keys()].map((client) => [client, known(client)]));
  return { verdict: "fit", update: Y.diffUpdate(bytes, Y.encodeStateVector(held)), clocks };
}

type Decoded = ReturnType<typeof Y.decodeUpdate>;

function decode(bytes: Uint8Array): Decoded | string {
  try {
    return Y.decodeUpdate(bytes);
  } catch (error) {
    return `it cannot be decoded: ${(error as Error).message}`;
  }
}

/**
 * Whether the structs can be ordered so that each follows its dependency. Otherwise Yjs would wait forever. A depth-first
 * search keeps this linear: the mesh document has a client id for every run that has written to it.
 */
function canIntegrate(structs: Decoded["structs"], known: (client: number) => number): boolean {
  // Reversed, so that each client's next struct is the last.
  const queues = Map.groupBy(structs.toReversed(), ({ id }) => id.client);
  const done = new Map<number, number>();
  const reached = (client: number) => Math.max(known(client), done.get(client) ?? 0);
  /** The structs that are waited for. Each one is needed by the one before it. */
  const stack: StructId[] = [];
  const waiting = new Set<number>();
  for (const { id, length } of structs) {
    stack.push({ client: id.client, clock: id.clock + length - 1 });
    for (let goal = stack.at(-1); goal !== undefined; goal = stack.at(-1)) {
      waiting.delete(goal.client);
      if (goal.clock < reached(goal.client)) {
        stack.pop();
        continue;
      }
      const queue = queues.get(goal.client) ?? [];
      const struct = queue.at(-1);
      if (struct === undefined) return false;
      const origin = struct instanceof Y.Item ? struct.origin : null;
      if (origin === null || origin.clock < reached(origin.client)) {
        done.set(goal.client, struct.id.clock + struct.length);
        queue.pop();
        continue;
      }
      waiting.add(goal.client);
      if (waiting.has(origin.client)) return false;
      stack.push(origin);
    }
  }
  return true;
}

function structProblem(struct: Decoded["structs"][number], context: InspectionContext): string | undefined {
  const { client, clock } = struct.id;
  if (!context.isAuthor(client)) return "its author is not allowed to write to this document";
  if (!(struct.length >= 1) || clock + struct.length > MAX_CLOCK) return "a struct has an invalid length";
  if (struct instanceof Y.GC) return undefined;
  if (!(struct instanceof Y.Item)) return "it has gaps";
  if (struct.rightOrigin !== null) return "it writes a list";
  if (struct.origin === null) {
    // The decoder puts a name here for a top-level type, although the type does not show it.
    const parent: unknown = struct.parent;
    if (typeof parent !== "string") return "it writes a nested type";
    if (struct.parentSub === null) return "it writes a list";
    if (!isKey(parent) || !isKey(struct.parentSub)) return "a name or id is too long or empty";
  } else if (struct.origin.client === client && struct.origin.clock >= clock) {
    return "a struct refers to itself or a later struct as its origin";
  }
  if (struct.content instanceof Y.ContentDeleted) return undefined;
  if (!(struct.content instanceof Y.ContentAny) || struct.length !== 1) return "a value is not text";
  // JSON is validated on read, where an unparsable record is skipped like any other invalid one.
  const text: unknown = struct.content.arr[0];
  return typeof text === "string" && text.length <= MAX_RECORD_LENGTH ? undefined : "a value is not text";
}

function isKey(text: string): boolean {
  return text.length >= 1 && text.length <= MAX_KEY_LENGTH;
}

function malformed(reason: string): Inspection {
  return { verdict: "malformed", reason };
}

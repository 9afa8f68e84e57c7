// Finds the places in a request where an id is expected, from its schema.
import type * as z from "zod";

/** Stands for every entry of a list or a record. */
const EACH = Symbol("each");

type Path = readonly (string | typeof EACH)[];

export interface IdField<Kind> {
  readonly path: Path;
  readonly kind: Kind;
}

/** A text in a request, where an id is expected. */
export interface IdText {
  /** As errors name it, such as `nodes[2].node`. */
  readonly field: string;
  readonly text: string;
  /** Changes the request. */
  replace(text: string): void;
}

/**
 * Lists the fields that take an id, at any depth and in every variant.
 *
 * @param kindOf returns undefined unless the schema is that of an id
 */
export function idFields<Kind>(
  root: z.ZodType | undefined,
  kindOf: (schema: z.ZodType) => Kind | undefined,
): readonly IdField<Kind>[] {
  const found = new Map<string, IdField<Kind>>();
  function visit(schema: z.ZodType, path: Path, outer: readonly z.ZodType[]): void {
    const kind = kindOf(schema);
    if (kind !== undefined) found.set(path.map(String).join("."), { path, kind });
    if (kind !== undefined || outer.includes(schema)) return;
    for (const [child, ...step] of childrenOf(schema)) {
      visit(child as z.ZodType, [...path, ...step], [...outer, schema]);
    }
  }
  if (root !== undefined) visit(root, [], []);
  return [...found.values()];
}

/** Reads definitions, because the bundle builds the rest of a schema only when it is first used. */
function childrenOf(schema: z.ZodType): readonly (readonly [z.core.$ZodType, ...Path])[] {
  const def = schema.def as z.core.$ZodTypes["_zod"]["def"];
  if (def.type === "object") return Object.entries(def.shape).map(([name, field]) => [field, name]);
  if (def.type === "array") return [[def.element, EACH]];
  if (def.type === "record") return [[def.valueType, EACH]];
  if (def.type === "union") return def.options.map((option) => [option]);
  if (def.type === "pipe") return [[def.in], [def.out]];
  if (def.type === "lazy") return [[(schema as z.ZodLazy)._zod.innerType]];
  return "innerType" in def ? [[def.innerType]] : [];
}

/**
 * The texts at a path that pass a test.
 *
 * @param input not validated
 */
export function textsAt(input: unknown, path: Path, test: (text: string) => boolean): IdText[] {
  const found: IdText[] = [];
  // A query can have a list as one text, with commas between its entries.
  const firstDepth = path.findLastIndex((step) => step !== EACH);
  function visit(parent: unknown, depth: number, outer: string): void {
    const step = path[depth];
    if (step === undefined || typeof parent !== "object" || parent === null) return;
    for (const key of step === EACH ? Object.keys(parent) : [step]) {
      const value: unknown = Reflect.get(parent, key);
      const field = Array.isArray(parent) ? `${outer}[${key}]` : `${outer}${outer && "."}${key}`;
      if (typeof value !== "string") visit(value, depth + 1, field);
      else if (depth >= firstDepth) {
        const entries = depth < path.length - 1 ? value.split(",") : [value];
        for (const [index, text] of entries.entries()) {
          const replace = (id: string): void => {
            entries[index] = id;
            Reflect.set(parent, key, entries.join());
          };
          if (test(text)) found.push({ field, text, replace });
        }
      }
    }
  }
  visit(input, 0, "");
  return found;
}

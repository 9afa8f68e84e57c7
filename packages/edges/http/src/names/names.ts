import type { Acting } from "@pi-controller/access";
import { fieldError, MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import type { Caller } from "../access/caller.ts";
import type { RouteAccess, RouteSpec } from "../routes/route.ts";
import { type IdField, type IdText, idFields, textsAt } from "./id-fields.ts";

/** Port: a kind of object that has both a name and an id. */
export interface NamedKind {
  /** Such as "join token". */
  readonly noun: string;
  /** The schemas of the fields that take its id. `describe()` makes no difference. */
  readonly schemas: readonly z.ZodType[];
  /** Limits it to the routes whose path starts like this, if other kinds have the same schema. */
  readonly under?: string;
  /**
   * False for an id, even of an object that is gone, and for a text that can be neither. It must be fast.
   *
   * @param given the path's parameters, the query or the body that has the text. Not validated
   */
  isName(text: string, given: Fields): boolean;
  /**
   * The ids of the objects with that name. Where a handler checks more than the route's right, it must leave out the objects
   * that the caller may not know about.
   */
  idsOf(name: string, by: Acting, right: RouteAccess, given: Fields): readonly string[];
}

/** Port: a filter of a list whose value is both the name and the id of an object. */
export interface NamedFilter {
  readonly path: string;
  /** In the query. It is also the object's noun. */
  readonly field: string;
  /** Whether the caller may know of such an object, now or in the past. It is asked only if the list is empty. */
  isKnown(name: string, by: Acting): boolean | Promise<boolean>;
}

/** A route, or the source of a WebSocket. */
type Target = Pick<RouteSpec, "access" | "body" | "params" | "path" | "query">;
type Part = "body" | "params" | "query";
type Fields = Readonly<Record<string, unknown>>;
type Params = Readonly<Record<string, string>>;

interface Lookup extends IdText {
  readonly noun: string;
  readonly ids: readonly string[];
}

/** Each name costs a search, before the schema has limited the length of a list. */
const MAX_NAMES = 1_024;

/** Replaces the names in a request with ids, so that rights, handlers and the audit log see only ids. */
export class Names {
  readonly #kinds: readonly NamedKind[];
  readonly #filters: readonly NamedFilter[];
  /** Filled by a route's first request. */
  readonly #fields = new WeakMap<Target, Readonly<Record<Part, readonly IdField<NamedKind>[]>>>();

  /** @param kinds the first that fits a field is used */
  constructor(kinds: readonly NamedKind[], filters: readonly NamedFilter[]) {
    this.#kinds = kinds;
    this.#filters = filters;
  }

  /**
   * Changes the parameters of a path, and authorizes them. A refusal is the same whether or not a name exists.
   *
   * @throws MeshError what `authorize` throws; NOT_FOUND for an unknown name; INVALID_ARGUMENT for one that several objects have
   */
  resolvePath(target: Target, params: Params, caller: Caller, authorize: (params: Params) => void): void {
    const lookups = this.#lookUp(target, "params", params, caller);
    if (lookups.length === 0) return authorize(params);
    // The audit record of a refusal needs the id too.
    for (const lookup of lookups) if (lookup.ids.length === 1) replace(lookup);
    try {
      authorize({ ...params, ...Object.fromEntries(lookups.map((each) => [each.field, standInFor(each)])) });
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      const asTyped = (message: string, each: Lookup) => message.replace(standInFor(each), () => each.text);
      throw new MeshError(error.code, lookups.reduce(asTyped, error.message), error.details);
    }
    for (const lookup of lookups) {
      // Like an unknown id in a path, this names no field. The SDK's callers have always got it so.
      if (lookup.ids.length === 0) throw unknownName(lookup, { namesField: false });
      replace(lookup);
    }
  }

  /**
   * Changes the query or the body of an authorized request.
   *
   * @param input not validated
   * @throws MeshError naming the field: NOT_FOUND for an unknown name, INVALID_ARGUMENT for one that several objects have
   */
  resolve(target: Target, part: "body" | "query", input: unknown, caller: Caller): void {
    for (const lookup of this.#lookUp(target, part, input, caller)) replace(lookup);
  }

  /** Tells a list without matches from a mistyped filter. @throws MeshError NOT_FOUND, naming the field */
  async requireKnownFilters({ path }: Target, query: Fields, { origin, principal }: Caller): Promise<void> {
    for (const filter of this.#filters.filter((each) => each.path === path)) {
      const { field } = filter;
      const text = query[field];
      if (typeof text !== "string" || principal === undefined) continue;
      if (!(await filter.isKnown(text, { ...origin, principal })))
        throw unknownName({ field, noun: field, text }, { namesField: true });
    }
  }

  #lookUp(target: Target, part: Part, input: unknown, { origin, principal }: Caller): readonly Lookup[] {
    if (principal === undefined || target.access === "public") return [];
    const lookups: Lookup[] = [];
    for (const { kind, path } of this.#fieldsOf(target)[part]) {
      for (const found of textsAt(input, path, (text) => kind.isName(text, input as Fields))) {
        if (lookups.length === MAX_NAMES)
          throw fieldError("Invalid request", found.field, `a request can have at most ${MAX_NAMES} names`);
        const ids = kind.idsOf(found.text, { ...origin, principal }, target.access, input as Fields);
        lookups.push({ ...found, noun: kind.noun, ids });
      }
    }
    return lookups;
  }

  #fieldsOf(target: Target) {
    let fields = this.#fields.get(target);
    if (fields === undefined) {
      const kinds = this.#kinds.filter(({ under = "" }) => target.path.startsWith(under));
      const kindOf = ({ def }: z.ZodType) =>
        kinds.find(({ schemas }) => schemas.some((id) => id.def === def));
      const of = (part: Part) => idFields(target[part], kindOf);
      fields = { params: of("params"), query: of("query"), body: of("body") };
      this.#fields.set(target, fields);
    }
    return fields;
  }
}

/** What a right is checked on. Without a single id, only a right to all objects may match. */
function standInFor({ ids: [id, another], text }: Lookup): string {
  return id === undefined || another !== undefined ? `\0${text}` : id;
}

function unknownName(
  { field, noun, text }: Pick<Lookup, "field" | "noun" | "text">,
  { namesField }: { readonly namesField: boolean },
): MeshError {
  const message = `There is no ${noun} called ${text}`;
  return new MeshError("NOT_FOUND", message, {
    reason: "UNKNOWN_NAME",
    ...(namesField && { fields: [{ field, message }] }),
  });
}

function replace(lookup: Lookup): void {
  const { field, ids, noun, text } = lookup;
  const [id, another] = ids;
  if (id === undefined) throw unknownName(lookup, { namesField: true });
  if (another !== undefined) {
    const message = `Several ${noun}s are called ${text}; give the id instead: ${ids.join(", ")}`;
    throw new MeshError("INVALID_ARGUMENT", message, {
      reason: "AMBIGUOUS_NAME",
      fields: [{ field, message }],
    });
  }
  lookup.replace(id);
}

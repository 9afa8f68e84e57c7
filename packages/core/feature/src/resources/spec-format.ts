import type { ResourceKind } from "@pi-controller/procedures/resource";
import { parseInput } from "@pi-controller/schema";
import * as z from "zod";
import type { Parts } from "./behaviour.ts";
import { type Content, type Edit, MAIN } from "./edit.ts";

export type Contents = ReadonlyMap<string, Content | null>;

/** Converts between the spec of one kind and the contents of its parts. A part other than the main one is `{ value }`. */
export class SpecFormat<Spec extends object> {
  readonly #kind: ResourceKind<Spec>;
  readonly #shape: z.ZodRawShape;
  readonly #fields: readonly string[];
  readonly #maps: readonly string[];
  readonly #main: z.ZodObject;
  readonly #parsed = new WeakMap<Content, Content | undefined>();

  constructor(kind: ResourceKind<Spec>, { fields = [], maps = [] }: Parts = {}) {
    this.#kind = kind;
    this.#shape = (kind.stored ?? kind.spec).shape;
    this.#fields = fields;
    this.#maps = maps;
    const rest = Object.entries(this.#shape).filter(([field]) => ![...fields, ...maps].includes(field));
    this.#main = z.object(Object.fromEntries(rest));
  }

  /**
   * @param before the main part's content. Its unknown fields stay, since a newer node has written them
   * @throws MeshError INVALID_ARGUMENT
   */
  split(spec: Spec, before?: Content | null): Contents {
    const unknown = Object.entries(before ?? {}).filter(([field]) => !Object.hasOwn(this.#shape, field));
    const main = { ...Object.fromEntries(unknown), ...parseInput(this.#main, spec, this.#kind.noun) };
    const fields = this.#fields.map((field) => [field, Reflect.get(spec, field) as unknown] as const);
    const entries = this.#maps.flatMap((field) =>
      Object.entries<unknown>(Reflect.get(spec, field) ?? {}).map(
        ([key, value]) => [`${field}/${key}`, value] as const,
      ),
    );
    const others = [...fields, ...entries].filter(([, value]) => value !== undefined);
    const contents = [[MAIN, main], ...others.map(([part, value]) => [part, { value }])];
    // As other nodes will read them, without undefined fields.
    return new Map(JSON.parse(JSON.stringify(contents)) as [string, Content][]);
  }

  /** @returns undefined if the main part is missing, deleted or malformed */
  join(contents: Contents): Spec | undefined {
    const main = this.#parseMain(contents.get(MAIN));
    if (main === undefined || this.#fields.length + this.#maps.length === 0) return main as Spec | undefined;
    // Sorted, so that all nodes give the same text whatever the order of arrival.
    const sorted = [...contents].sort(([one], [other]) => (one < other ? -1 : 1));
    const values = sorted.flatMap(([part, content]) => (content ? [[part, content["value"]] as const] : []));
    const entriesOf = (field: string) =>
      values
        .filter(([part]) => part.startsWith(`${field}/`))
        .map(([part, value]) => [part.slice(field.length + 1), value]);
    return {
      ...main,
      ...Object.fromEntries(values.filter(([part]) => this.#fields.includes(part))),
      ...Object.fromEntries(this.#maps.map((field) => [field, Object.fromEntries(entriesOf(field))])),
    } as Spec;
  }

  isValid({ content, name, part }: Edit): boolean {
    if (content === null) return true;
    if (part === MAIN) {
      const main = this.#parseMain(content);
      return main !== undefined && this.#kind.nameOf(main) === name;
    }
    const map = this.#maps.find((field) => part.startsWith(`${field}/`));
    if (map === undefined && !this.#fields.includes(part)) return false;
    const value = map === undefined ? content["value"] : { [part.slice(map.length + 1)]: content["value"] };
    return z.safeParse(this.#shape[map ?? part] as z.ZodType, value).success;
  }

  #parseMain(content: Content | null | undefined): Content | undefined {
    if (!content) return undefined;
    if (!this.#parsed.has(content)) this.#parsed.set(content, this.#main.safeParse(content).data);
    return this.#parsed.get(content);
  }
}

/** @param parts the heads of each part, with the winner first */
export function winningContents(parts: ReadonlyMap<string, readonly Edit[]>): Contents {
  return new Map([...parts].map(([part, [winner]]) => [part, winner?.content ?? null]));
}

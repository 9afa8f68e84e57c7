import { schemaUri } from "./document.ts";
import type { Io, JsonSchema } from "./json-schema.ts";
import { KNOWN_VALUES, valuesOf, variantFieldOf } from "./open-answers.ts";
import { type Constant, ID_OR_NAME, type NotedSchema } from "./source-notes.ts";

/** Where a schema is. That gives it a name and a description, unless it has its own. */
export interface Place {
  readonly io: Io;
  readonly name: string;
  readonly description: string;
  /** The nearest field around it, such as `DeviceList.items`. */
  readonly field?: string;
}

interface Entry {
  readonly type: JsonSchema;
  readonly description: string;
  /** For the error about a clash. */
  readonly origin: string;
}

/** Gives every object a name in `components.schemas`, which generated clients use for its class. */
export class NamedSchemas {
  readonly #entries = new Map<string, Entry>();
  readonly #clashes = new Set<string>();
  readonly #typeNames: Readonly<Record<string, string>>;

  /** @param typeNames replaces the names of constants, which are given as in `rules.ruleSchema` */
  constructor(typeNames: Readonly<Record<string, string>>) {
    this.#typeNames = typeNames;
  }

  /** @throws Error if different schemas have one name. Choosing another one here could rename a released class */
  all(): Record<string, JsonSchema> {
    if (this.#clashes.size > 0)
      throw new Error(
        `Rename the newer of each pair, or add it to type-names.ts:\n${[...this.#clashes].join("\n")}`,
      );
    const sorted = [...this.#entries].toSorted(([one], [other]) => (one < other ? -1 : 1));
    return Object.fromEntries(
      sorted.map(([name, { description, type }]) => [name, { description, ...type }]),
    );
  }

  /** Adds the objects in a schema. @returns the schema, with references in their places */
  add(noted: NotedSchema, place: Place, { isNamed = deservesName(noted) } = {}): JsonSchema {
    const { constant, default: preset, description, ...schema } = withLiftedDescription(noted);
    const own = {
      ...place,
      name: constant === undefined ? place.name : this.nameOf(constant),
      description: constant?.comment ?? description ?? place.description,
    };
    const type = this.#withReferences(schema, own);
    // The comment on an enumeration explains its values.
    const explanation = description ?? (KNOWN_VALUES in schema ? constant?.comment : undefined);
    const text = [explanation, remarkOn(schema)].flatMap((part) =>
      part === undefined ? [] : sentence(part),
    );
    const field = {
      ...(text.length > 0 && { description: text.join(" ") }),
      ...(preset !== undefined && { default: preset }),
    };
    if (!isNamed) return { ...type, ...field };
    // The same constant differs between requests and answers, in which enumerations are open.
    const needsSuffix = place.io === "input" && !("enum" in type) && !/Request|Body|Input$/.test(own.name);
    const name = needsSuffix ? `${own.name}Input` : own.name;
    const origin = constant === undefined ? place.description : `${constant.packageName}.${constant.name}`;
    this.#register(name, { type, description: sentence(own.description), origin });
    return { $ref: schemaUri(name), ...field };
  }

  nameOf({ name, packageName }: Constant): string {
    return this.#typeNames[`${packageName}.${name}`] ?? pascalCase(name.replace(/Schema$/, ""));
  }

  #withReferences(schema: NotedSchema, place: Place): JsonSchema {
    const { additionalProperties, anyOf, items, oneOf, properties, propertyNames } = schema;
    const { io, name } = place;
    const field = ([key, part]: readonly [string, NotedSchema]) => {
      const description = `The ${code(key)} of ${code(name)}`;
      return [
        key,
        this.add(part, { io, name: name + pascalCase(key), description, field: `${name}.${key}` }),
      ];
    };
    const entry = (part: NotedSchema) =>
      this.add(part, {
        ...place,
        name: entryName(name),
        description: `An entry of ${code(place.field ?? name)}`,
      });
    return {
      ...schema,
      ...(properties && { properties: Object.fromEntries(Object.entries(properties).map(field)) }),
      ...(propertyNames && { propertyNames: this.add(propertyNames, place, { isNamed: false }) }),
      ...(typeof additionalProperties === "object" && { additionalProperties: entry(additionalProperties) }),
      ...(items && { items: entry(items) }),
      ...(anyOf && { anyOf: this.#options(anyOf, place) }),
      ...(oneOf && { oneOf: this.#options(oneOf, place) }),
    };
  }

  /** Names the variants of a `Trigger` as in `TimeTrigger`. Objects that no field tells apart get numbers. */
  #options(options: readonly NotedSchema[], place: Place): JsonSchema[] {
    const field = variantFieldOf(options);
    const areSeveral = options.filter(deservesName).length > 1;
    const added = options.map((option, index) => {
      if (field === undefined)
        return this.add(option, areSeveral ? { ...place, name: `${place.name}Form${index + 1}` } : place);
      const values = valuesOf(option.properties?.[field])?.map(String) ?? [];
      const description = `\`${place.name}\` with the \`${field}\` ${values.map(code).join(" or ")}`;
      return this.add(option, { ...place, name: pascalCase(values[0] ?? "other") + place.name, description });
    });
    return [...new Map(added.map((option) => [JSON.stringify(option), option])).values()];
  }

  #register(name: string, entry: Entry): void {
    const known = this.#entries.get(name) ?? entry;
    this.#entries.set(name, known);
    if (JSON.stringify(known.type) !== JSON.stringify(entry.type))
      this.#clashes.add(`${name}: ${known.origin} and ${entry.origin}`);
  }
}

function deservesName({ anyOf, constant, oneOf = anyOf, ...schema }: NotedSchema): boolean {
  if (oneOf !== undefined) return variantFieldOf(oneOf) !== undefined;
  const isShared = constant !== undefined && (schema["type"] === "object" || "enum" in schema);
  return isShared || "properties" in schema;
}

/** `nullable` leaves a description on the option that is not null, where few tools show it. */
function withLiftedDescription(schema: NotedSchema): NotedSchema {
  const [{ description, ...first } = {}, second, ...others] = schema.anyOf ?? [];
  if (description === undefined || second?.["type"] !== "null" || others.length > 0) return schema;
  return { description, ...schema, anyOf: [first, second] };
}

/** Repeats our own keywords in words, since generators ignore them. */
function remarkOn(schema: NotedSchema): string | undefined {
  const values = schema[KNOWN_VALUES] as readonly string[] | undefined;
  const noun = schema[ID_OR_NAME] as string | undefined;
  if (values !== undefined) return `Known values: ${values.map(code).join(", ")}`;
  return noun && `Takes the ${noun}'s id or name`;
}

/** `DeviceChannels` has entries called `DeviceChannel`. */
function entryName(name: string): string {
  if (name.endsWith("ies")) return name.replace(/ies$/, "y");
  return /[^sui]s$/.test(name) ? name.replace(/(?<=ss|ch)es$|s$/, "") : `${name}Item`;
}

export function pascalCase(name: string): string {
  return name.replaceAll(/(?:^|[^A-Za-z0-9]+)(.?)/g, (_all, letter: string) => letter.toUpperCase());
}

const code = (text: string): string => `\`${text}\``;
const sentence = (text: string): string => (text.endsWith(".") ? text : `${text}.`);

// Turns the body of a PUT or PATCH into the body of the procedure that saves a resource. Nothing here has an effect.
import { type ProcedureDefinition, pathFields } from "@pi-controller/procedures";
import { fieldError } from "@pi-controller/schema";
import * as z from "zod";
import { type Fields, isAsShown, isFields, mergePatch } from "./merge-patch.ts";
import type { Resource } from "./resources.ts";

type Shape = Readonly<Record<string, z.ZodType>>;

/** These say how to save, and are no edit. */
const OPTIONS = ["allowPending", "password", "skipTest"];

export class Editing {
  /** Whether the procedure keeps the fields that are left out. */
  readonly merges: boolean;
  readonly #resource: Resource;
  readonly #inPath: readonly string[];
  readonly #writable: Shape;
  readonly #shown: Shape;
  readonly #readOnly: readonly string[];

  constructor(resource: Resource, read: ProcedureDefinition, save: ProcedureDefinition) {
    const { nested, within } = resource;
    this.merges = save.http?.method === "PATCH";
    this.#resource = resource;
    this.#inPath = pathFields(save.http?.path ?? "");
    this.#writable = without(shapeOf(save.input), [...this.#inPath, ...(save.http?.inQuery ?? [])]);
    this.#shown = shapeOf(within === undefined ? read.output : shapeOf(read.output)[within]);
    const shown = { ...this.#shown, ...(nested !== undefined && shapeOf(this.#shown[nested])) };
    this.#readOnly = Object.keys(shown).filter((name) => !(name in this.#writable) && name !== nested);
  }

  /** @throws MeshError INVALID_ARGUMENT if a body names another object than its path */
  requireSameObject(body: Fields, params: Fields, current: Fields = {}): void {
    const other = this.#inPath.find((name) => ![undefined, params[name], current[name]].includes(body[name]));
    if (other !== undefined)
      throw fieldError(`Invalid body: ${other}`, other, "must be the same as in the path");
  }

  /** The input that recreates what GET shows, or a part of it. It keeps unknown fields, for the procedure to reject. */
  inputOf(body: Fields, current: Fields): Fields {
    const given = this.#resource.withoutFilledIn?.(body) ?? body;
    const translated = this.#resource.translate?.(given, current) ?? given;
    return without(this.#flat(translated), [...this.#readOnly, ...this.#inPath]);
  }

  /**
   * Beside an edit, read-only fields are ignored, because those of an earlier GET may have changed by themselves.
   *
   * @throws MeshError INVALID_ARGUMENT if a patch edits nothing but a read-only field
   */
  requireWritable(patch: Fields, current: Fields): void {
    if (Object.keys(without(this.inputOf(patch, current), OPTIONS)).length > 0) return;
    const [sent, shown] = [without(this.#flat(patch), this.#inPath), this.#flat(current)];
    const edited = this.#readOnly.find((name) => name in sent && !isAsShown(sent[name], shown[name]));
    if (edited !== undefined) throw fieldError(`Invalid body: ${edited}`, edited, "is read-only");
  }

  /** Drops the null that GET shows for unset settings, if the body has settings beside it. */
  withoutUnset(body: Fields): Fields {
    const { nested } = this.#resource;
    if (nested === undefined || !this.isUnset(body)) return body;
    const rest = without(body, [nested]);
    return Object.keys(without(rest, [...this.#readOnly, ...OPTIONS])).length > 0 ? rest : body;
  }

  /** Whether this is what GET shows while nothing is set. */
  isUnset(shown: Fields): boolean {
    const { unsetBy } = this.#resource;
    return unsetBy !== undefined && shown[unsetBy] === null;
  }

  /** @throws MeshError INVALID_ARGUMENT for a missing field that cannot be removed */
  replacement(body: Fields, current: Fields = {}): Fields {
    const { cleared = {}, replacing } = this.#resource;
    const input = this.inputOf(body, current);
    if (!this.merges || replacing !== undefined) return { ...input, ...replacing };
    const missing = Object.keys(this.#settingsOf(current)).filter((name) => !(name in input));
    const required = missing.find((name) => !(name in cleared) && !this.#takesNull(name));
    if (required !== undefined) throw fieldError(`Invalid body: ${required}`, required, "is required");
    return this.#removing(
      input,
      missing.filter((name) => !(name in cleared) || cleared[name] !== undefined),
    );
  }

  patched(body: Fields, current: Fields): Fields {
    const patch = this.inputOf(body, current);
    const merged = mergePatch(this.#settingsOf(current), patch) as Fields;
    const removed = Object.keys(patch).filter((name) => patch[name] === null);
    if (this.merges) {
      const changed = Object.entries(merged).filter(
        ([name]) => Object.hasOwn(patch, name) || this.#isRequired(name),
      );
      return this.#removing(Object.fromEntries(changed), removed);
    }
    // Null stays for a field whose way to say "none" it is, and for a misspelt one, which is then rejected.
    const kept = removed.filter((name) => !Object.hasOwn(this.#writable, name) || this.#takesNull(name));
    return { ...merged, ...Object.fromEntries(kept.map((name) => [name, null])) };
  }

  /** Describes a body, for the OpenAPI document. The procedure's own schema checks it. */
  schemaOf(method: "PATCH" | "PUT"): z.ZodObject {
    const { nested, unsetBy } = this.#resource;
    const describe = (name: string, schema: z.ZodType): z.ZodType => {
      // A generated client would send a default, and so overwrite the field.
      if (method === "PATCH" && name !== "password") return withoutDefault(schema).nullish();
      return nested === undefined ? schema : schema.optional();
    };
    const readOnly = z.unknown().optional().meta({ readOnly: true });
    const fields = Object.entries({ ...this.#shown, ...this.#writable }).map(([name, schema]) => {
      const shown = this.#shown[name];
      if (!(name in this.#writable)) return [name, name === nested ? schema.optional() : readOnly];
      const differs =
        shown !== undefined &&
        shown !== schema &&
        (this.#resource.translate !== undefined || name === unsetBy);
      return [
        name,
        differs
          ? z.union([describe(name, schema), withoutDefault(shown)]).optional()
          : describe(name, schema),
      ];
    });
    return z.strictObject(Object.fromEntries(fields));
  }

  #flat(fields: Fields): Fields {
    const { nested = "" } = this.#resource;
    const settings = nested === "" ? undefined : fields[nested];
    return isFields(settings) ? { ...settings, ...without(fields, [nested]) } : fields;
  }

  #settingsOf(current: Fields): Fields {
    return this.isUnset(current) ? {} : this.inputOf(current, current);
  }

  #removing(input: Fields, names: readonly string[]): Fields {
    const { cleared = {}, remover } = this.#resource;
    if (names.length > 0 && remover !== undefined) return remover(input, names);
    const values = names.map((name) => [name, (Object.hasOwn(cleared, name) ? cleared[name] : null) ?? null]);
    return { ...input, ...Object.fromEntries(values) };
  }

  #isRequired(name: string): boolean {
    return this.#writable[name]?.safeParse(undefined).success === false;
  }

  #takesNull(name: string): boolean {
    return this.#writable[name]?.safeParse(null).success === true;
  }
}

function withoutDefault(schema: z.ZodType): z.ZodType {
  return schema instanceof z.ZodDefault ? (schema.unwrap() as z.ZodType) : schema;
}

/** Empty unless the schema is an object, which may be nullable. */
function shapeOf(schema: unknown): Shape {
  if (schema instanceof z.ZodNullable) return shapeOf(schema.unwrap());
  return schema instanceof z.ZodObject ? schema.shape : {};
}

function without<Value>(
  fields: Readonly<Record<string, Value>>,
  names: readonly string[],
): Record<string, Value> {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)));
}

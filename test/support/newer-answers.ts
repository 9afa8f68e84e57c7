// Generates, from an answer's schema, what a newer node might send.
import * as z from "zod";
import { accepts, unwrapped, validValues } from "./valid-input.ts";

type Fields = Readonly<Record<string, unknown>>;

export interface NewerAnswer {
  /** Where it differs from a valid answer. */
  readonly path: string;
  readonly value: unknown;
}

const NEWER = "newer";

/** Answers that each have one kind, status or field that the schema lacks. @param within ends the recursion of a schema */
export function newerAnswers(schema: z.ZodType, within: readonly z.ZodType[] = []): NewerAnswer[] {
  const type = unwrapped(schema);
  if (within.includes(type)) return [];
  const inner = (part: unknown) => newerAnswers(part as z.ZodType, [...within, type]);
  if (type instanceof z.ZodEnum) return [{ path: "", value: NEWER }];
  if (type instanceof z.ZodArray)
    return inner(type.element).map(({ path, value }) => ({ path, value: [value] }));
  if (type instanceof z.ZodRecord) {
    const [key] = validValues(type.keyType as z.ZodType);
    const [usual = {}] = validValues(type) as Fields[];
    const changed = inner(type.valueType).map(({ path, value }) => ({
      path,
      value: { ...usual, [String(key)]: value },
    }));
    const added = {
      path: `.${NEWER}`,
      value: { ...usual, [NEWER]: usualAnswer(type.valueType as z.ZodType) },
    };
    return type.keyType instanceof z.ZodEnum ? [added, ...changed] : changed;
  }
  if (type instanceof z.ZodUnion) {
    const kind = type instanceof z.ZodDiscriminatedUnion ? type.def.discriminator : undefined;
    const variant = kind === undefined ? [] : [{ path: `.${kind}`, value: { [kind]: NEWER } }];
    return [...variant, ...type.options.flatMap(inner)];
  }
  const usual = type instanceof z.ZodObject ? (usualAnswer(type) as Fields | undefined) : undefined;
  if (usual === undefined || !(type instanceof z.ZodObject)) return [];
  const changed = Object.entries(type.shape).flatMap(([key, field]) =>
    inner(field).map(({ path, value }) => ({ path: `.${key}${path}`, value: { ...usual, [key]: value } })),
  );
  return [{ path: `.${NEWER}`, value: { ...usual, [NEWER]: 1 } }, ...changed];
}

/** A valid answer, with its defaults filled in as a node does. Undefined if none was found. */
export function usualAnswer(schema: z.ZodType): unknown {
  const [value] = validValues(schema);
  return accepts(schema, value) ? schema.parse(value) : undefined;
}

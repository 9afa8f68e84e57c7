// Reads from a schema which controls its form needs, and converts between their texts and its values.
import type * as z from "zod";
import { numberIn } from "../forms/filled-in.ts";
import type { FieldOptions } from "./resource.ts";

export interface FormField extends Omit<FieldOptions, "hint"> {
  readonly name: string;
  readonly hint: string | undefined;
  readonly schema: z.ZodType;
  /** `words` is a list that is typed with commas. */
  readonly type: "boolean" | "json" | "number" | "text" | "words";
}

/** @param options names the fields to show; without it, all are shown */
export function formFields(
  shape: z.ZodRawShape,
  options?: Readonly<Record<string, FieldOptions>>,
): FormField[] {
  const names = Object.keys(options ?? shape).filter((name) => name in shape && name !== "password");
  return names.map((name) => {
    const schema = shape[name] as z.ZodType;
    const inner = unwrapped(schema);
    const values = inner.def.type === "enum" ? (inner as z.ZodEnum).options.map(String) : undefined;
    const mayBeEmpty = (schema.safeParse(undefined).data ?? null) === null && emptyValue(schema) !== "";
    const choices = values && {
      ...(mayBeEmpty && { "": "none" }),
      ...Object.fromEntries(values.map((value) => [value, value])),
    };
    const hint = options === undefined ? (schema.description ?? inner.description) : undefined;
    return { name, schema, type: typeOf(inner), hint, ...(choices && { choices }), ...options?.[name] };
  });
}

function unwrapped(schema: z.ZodType): z.ZodType {
  const { in: input, innerType = input } = schema.def as { in?: z.ZodType; innerType?: z.ZodType };
  return innerType === undefined ? schema : unwrapped(innerType);
}

function typeOf(schema: z.ZodType): FormField["type"] {
  const { type } = schema.def;
  if (type === "boolean" || type === "number") return type;
  if (type === "array")
    return typeOf(unwrapped((schema as z.ZodArray<z.ZodType>).element)) === "text" ? "words" : "json";
  return ["object", "record", "tuple", "unknown"].includes(type) ? "json" : "text";
}

/** The value of an empty form control. A required field gets the empty text, so that the schema reports it. */
function emptyValue(schema: z.ZodType): unknown {
  const accepted = [[null], [undefined], [[]]].find(([value]) => schema.safeParse(value).success);
  return accepted === undefined ? "" : accepted[0];
}

/** What the control of a field holds at first. */
export function textOf({ choices = {}, schema, type }: FormField, stored: unknown): string | boolean {
  const value = stored ?? schema.safeParse(undefined).data ?? Object.keys(choices)[0] ?? "";
  if (type === "boolean") return value === true;
  if (typeof value === "string") return value;
  return type === "words" && Array.isArray(value) ? value.join(", ") : JSON.stringify(value, null, 2);
}

/** Text that cannot be converted stays as it is, so that the schema reports it. */
export function valueOf({ schema, type }: FormField, typed: unknown): unknown {
  if (typeof typed !== "string") return typed;
  const text = typed.trim();
  if (text === "") return emptyValue(schema);
  if (type === "number") return numberIn(text);
  if (type === "words") return text.split(/\s*,\s*/).filter(Boolean);
  if (type === "text") return text;
  try {
    return JSON.parse(text);
  } catch (error) {
    if (error instanceof SyntaxError) return text;
    throw error;
  }
}

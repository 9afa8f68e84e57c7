import { type Field, isPrompted, isTimeField, type ValueType } from "../input/fields.ts";

/** The field's description from its contract, or else from its type; empty if there is none. */
export function descriptionOf({ help, type }: Field): string {
  return help || describeType(type);
}

/** The help for one flag: its description, followed by hints that only apply on a command line. */
export function describeField(field: Field): string {
  return [descriptionOf(field), hintFor(field)].filter((part) => part !== "").join("; ");
}

function describeType(type: ValueType): string {
  if (type.kind === "list") return describeType(type.of);
  if (type.kind === "reservation") return "The reservation: node and pin, its name, or its id";
  return type.kind === "reference" ? `The ${type.to}` : "";
}

function hintFor(field: Field): string {
  const { schema, type } = field;
  if (isTimeField(field) && !schema.safeParse("10m").success)
    return field.flag === "time"
      ? "now, or a date and time"
      : "an age such as 10m, a date, today or yesterday";
  if (isPrompted(field)) return "prompted for in the terminal";
  if (type.kind === "token") return "looked up if omitted";
  if (type.kind === "entries") return "repeat the flag for more";
  if (type.kind === "list" && type.of.kind === "object") return "one argument for each";
  return type.kind === "choice" && type.choices.length > 4 ? `one of ${type.choices.join(", ")}` : "";
}

import { type Command, commandName } from "../commands.ts";
import { findCatalog, optionsOf } from "../features.ts";
import { type Field, fieldsOf, isNeeded, type ValueType } from "../input/fields.ts";

/** A command line that shows how the command is typically used. */
export function exampleOf(command: Command): string {
  const { name } = command;
  const { flags, positional } = fieldsOf(command);
  const generated = [
    ...positional.map((field) => sampleOf(field, field.type)),
    ...flags.filter(isNeeded).map((field) => `--${field.flag} ${sampleOf(field, field.type)}`),
  ];
  return `pictl ${commandName(name)} ${optionsOf(name).example ?? generated.join(" ")}`.trimEnd();
}

function sampleOf(field: Field, type: ValueType): string {
  if (type.kind === "list") return sampleOf(field, type.of);
  if (type.kind === "object" && type.fields[0] !== undefined) return sampleOf(field, type.fields[0].type);
  if (type.kind === "reservation") return "kitchen GPIO17";
  if (type.kind === "pin value") return "high";
  if (type.kind === "switch") return "yes";
  if (type.kind === "choice") return type.choices[0] ?? "";
  return (type.kind === "reference" ? findCatalog(type.to)?.sample : undefined) ?? placeholderOf(field);
}

/** The flag in capitals, unless the field would refuse that. */
function placeholderOf({ flag, schema }: Field): string {
  const placeholder = flag.toUpperCase();
  return [placeholder, "garden"].find((text) => schema.safeParse(text).success) ?? placeholder;
}

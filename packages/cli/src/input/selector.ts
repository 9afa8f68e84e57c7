import { ArgumentsError, type Mesh } from "@pi-controller/cli-kit";
import type { CommandLine } from "../command-line.ts";
import type { Field, InputFields, ValueType } from "./fields.ts";

/** The field that `-l` fills: a label filter, the labels of a node, or a list of nodes. */
export function selectorField({ flags, positional }: InputFields): Field | undefined {
  const all = [...positional, ...flags];
  const labels = all.find(
    ({ flag }) => flag === "labels" || (flag === "label" && all.some((each) => each.flag === "search")),
  );
  return labels ?? all.find(({ type }) => type.kind === "list" && isNode(type.of));
}

function isNode(type: ValueType): boolean {
  if (type.kind === "object") return type.fields[0] !== undefined && isNode(type.fields[0].type);
  return type.kind === "reference" && type.to === "node";
}

/**
 * The flags of a command line, with `-l` turned into the flag that it stands for.
 *
 * @throws ArgumentsError for a command that takes no `-l`; MeshError as `Mesh.selectNodes`
 */
export async function withSelector(
  { common: { selector }, flags, words }: CommandLine,
  fields: InputFields,
  mesh: Pick<Mesh, "selectNodes">,
): Promise<CommandLine["flags"]> {
  if (selector === undefined) return flags;
  const field = selectorField(fields);
  if (field === undefined) throw new ArgumentsError("-l is for commands that list or take several nodes");
  // Words after the other arguments would be a second list of nodes.
  if (fields.positional.includes(field) && words.length >= fields.positional.length) {
    throw new ArgumentsError("Give either the nodes' names or -l, not both");
  }
  const given = flags[field.flag] ?? [];
  if (field.type.kind === "text") return { ...flags, [field.flag]: [[...given, ...selector].join(",")] };
  const added = field.type.kind === "list" ? await mesh.selectNodes(selector) : selector;
  return { ...flags, [field.flag]: [...given, ...added] };
}

import type { TypedNode } from "@pi-controller/runtime/yaml";
import { type Labels, listOf, typedLabelsSchema } from "@pi-controller/schema";
import type { CardReader, Setting } from "./card-reader.ts";

const EXPECTED = "labels: expected keys with values, each key once, such as room=lab, row=2";

/** Reads `room=lab, row=2`, a list of such pairs, or a map. One wrong label withholds all of them. */
export function labelsOf(node: TypedNode | undefined, reader: CardReader): Setting<Labels> | undefined {
  if (node === undefined) return undefined;
  const pairs =
    node.kind === "map"
      ? node.entries.map(({ key, value }) => [key, value.kind === "scalar" ? value.text : undefined])
      : reader.list(node, { expected: EXPECTED, parse: (text) => listOf([text]) })?.value.map(pairOf);
  if (pairs === undefined) return undefined;
  const { data } = typedLabelsSchema.safeParse(Object.fromEntries(pairs));
  if (data === undefined || Object.keys(data).length < pairs.length) return reader.add(node.line, EXPECTED);
  return { line: node.line, value: data };
}

/** A second equals sign means that a comma is missing. */
function pairOf(text: string): (string | undefined)[] {
  const parts = text.split("=").map((part) => part.trim());
  return parts.length === 2 ? parts : [text, undefined];
}

import { NODE_ID } from "@pi-controller/cli-kit";
import type { MeshNames } from "./mesh-names.ts";

const IDS = new RegExp(`${NODE_ID}|\\buser-[a-z0-9]{16}\\b`, "g");

export type Labels = Pick<MeshNames, "labels">;

/** Returns a function that replaces the ids of nodes and users with their names. Fetches only the lists that `sample` needs. */
export async function namer(sample: string, names: Labels): Promise<(text: string) => string> {
  const ids = sample.match(IDS) ?? [];
  const kinds = new Set(ids.map((id) => (id.startsWith("user-") ? "user" : "node")));
  const lists = await Promise.all([...kinds].map((kind) => names.labels(kind)));
  const labels = new Map(lists.flatMap((list) => [...list]));
  return (text) => text.replace(IDS, (id) => labels.get(id) ?? id);
}

export async function withNames(text: string, names: Labels): Promise<string> {
  return (await namer(text, names))(text);
}

export function hasIds(text: string): boolean {
  return text.match(IDS) !== null;
}

/** A copy of an answer with names in the fields that hold only an id, unless the name is already next to it. */
export async function withNamedFields(output: unknown, names: Labels): Promise<unknown> {
  const rename = await namer(
    JSON.stringify(output, (key, value: unknown) => (isIdKey(key) ? null : value)),
    names,
  );
  return JSON.parse(JSON.stringify(output), function (this: object, key, value: unknown) {
    if (typeof value !== "string" || value.match(IDS)?.[0] !== value) return value;
    const isNamed = `${key}Name` in this || (key === "node" && "name" in this);
    return isNamed || isIdKey(key) ? value : rename(value);
  });
}

function isIdKey(key: string): boolean {
  return key === "id" || key.endsWith("Id");
}

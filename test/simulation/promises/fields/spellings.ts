// Writes an input in the ways that the manual describes.
import yaml from "yaml";
import type { Field, ValueType } from "../../../../packages/cli/src/input/fields.ts";
import { type Input, valueAt } from "./cases.ts";

/** Thrown for a value that only a file can hold, such as an object inside an object's one-line form. */
class NeedsFile extends Error {}

/** @returns undefined for a value that only a file can hold */
export function flagsIfAny({ flag, type }: Field, value: unknown): string[] | undefined {
  try {
    return textsOf(value, type).map((text) => `--${flag}=${text}`);
  } catch (error) {
    if (error instanceof NeedsFile) return undefined;
    throw error;
  }
}

function textsOf(value: unknown, type: ValueType): string[] {
  if (value === null) return [type.kind === "text" ? "" : "none"];
  if (typeof value === "string") return [value];
  if (typeof value !== "object") return [JSON.stringify(value)];
  if (type.kind === "list") return (value as unknown[]).flatMap((item) => textsOf(item, type.of));
  if (type.kind === "object") return [oneLine(value as Input, type.fields)];
  if (type.kind !== "entries") throw new NeedsFile();
  return Object.entries(value).map(
    ([key, item]) => `${key}=${textsOf(item, type.of ?? { kind: "text" }).join()}`,
  );
}

function oneLine(input: Input, fields: readonly Field[]): string {
  const parts = fields.flatMap(({ flag, path, type }) => {
    const value = valueAt(input, path);
    if (value === undefined) return [];
    if ([value].flat().some((each) => typeof each === "object")) throw new NeedsFile();
    const text = textsOf(value, type).join();
    return `${flag}=${/,\w+=(?!=)/.test(text) && !["labels", "selector"].includes(flag) ? `"${text}"` : text}`;
  });
  if (parts.length === 0) throw new NeedsFile();
  return parts.join();
}

export const fileSpellings: Readonly<Record<string, (input: object) => string>> = {
  JSON: (input) => JSON.stringify(input),
  YAML: (input) => yaml.stringify(input, { lineWidth: 0 }),
  "YAML without quotes around numbers": (input) =>
    yaml.stringify(input, { lineWidth: 0 }).replaceAll(/"([-\d.e]+|true)"$/gm, "$1"),
};

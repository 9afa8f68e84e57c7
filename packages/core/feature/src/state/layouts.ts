// How entries are arranged in a file's JSON.
import { parseJson } from "@pi-controller/schema";
import { salvage } from "./salvage.ts";

/** A key and a value. Only the entries of a map have a key other than `NO_KEY`. */
export type Entry<Value = unknown> = readonly [key: string, value: Value];
export const NO_KEY = "";

export interface Parts {
  readonly entries: readonly Entry[];
  /** The object around a list, which may have fields from a newer release. */
  readonly envelope?: object | undefined;
}

export interface Layout {
  readonly shape: "list" | "map" | "value";
  /** @returns undefined if the JSON has another shape */
  split(json: unknown): Parts | undefined;
  /** @returns the JSON, or undefined if there should be no file */
  join(parts: Parts): unknown;
  /** The intact entries of a damaged text. */
  salvage(text: string): readonly Entry[];
}

export const mapLayout: Layout = {
  shape: "map",
  split: (json) => (isObject(json) ? { entries: Object.entries(json) } : undefined),
  join: ({ entries }) => Object.fromEntries(entries),
  salvage: (text) =>
    salvage(
      text,
      { opening: "{", closing: "}" },
      (member) => Object.entries(parseJson(`{${member}}`) ?? {})[0],
    ),
};

export const valueLayout: Layout = {
  shape: "value",
  split: (json) => (json === undefined ? undefined : { entries: withoutKeys([json]) }),
  join: ({ entries }) => entries[0]?.[1],
  salvage: () => [],
};

export interface ListOptions {
  /** The list's field in the file, such as `rules` for `{"rules":[]}`. Without it, the file is a bare array. */
  readonly field?: string;
  readonly isRemovedWhenEmpty?: boolean;
}

export function listLayout({ field, isRemovedWhenEmpty = false }: ListOptions): Layout {
  const ends =
    field === undefined ? { opening: "[", closing: "]" } : { opening: `{"${field}":[`, closing: "]}" };
  return {
    shape: "list",
    split(json) {
      if (field === undefined) return Array.isArray(json) ? { entries: withoutKeys(json) } : undefined;
      if (!isObject(json) || !Array.isArray(json[field])) return undefined;
      return { entries: withoutKeys(json[field]), envelope: { ...json, [field]: [] } };
    },
    join({ entries, envelope }) {
      if (isRemovedWhenEmpty && entries.length === 0) return undefined;
      return field === undefined ? valuesOf(entries) : { ...envelope, [field]: valuesOf(entries) };
    },
    salvage: (text) => withoutKeys(salvage(text, ends, parseJson)),
  };
}

export function withoutKeys<Value>(values: readonly Value[]): Entry<Value>[] {
  return values.map((value) => [NO_KEY, value]);
}

export function valuesOf<Value>(entries: readonly Entry<Value>[]): Value[] {
  return entries.map(([, value]) => value);
}

function isObject(json: unknown): json is Record<string, unknown> {
  return typeof json === "object" && json !== null && !Array.isArray(json);
}

// Converts between a file's text and its entries, without losing what this release does not understand.
import { isDeepStrictEqual } from "node:util";
import { parseJson } from "@pi-controller/schema";
import type * as z from "zod";
import { type Entry, type Layout, NO_KEY, type Parts } from "./layouts.ts";

export interface Codec<Value> {
  readonly layout: Layout;
  readonly schema: z.ZodType<Value>;
  /** Gives an entry its stored form. Needed only if the schema transforms that into something that it would not accept. */
  readonly encode?: ((value: Value) => unknown) | undefined;
}

export interface Content<Value> extends Pick<Parts, "envelope"> {
  readonly known: readonly Entry<Value>[];
  /** The entries that the schema rejects. */
  readonly unknown: readonly Entry[];
  /** The known entries that would change if they were written back, usually by losing a newer release's fields. */
  readonly originals: readonly { readonly stored: Entry; readonly rewritten: Entry }[];
}

export const EMPTY: Content<never> = { known: [], unknown: [], originals: [] };

/** @returns the content, which has only the intact entries if the text is damaged */
export function decode<Value>(
  codec: Codec<Value>,
  text: string,
): { content: Content<Value>; isDamaged: boolean } {
  const { layout } = codec;
  const parts = layout.split(parseJson(text));
  const content = contentOf(codec, parts ?? { entries: layout.salvage(text) });
  // A single value has no room for an unknown one beside it.
  if (layout.shape === "value" && content.unknown.length > 0) return { content: EMPTY, isDamaged: true };
  return { content, isDamaged: parts === undefined };
}

/** Replaces the known entries. @returns the new content, and its text unless there should be no file */
export function encode<Value>(
  codec: Codec<Value>,
  before: Content<Value>,
  known: readonly Entry<Value>[],
): { content: Content<Value>; text: string | undefined } {
  const { envelope } = before;
  const untouched = known.map((entry) => originalOf(codec, before, entry));
  const entries = known.map((entry, index) => untouched[index]?.stored ?? storedForm(codec, entry));
  const unknown = before.unknown.filter(([key]) => key === NO_KEY || !known.some(([other]) => other === key));
  const json = codec.layout.join({ entries: [...unknown, ...entries], envelope });
  return {
    content: { known, unknown, envelope, originals: untouched.filter((original) => original !== undefined) },
    text: json === undefined ? undefined : JSON.stringify(json),
  };
}

type Original = Content<unknown>["originals"][number];

function contentOf<Value>(codec: Codec<Value>, { entries, envelope }: Parts): Content<Value> {
  const known: Entry<Value>[] = [];
  const unknown: Entry[] = [];
  const originals: Original[] = [];
  for (const stored of entries) {
    const entry = parseEntry(codec, stored);
    if (entry === undefined) {
      unknown.push(stored);
      continue;
    }
    known.push(entry);
    const rewritten = rewrite(codec, entry);
    if (!isDeepStrictEqual(stored, rewritten)) originals.push({ stored, rewritten });
  }
  return { known, unknown, originals, envelope };
}

function parseEntry<Value>({ schema }: Codec<Value>, [key, json]: Entry): Entry<Value> | undefined {
  try {
    return [key, schema.parse(json)];
  } catch {
    // Unlike `safeParse`, this also covers a transform that throws.
    return undefined;
  }
}

function originalOf<Value>(
  codec: Codec<Value>,
  { originals }: Content<Value>,
  entry: Entry<Value>,
): Original | undefined {
  if (originals.length === 0) return undefined;
  const rewritten = rewrite(codec, entry);
  return originals.find((original) => isDeepStrictEqual(original.rewritten, rewritten));
}

function storedForm<Value>(codec: Codec<Value>, [key, value]: Entry<Value>): Entry {
  return [key, codec.encode === undefined ? value : codec.encode(value)];
}

/** The entry as it would be read from the disk, which drops fields that are undefined. */
function rewrite<Value>(codec: Codec<Value>, entry: Entry<Value>): Entry {
  return JSON.parse(JSON.stringify(storedForm(codec, entry))) as Entry;
}

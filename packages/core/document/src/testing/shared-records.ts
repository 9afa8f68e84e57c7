import { type CollectionDefinition, RecordReader } from "../collection.ts";
import { SharedDocument } from "../content/shared-document.ts";

/** Lists the shared values. A real peer would keep its own copy of each. */
export type SharedValues = () => unknown[];

/**
 * Makes all peers in this process share the text and the parsed value of equal records, for as long as the process
 * lasts. Both are immutable, so this only saves memory and time: a thousand peers would keep a thousand copies.
 */
export function shareRecords(): SharedValues {
  const texts = shareTexts();
  const parsed = shareParsedRecords();
  return () => [...texts.keys(), ...[...parsed.values()].flatMap((byText) => [...byText.values()])];
}

/** Yjs has no hook for the strings that it reads, but decodes each with a `TextDecoder`. */
function shareTexts(): ReadonlyMap<string, string> {
  const texts = new Map<string, string>();
  let isApplying = false;
  const decode = Reflect.get(TextDecoder.prototype, "decode");
  TextDecoder.prototype.decode = function (...args) {
    const text = decode.apply(this, args);
    return isApplying ? shared(texts, text, () => text) : text;
  };
  const apply = Reflect.get(SharedDocument.prototype, "apply");
  SharedDocument.prototype.apply = function (...updates) {
    isApplying = true;
    try {
      return apply.call(this, ...updates);
    } finally {
      isApplying = false;
    }
  };
  return texts;
}

function shareParsedRecords(): ReadonlyMap<object, ReadonlyMap<string, unknown>> {
  const parsed = new Map<object, Map<string, unknown>>();
  const parse = Reflect.get(RecordReader.prototype, "parse");
  RecordReader.prototype.parse = function <T extends object>(
    this: RecordReader,
    definition: CollectionDefinition<T>,
    id: string,
    text: string,
  ) {
    const byText = shared(parsed, definition, () => new Map<string, unknown>());
    return shared(byText, text, () => parse.call(this, definition, id, text)) as T | undefined;
  };
  return parsed;
}

function shared<Key, Value>(values: Map<Key, Value>, key: Key, create: () => Value): Value {
  const known = values.get(key);
  if (known !== undefined) return known;
  const value = create();
  values.set(key, value);
  return value;
}

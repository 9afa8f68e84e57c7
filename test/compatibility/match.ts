/**
 * Values that a session has named. In what was recorded `{lamp}` stands for the one called lamp; `{time}`, `{number}`,
 * `{text}`, `{list}` and `{any}` stand for any such value.
 */
export type Names = Map<string, string>;

const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/;
const KINDS: Readonly<Record<string, (value: unknown) => boolean>> = {
  "{time}": (value) => typeof value === "string" && TIME.test(value),
  "{number}": (value) => typeof value === "number",
  "{text}": (value) => typeof value === "string" && value !== "",
  "{list}": Array.isArray,
  "{any}": (value) => value !== undefined,
};
/** Shorter values may appear in a text by chance. */
const LONG = 8;

/** Replaces names with their values. */
export function fill<Written>(written: Written, names: Names): Written {
  return mapTexts(written, (text) =>
    text.replace(/\{([a-z0-9-]+)\}/g, (placeholder, name: string) => names.get(name) ?? placeholder),
  );
}

/**
 * Finds where a response differs from the recording. New fields do not count, since programs ignore them.
 *
 * @returns one line per difference, with the path, the recorded value and the current one
 */
export function differences(then: unknown, now: unknown, place = ""): string[] {
  if (then === now) return [];
  const kind = typeof then === "string" ? KINDS[then] : undefined;
  if (kind !== undefined) return kind(now) ? [] : [told(place, then, now)];
  if (Array.isArray(then)) {
    if (!Array.isArray(now) || now.length !== then.length) return [told(place, then, now)];
    return then.flatMap((item, index) => differences(item, now[index], `${place}[${index}]`));
  }
  if (typeof then === "object" && then !== null) {
    if (typeof now !== "object" || now === null) return [told(place, then, now)];
    const fields = now as Readonly<Record<string, unknown>>;
    return Object.entries(then).flatMap(([key, value]) =>
      differences(value, fields[key], place === "" ? key : `${place}.${key}`),
    );
  }
  return [told(place, then, now)];
}

/** Merges two runs of a session: named values become their names, and values that differ become their kind. */
export function generalise(first: unknown, second: unknown, names: readonly [Names, Names]): unknown {
  return common(named(first, names[0]), named(second, names[1]));
}

function common(first: unknown, second: unknown): unknown {
  const kind = Object.keys(KINDS).find((name) => KINDS[name]?.(first) && KINDS[name]?.(second));
  if (first === second && kind !== "{time}") return first;
  if (Array.isArray(first) && Array.isArray(second) && first.length === second.length) {
    return first.map((item, index) => common(item, second[index]));
  }
  if (isRecord(first) && isRecord(second)) {
    const both = Object.keys(first).filter((key) => key in second);
    return Object.fromEntries(both.map((key) => [key, common(first[key], second[key])]));
  }
  return kind;
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** The reverse of `fill`: replaces values with their names. */
export function named<Value>(value: Value, names: Names): Value {
  const longestFirst = [...names].toSorted(([, one], [, other]) => other.length - one.length);
  return mapTexts(value, (text) => {
    for (const [name, meant] of longestFirst) {
      if (text === meant) return `{${name}}`;
      if (meant.length >= LONG) text = text.replaceAll(meant, `{${name}}`);
    }
    return text;
  });
}

function mapTexts<Value>(value: Value, change: (text: string) => string): Value {
  if (typeof value === "string") return change(value) as Value;
  if (Array.isArray(value)) return value.map((item) => mapTexts(item as unknown, change)) as Value;
  if (!isRecord(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, mapTexts(item, change)]),
  ) as Value;
}

function told(place: string, then: unknown, now: unknown): string {
  return `${place}: was ${JSON.stringify(then)}, is ${JSON.stringify(now)}`;
}

type FilledIn<Values> = { [Key in keyof Values]?: Exclude<Values[Key], "" | null | undefined> };

/** Drops empty values. A form says "none" with an empty string, and the API by omitting the key. */
export function filledIn<const Values extends object>(values: Values): FilledIn<Values> {
  const entries = Object.entries(values).filter(([, value]) => (value ?? "") !== "");
  return Object.fromEntries(entries) as FilledIn<Values>;
}

/** Reads the named query parameters, with an empty string for each missing one. */
export function textsIn<Name extends string>(query: URLSearchParams, ...names: Name[]): Record<Name, string> {
  return Object.fromEntries(names.map((name) => [name, query.get(name) ?? ""])) as Record<Name, string>;
}

const THOUSANDS_COMMA = /^-?[1-9]\d{0,2},\d{3}(?!\d)/;

/** Replaces the decimal comma that many phones offer, and a typographic minus. `1,000` is ambiguous and keeps its comma. */
export function withDecimalPoint(typed: string): string {
  const text = typed.normalize("NFKC").trim().replace(/^[−–]/, "-");
  return THOUSANDS_COMMA.test(text) ? text : text.replace(",", ".");
}

/** Parses a number, with a decimal point or comma. Other input stays a string, so that validation reports it. */
export function numberIn(text: string): number | string {
  if (text.trim() === "") return "";
  const number = Number(withDecimalPoint(text));
  return Number.isFinite(number) ? number : text;
}

/** How to correct a number such as `1,500`, whose separator may mark thousands or decimals. Undefined for other text. */
export function separatorAdvice(text: string): string | undefined {
  const [, whole, rest] = /^(-?[1-9]\d{0,2})[.,](\d{3})$/.exec(text.trim()) ?? [];
  return whole === undefined ? undefined : `Write ${whole}${rest} or ${Number(`${whole}.${rest}`)}.`;
}

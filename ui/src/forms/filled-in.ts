type FilledIn<Values> = { [Key in keyof Values]?: Exclude<Values[Key], "" | null | undefined> };

/** The values that are there: a form or a filter says "none" by empty text, and the API by leaving the key out. */
export function filledIn<const Values extends object>(values: Values): FilledIn<Values> {
  const entries = Object.entries(values).filter(([, value]) => (value ?? "") !== "");
  return Object.fromEntries(entries) as FilledIn<Values>;
}

/** The other way: what the query of an address has under these names, with empty text for what it has not. */
export function textsIn<Name extends string>(query: URLSearchParams, ...names: Name[]): Record<Name, string> {
  return Object.fromEntries(names.map((name) => [name, query.get(name) ?? ""])) as Record<Name, string>;
}

/** What is no number stays text, so that it is refused as what it is. */
export function numberIn(text: string): number | string {
  const number = Number(text);
  return text.trim() === "" || Number.isNaN(number) ? text : number;
}

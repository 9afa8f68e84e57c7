interface Mark {
  readonly own?: unknown;
  readonly wasEmpty?: boolean | undefined;
}

/** Release 0.1.0 appended to the store's metadata instead of replacing it. Its first `unchecked` mark with content counts. */
export function decidingMark<Stored extends Mark>(marks: readonly Stored[]): Stored | undefined {
  return marks.find(({ own, wasEmpty }) => own !== undefined || wasEmpty === true) ?? marks[0];
}

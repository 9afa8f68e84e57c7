/** Caches the last result or failure for `intervalMs`. */
export function atMostEvery<T>(
  intervalMs: number,
  monotonicMs: () => number,
  ask: () => Promise<T>,
): () => Promise<T> {
  let last: { readonly askedMs: number; readonly answer: Promise<T> } | undefined;
  return () => {
    const nowMs = monotonicMs();
    if (last === undefined || nowMs - last.askedMs >= intervalMs) last = { askedMs: nowMs, answer: ask() };
    return last.answer;
  };
}

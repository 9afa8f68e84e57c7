/** Counts down how often something is still to fail. @returns whether there was one left */
export function useUp<Key>(counts: Map<Key, number>, key: Key): boolean {
  const left = counts.get(key) ?? 0;
  if (left === 0) return false;
  setOrDelete(counts, key, left - 1 || null);
  return true;
}

/** As the controls of simulated drivers take things: null ends what was set. */
export function setOrDelete<Key, Value>(map: Map<Key, Value>, key: Key, value: Value | null): void {
  if (value === null) map.delete(key);
  else map.set(key, value);
}

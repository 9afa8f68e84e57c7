/** Decrements a key's remaining failure count. @returns whether a failure was left */
export function useUp<Key>(counts: Map<Key, number>, key: Key): boolean {
  const left = counts.get(key) ?? 0;
  if (left === 0) return false;
  setOrDelete(counts, key, left - 1 || null);
  return true;
}

/** Null deletes the entry, which is the convention of the simulated drivers' controls. */
export function setOrDelete<Key, Value>(map: Map<Key, Value>, key: Key, value: Value | null): void {
  if (value === null) map.delete(key);
  else map.set(key, value);
}

import type { Collection } from "../collection.ts";

/** A collection in memory, for tests that do not need records to spread. */
export function memoryCollection<T extends object>(): Collection<T> {
  const records = new Map<string, T>();
  const listeners = new Set<Parameters<Collection<T>["observe"]>[0]>();
  const notify = (id: string) => {
    for (const listener of listeners) listener([{ id, value: records.get(id) }]);
  };
  return {
    get: (id) => records.get(id),
    all: () => [...records.values()],
    async put(id, value) {
      records.set(id, value);
      notify(id);
    },
    async delete(id) {
      records.delete(id);
      notify(id);
    },
    observe(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
}

import type { Collection, CollectionDefinition, WritableDocument } from "@pi-controller/document";
import { Emitter } from "@pi-controller/runtime";

/** An in-memory document, for tests that read and write records but need no replication. */
export function memoryDocument(): WritableDocument {
  const records = new Map<string, Map<string, object>>();
  const changed = new Emitter<{ readonly name: string; readonly id: string }>((error) => {
    throw error;
  });
  const recordsOf = (name: string) => {
    const found = records.get(name) ?? new Map<string, object>();
    records.set(name, found);
    return found;
  };
  const collection = <T extends object>({ name, schema }: CollectionDefinition<T>): Collection<T> => {
    const get = (id: string) => recordsOf(name).get(id) as T | undefined;
    return {
      get,
      all: () => [...recordsOf(name).keys()].sort().map((id) => get(id) as T),
      observe: (listener) =>
        changed.on((change) => {
          if (change.name === name) listener([{ id: change.id, value: get(change.id) }]);
        }),
      async put(id, value) {
        recordsOf(name).set(id, schema.parse(JSON.parse(JSON.stringify(value))));
        changed.emit({ name, id });
      },
      async delete(id) {
        recordsOf(name).delete(id);
        changed.emit({ name, id });
      },
    };
  };
  return {
    collection,
    transact: async (change) =>
      change({
        get: (definition, id) => collection(definition).get(id),
        all: (definition) => collection(definition).all(),
        put: (definition, id, value) => void collection(definition).put(id, value),
        delete: (definition, id) => void collection(definition).delete(id),
      }),
  };
}

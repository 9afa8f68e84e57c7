// A store's objects as JSON lines. They do not depend on the engine or on the number of replicas, and any program can read them.
import { MeshError, parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { MAX_PAGE_SIZE, type ObjectAddress, type ObjectStore, storageKey } from "../store/object-store.ts";

/** Requests in flight. Valkey syncs concurrent writes together. */
const BATCH = 16;

const lineSchema = z.object({
  partition: z.int().min(0),
  id: z.string(),
  /** Pairs of a key and its value in base64. */
  entries: z.array(z.tuple([z.string(), z.base64()])),
});

type Store = Omit<ObjectStore, "close">;

/** Each object is read atomically, but the store is not locked. @throws MeshError as the store does */
export async function* exportObjects(store: Store, partitions: readonly number[]): AsyncIterable<string> {
  for await (const addresses of inBatches(addressesIn(store, partitions))) {
    const lines = addresses.map(async (address) => {
      const found = await store.get(address).catch(unlessNotAnObject);
      if (found === undefined) return [];
      const entries = [...found].map(([key, value]) => [key, Buffer.from(value).toString("base64")]);
      return [JSON.stringify({ ...address, entries })];
    });
    yield* (await Promise.all(lines)).flat();
  }
}

/**
 * Adds the objects that the store lacks. Safe to repeat.
 *
 * @param options.replace also overwrites the others, and at the end deletes those that the lines lack
 * @throws MeshError DATA_LOSS for an invalid line; the store's errors
 */
export async function importObjects(
  store: Store,
  lines: AsyncIterable<string>,
  { partitions, replace }: { readonly partitions: readonly number[]; readonly replace: boolean },
): Promise<void> {
  const imported = new Set<string>();
  for await (const batch of inBatches(lines)) {
    const writes = batch.map(async (line) => {
      const object = lineSchema.safeParse(parseJson(line)).data;
      if (object === undefined) throw new MeshError("DATA_LOSS", "The backup has an invalid object");
      if (replace) imported.add(storageKey(object));
      else if ((await store.get(object)) !== undefined) return;
      await store.put(
        object,
        new Map(object.entries.map(([key, value]) => [key, Buffer.from(value, "base64")])),
      );
    });
    await Promise.all(writes);
  }
  if (!replace) return;
  for await (const addresses of inBatches(addressesIn(store, partitions)))
    await Promise.all(
      addresses.filter((each) => !imported.has(storageKey(each))).map((each) => store.delete(each)),
    );
}

async function* addressesIn(store: Store, partitions: readonly number[]): AsyncIterable<ObjectAddress> {
  for (const partition of partitions) {
    let cursor: string | undefined;
    do {
      const page = await store.list({ partition, prefix: "", limit: MAX_PAGE_SIZE, cursor });
      yield* page.ids.map((id) => ({ partition, id }));
      cursor = page.nextCursor;
    } while (cursor !== undefined);
  }
}

async function* inBatches<T>(items: AsyncIterable<T>): AsyncIterable<T[]> {
  const batch: T[] = [];
  for await (const item of items) if (batch.push(item) === BATCH) yield batch.splice(0);
  yield batch;
}

/** One key that a function has overwritten with something else must not prevent every backup. */
function unlessNotAnObject(error: unknown): undefined {
  if (error instanceof MeshError && error.code === "FAILED_PRECONDITION") return undefined;
  throw error;
}

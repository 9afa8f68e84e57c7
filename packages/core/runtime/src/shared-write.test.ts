import { expect, it, vi } from "vitest";
import { SharedWrite } from "./shared-write.ts";
import { nextTurn } from "./turns.ts";

it("gives the items that arrive during a write to the next write", async () => {
  const disk = Promise.withResolvers<void>();
  const write = vi.fn((_items: readonly number[]) => disk.promise);
  const writes = new SharedWrite(write);
  const results: Promise<void>[] = [];
  for (const item of [1, 2, 3]) {
    results.push(writes.add(item));
    await nextTurn();
  }
  disk.resolve();
  await Promise.all(results);
  expect(write.mock.calls).toEqual([[[1]], [[2, 3]]]);
});

it("rejects every item of a failed write, and no later one", async () => {
  const writes = new SharedWrite<number>(async (items) => {
    if (items.includes(1)) throw new Error("The disk is full");
  });
  const results = await Promise.allSettled([writes.add(1), writes.add(2)]);
  expect(results.map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  await expect(writes.add(3)).resolves.toBeUndefined();
});

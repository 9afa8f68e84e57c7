import { expect, it } from "vitest";
import { attemptEach } from "./attempt-each.ts";

it("tries every item before it throws the first failure", async () => {
  const tried: number[] = [];
  const attempts = attemptEach([1, 2, 3], async (item) => {
    tried.push(item);
    if (item < 3) throw new Error(`Item ${item}`);
  });
  await expect(attempts).rejects.toThrow("Item 1");
  expect(tried).toEqual([1, 2, 3]);
});

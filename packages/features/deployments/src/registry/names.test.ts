import { expect, it } from "vitest";
import { nameOf } from "./names.ts";

it("shortens long keys to distinct, stable names", () => {
  const names = ["A", "B"].map((end) => nameOf(`${"Long_Key.".repeat(8)}${end}`));
  expect(new Set(names).size).toBe(2);
  for (const name of names) expect([name.length <= 30, nameOf(name)]).toEqual([true, name]);
});

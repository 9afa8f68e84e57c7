import { expect, it } from "vitest";
import { describeChoices, describeList } from "./describe-condition.ts";

it.each([0, 1, 2, 3, 4])("joins %i words as British English does", (count) => {
  const words = ["on", "off", "toggle", "a number"].slice(0, count);
  expect(describeList(words)).toBe(new Intl.ListFormat("en-GB").format(words));
  expect(describeChoices(words)).toBe(new Intl.ListFormat("en-GB", { type: "disjunction" }).format(words));
});

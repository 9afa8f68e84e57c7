import { expect, it } from "vitest";
import { listOf, listText, parseTexts, sendableTexts } from "./texts.ts";

it("takes the first value of a repeated key", () => {
  expect(parseTexts(["n=attic", "flag", "u=a=b", "n=cellar"])).toEqual({ n: "attic", u: "a=b" });
});

it("leaves out a value that takes more than 255 bytes with its key", () => {
  const fitting = "x".repeat(253);
  expect(sendableTexts({ a: fitting, m: "é".repeat(127), t: undefined })).toStrictEqual({ a: fitting });
});

it("shortens a list to the items that can be sent", () => {
  const items = ["a", "b", "c"].map((letter) => letter.repeat(126));
  expect(listOf(sendableTexts({ a: listText(items) })["a"])).toEqual(items.slice(0, 2));
});

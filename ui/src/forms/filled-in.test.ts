import { describe, expect, it } from "vitest";
import { filledIn } from "./filled-in.ts";

describe("filledIn", () => {
  it("leaves out what is empty, and keeps zero and false", () => {
    const values = { name: "pi", label: "", cursor: null, outcome: undefined, limit: 0, all: false };
    expect(filledIn(values)).toStrictEqual({ name: "pi", limit: 0, all: false });
  });
});

import { expect, it } from "vitest";
import { pinsPath } from "./paths.ts";

it("puts the selected node and resource in the query", () => {
  expect(pinsPath("pins", { node: "12D3KooW", resource: "i2c-1:0x48" })).toBe(
    "pins?node=12D3KooW&resource=i2c-1%3A0x48",
  );
});

import { expect, it } from "vitest";
import { ringLayout } from "../ring-layout.ts";
import { ringNote } from "./index.ts";

it("says that no node matches if the ring is empty", () => {
  expect(ringNote(ringLayout([], undefined))).toBe("No node matches these labels");
  expect(ringNote(ringLayout([{ id: "a", name: "a", labels: {} }], 2))).toContain("replication factor 2");
});

import { getUpdates, listUpgrades } from "@pi-controller/upgrades/contract";
import { expect, it } from "vitest";
import { type Revision, revisionForUndo } from "./resource.ts";

it("gives an undo the stored revision, never a tag that is computed from a response", () => {
  const read = { row: {}, revision: "abc" };
  const history = [{ revisionId: "def", spec: {} } as Revision];
  expect(revisionForUndo({ noun: "release source", get: getUpdates }, read, history)).toBe("abc");
  expect(revisionForUndo({ noun: "version", get: listUpgrades }, read, history)).toBe("def");
});

import { getUpdates, listUpgrades } from "@pi-controller/upgrades/contract";
import { expect, it } from "vitest";
import { revisionForUndo } from "./resource.ts";

it("gives an undo the revision of a stored resource, but not a tag that is computed from a response", () => {
  const read = { row: {}, revision: "abc" };
  expect(revisionForUndo({ noun: "release source", get: getUpdates }, read)).toBe("abc");
  expect(revisionForUndo({ noun: "version", get: listUpgrades }, read)).toBeUndefined();
});

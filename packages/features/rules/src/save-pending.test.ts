import { parseInput } from "@pi-controller/schema";
import { expect, it } from "vitest";
import * as z from "zod";
import { savePending } from "./save-pending.ts";

it("saves without the field on a node that does not know it", async () => {
  expect(await savePending(async (field) => parseInput(z.strictObject({}), field, "body"))).toEqual({});
});

it("does not repeat a save that has failed for another reason", async () => {
  const save = (field: object) =>
    "allowPending" in field ? Promise.reject(new Error("Refused")) : Promise.resolve();
  await expect(savePending(save)).rejects.toThrow("Refused");
});

import type { Caller } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { expect, it } from "vitest";
import { removalCommands } from "./removals.ts";

function optionsOf(procedure: string) {
  return removalCommands.find(({ procedures }) => procedures.includes(procedure))?.options;
}

it.each([
  [{}, "keeps running"],
  [{ stolen: true }, "signatures list --lapsed"],
])("says what becomes of a user's records: %o", async (flags, text) => {
  expect(await optionsOf("users.remove")?.plan?.({} as Caller, { id: "bob", ...flags })).toContain(text);
});

it.each([
  [{}, { stolen: true }],
  [{ retired: true }, {}],
  [{ stolen: false }, {}],
])("asks whether a node was stolen only if no flag says so: %o", async (flags, answers) => {
  const { terminal } = testTerminal({ ask: async () => "y" });
  expect(await optionsOf("nodes.revoke")?.ask?.(terminal, { id: "shed", ...flags })).toEqual(answers);
});

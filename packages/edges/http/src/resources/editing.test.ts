// The cases that the samples of `test/integration/resources.test.ts` cannot have.
import { definitions } from "@pi-controller/client/procedures";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import { describe, expect, it } from "vitest";
import { resources } from "../testing/catalog-resources.ts";
import { Editing } from "./editing.ts";
import type { Resource } from "./resources.ts";

function editingOf(save: string): Editing {
  const resource = resources.find((each) => each.save === save) as Resource;
  const named = (name: string) => definitions.find((each) => each.name === name) as ProcedureDefinition;
  return new Editing(resource, named(resource.read), named(save));
}

describe("a node's protection that waits for a restart", () => {
  const waiting = { available: true, protected: false, afterRestart: true, problem: null };

  it("is not undone by saving what was read", () => {
    expect(editingOf("nodes.protect").replacement(waiting, waiting)).toEqual({ protected: true });
  });

  it("is undone by a patch", () => {
    expect(editingOf("nodes.protect").patched({ protected: false }, waiting)).toEqual({ protected: false });
  });
});

it("reads the second of two devices with one name if a request names its node", () => {
  const namesakeIn = (node: string) =>
    resources
      .find(({ save }) => save === "devices.update")
      ?.namesakeIn?.({ node }, { duplicates: ["second"] });
  expect([namesakeIn("second"), namesakeIn("third")]).toEqual([{ node: "second" }, undefined]);
});

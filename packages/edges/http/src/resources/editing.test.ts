// The cases that the samples of `test/integration/resources.test.ts` cannot have.
import { definitions } from "@pi-controller/client/procedures";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import { describe, expect, it } from "vitest";
import { Editing } from "./editing.ts";
import { type Resource, resources } from "./resources.ts";

function editingOf(save: string): Editing {
  const resource = resources.find((each) => each.save === save) as Resource;
  const named = (name: string) => definitions.find((each) => each.name === name) as ProcedureDefinition;
  return new Editing(resource, named(resource.read), named(save));
}

describe("a quota", () => {
  const quota = {
    cluster: "home",
    namespace: "shop",
    name: "ours",
    isManaged: true,
    resources: [],
    defaults: {},
    cpu: "2",
    pods: 20,
  };

  it("is saved as it was read", () => {
    expect(editingOf("quotas.set").replacement(quota)).toEqual({ cpu: "2", pods: 20 });
  });

  it("keeps its other limits in a patch", () => {
    expect(editingOf("quotas.set").patched({ pods: null, memory: "1Gi" }, quota)).toEqual({
      cpu: "2",
      memory: "1Gi",
    });
  });
});

describe("an offer of a Service", () => {
  const names = { toNamespace: "shop", toName: "orders" };
  const offer = {
    cluster: "home",
    service: "db",
    to: "edge",
    ...names,
    network: null,
    host: "orders.shop",
    state: "working",
  };

  it("is saved as it was read", () => {
    expect(editingOf("service-offers.set").replacement(offer)).toEqual(names);
  });

  it("loses its network in a patch with null", () => {
    expect(
      editingOf("service-offers.set").patched({ network: null }, { ...offer, network: "10.0.0.0/8" }),
    ).toEqual(names);
  });
});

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

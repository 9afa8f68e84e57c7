import type { FeatureContext } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import { expect, it } from "vitest";
import { type FirewallPorts, firewallFeature } from "./feature.ts";

it("changes all running nodes by default, and reports a named node that is down", async () => {
  const isOn: Readonly<Record<string, boolean>> = { "pi-10": true, "pi-3": false, "pi-2": true };
  const components = {
    nodes: {
      self: "pi-10",
      nameOf: (id: string) => id,
      all: () => Object.keys(isOn),
      isAlive: (id: string) => isOn[id] === true,
    },
    boardOf: (id: string) => ({ simulated: id === "pi-2" }),
    rootClient: () => ({}),
    calls: { call: async () => "off" },
  };
  const { procedures = [] } = firewallFeature(components as unknown as FeatureContext, {} as FirewallPorts);
  const remove = procedures.find(({ definition }) => definition.name === "firewall.remove");
  const off = (id: string) => ({ id, name: id, state: "off", problem: null, simulated: id === "pi-2" });
  const context = {} as CallContext;
  expect(await remove?.run({}, context)).toEqual({ items: [off("pi-2"), off("pi-10")] });
  expect(await remove?.run({ nodes: ["pi-3"] }, context)).toEqual({
    items: [{ ...off("pi-3"), state: "unknown", problem: expect.stringContaining("when it is back") }],
  });
});

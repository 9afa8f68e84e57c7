import type { CallContext } from "@pi-controller/procedures";
import { type Rule, rulesAllow } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { type GrantsComponents, renameGrants } from "./renamed-grants.ts";

const ON_PUMP: Rule = { verbs: ["get"], resources: ["*"], names: ["pump", "lamp"] };

function rename(password: string | undefined, rules: Rule[], scope: Rule[] = []) {
  const saved: Rule[][] = [];
  const components = {
    calls: { call: async (_procedure: unknown, role: { rules: Rule[] }) => saved.push(role.rules) },
    resources: ["devices", "device-controls"],
    view: {
      roles: new Map([["kids", { name: "kids", rules }]]),
      apiTokens: new Map([["1", { name: "script", scope }]]),
    },
  } as unknown as GrantsComponents;
  return {
    saved,
    warnings: renameGrants(components, { from: "pump", to: "well" }, password, {} as CallContext),
  };
}

it("gives a role the device of the new name, and nothing else of that name", async () => {
  const { saved, warnings } = rename("secret", [ON_PUMP]);
  expect(await warnings).toEqual([]);
  const allows = (resource: string) => rulesAllow(saved[0] ?? [], { verb: "get", resource, name: "well" });
  expect([allows("devices"), allows("rules")]).toEqual([true, false]);
});

it("needs the password only if a role names the device", async () => {
  await expect(rename(undefined, [ON_PUMP]).warnings).rejects.toMatchObject({
    details: { fields: [{ field: "password" }] },
  });
  const { saved, warnings } = rename(undefined, [{ ...ON_PUMP, resources: ["rules"] }]);
  expect([await warnings, saved]).toEqual([[], []]);
});

it("warns of a token that loses the device", async () => {
  expect(await rename(undefined, [], [ON_PUMP]).warnings).toEqual([
    expect.stringContaining("The API token script"),
  ]);
});

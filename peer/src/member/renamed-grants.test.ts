import type { CallContext } from "@pi-controller/procedures";
import { type Rule, rulesAllow } from "@pi-controller/schema";
import type { AuthorityKey } from "@pi-controller/trust";
import { endGrants } from "@pi-controller/trust/ended-grants";
import { testMesh } from "@pi-controller/trust/testing";
import { expect, it, onTestFinished } from "vitest";
import { type GrantsComponents, renameGrants } from "./renamed-grants.ts";

const ON_PUMP: Rule = { verbs: ["get"], resources: ["*"], names: ["pump", "lamp"] };

/** The role `kids` has these rules. Saving the role `locked` is refused. */
function meshWith(rules: Rule[], scope: Rule[] = []) {
  const roles = new Map([["kids", { name: "kids", rules }]]);
  async function call(_procedure: unknown, role: { name: string; rules: Rule[] }): Promise<void> {
    if (role.name === "locked") throw new Error("Refused");
    roles.set(role.name, role);
  }
  const components = {
    calls: { call },
    resources: ["devices", "device-controls"],
    trust: {
      now: () => 0,
      view: {
        roles,
        users: new Map([["bob", { roles: ["operator"] }]]),
        apiTokens: new Map([["1", { user: "ada", expiresAt: new Date(1).toISOString(), scope }]]),
      },
    },
  } as unknown as GrantsComponents;
  return {
    roles,
    rules: () => roles.get("kids")?.rules ?? [],
    rename: (password?: string) =>
      renameGrants(components, { from: "pump", to: "well" }, password, {
        requester: { userId: "bob" },
      } as CallContext),
  };
}

it("gives a role the device of the new name, and nothing else of that name", async () => {
  const { rename, rules } = meshWith([ON_PUMP]);
  await rename("secret");
  const allows = (resource: string) => rulesAllow(rules(), { verb: "get", resource, name: "well" });
  expect([allows("devices"), allows("rules")]).toEqual([true, false]);
});

it("needs the password for a role only if that role names the device", async () => {
  await expect(meshWith([ON_PUMP]).rename()).rejects.toMatchObject({
    details: { fields: [{ field: "password" }] },
  });
  await expect(meshWith([{ ...ON_PUMP, resources: ["rules"] }]).rename()).resolves.toBeDefined();
});

it("saves nothing when it is repeated", async () => {
  const { rename, rules } = meshWith([ON_PUMP]);
  await rename("secret");
  const first = rules();
  await rename();
  expect(rules()).toBe(first);
});

it("keeps the rights that were prepared for the new name when it is undone", async () => {
  const before: Rule[] = [ON_PUMP, { verbs: ["update"], resources: ["device-controls"], names: ["well"] }];
  const { rename, rules } = meshWith(before);
  await (await rename("secret")).undo();
  expect(rules()).toEqual(before);
});

it("does not undo an edit of a role that was made in the meantime", async () => {
  const { rename, roles, rules } = meshWith([ON_PUMP]);
  const renamed = await rename("secret");
  roles.set("kids", { name: "kids", rules: [] });
  await renamed.undo();
  expect(rules()).toEqual([]);
});

it("puts the other roles back if one cannot be saved", async () => {
  const { rename, roles, rules } = meshWith([ON_PUMP]);
  roles.set("locked", { name: "locked", rules: [ON_PUMP] });
  await expect(rename("secret")).rejects.toThrow("Refused");
  expect(rules()).toEqual([ON_PUMP]);
});

it("needs the password if an API token names the device", async () => {
  await expect(meshWith([], [ON_PUMP]).rename()).rejects.toThrow("because an API token names it");
});

it("changes nothing if a user who is no admin would extend another user's token", async () => {
  const { rename, rules } = meshWith([ON_PUMP], [ON_PUMP]);
  await expect(rename("secret")).rejects.toThrow("Only an admin can rename this device");
  expect(rules()).toEqual([ON_PUMP]);
});

it("lets the rights of a former author follow a device to a new name and back", async () => {
  const mesh = await testMesh();
  onTestFinished(() => mesh.dispose());
  const { authority, trust } = mesh;
  const resources = ["devices"];
  const rules = [{ ...ON_PUMP, resources }];
  const list = { kind: "kept-signatures", id: "a".repeat(16), author: "bob", revoked: false } as const;
  const expiresAt = new Date(trust.now() + 1_000).toISOString();
  await trust.publish([trust.sign({ ...list, expiresAt, hashes: [], rules, scope: null }, [authority])]);
  const withAuthority = (_password: string, _call: unknown, act: (key: AuthorityKey) => unknown) =>
    act(authority);
  const components = { resources, security: { withAuthority }, trust } as unknown as GrantsComponents;
  const call = { requester: { userId: authority.user.user.id } } as CallContext;
  const allows = (name: string) =>
    rulesAllow(trust.view.keptSignatures?.[0]?.rules ?? [], { verb: "get", resource: "devices", name });
  for (const [from, to] of [
    ["pump", "well"],
    ["well", "pump"],
  ] as const) {
    await renameGrants(components, { from, to }, "secret", call);
    await endGrants({ trust, nodeKey: mesh.node.key }, resources, from);
    expect([allows(from), allows(to)]).toEqual([false, true]);
  }
});

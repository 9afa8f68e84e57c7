import type { Rule } from "@pi-controller/schema";
import { afterEach, beforeEach, expect, it } from "vitest";
import { TEST_PASSWORD, TEST_START_MS, type TestMesh, testMesh } from "../testing/mesh.ts";
import { testNode } from "../testing/nodes.ts";
import { refoundMesh, savedStatements, verifySaved } from "./building/refounding.ts";
import { endGrants } from "./ended-grants.ts";
import { type TrustView, verifyAll } from "./view.ts";

const TOKEN = "a".repeat(16);
const on = (resource: string, ...names: string[]): Rule => ({ verbs: ["get"], resources: [resource], names });
const granted = [on("*", "lamp"), on("devices", "lamp", "fan"), on("rules", "lamp")];
const withoutLamp = [on("devices", "fan"), on("rules", "lamp")];

let mesh: TestMesh;

const end = (name: string) => endGrants({ trust: mesh.trust, nodeKey: mesh.node.key }, ["devices"], name);
const rulesIn = ({ apiTokens, roles }: TrustView) => ({
  role: roles.get("child")?.rules,
  token: apiTokens.get(TOKEN)?.scope,
});

function saveRole(): Promise<void> {
  const role = { kind: "role", name: "child", description: "", rules: granted, deleted: false } as const;
  return mesh.trust.publish([mesh.trust.sign(role, [mesh.authority])]);
}

beforeEach(async () => {
  mesh = await testMesh();
  const { user: key } = mesh.authority;
  const token = {
    kind: "api-token",
    id: TOKEN,
    user: key.user.id,
    name: "display",
    publicKey: "A".repeat(43),
    scope: granted,
    createdAt: new Date(TEST_START_MS).toISOString(),
    expiresAt: new Date(TEST_START_MS + 60_000).toISOString(),
    node: mesh.node.node,
    revoked: false,
  } as const;
  await saveRole();
  await mesh.trust.publish([mesh.trust.sign(token, [key])]);
  await end("lamp");
});
afterEach(() => mesh.dispose());

it("keeps a deleted device out of a role that is merged with a concurrent version", async () => {
  await saveRole();
  const there = mesh.another();
  const role = { kind: "role", name: "child", description: "", rules: granted, deleted: false } as const;
  await there.publish([there.sign({ ...role, description: "Kids", version: 9 }, [mesh.authority])]);
  await saveRole();
  await end("lamp");
  await mesh.trust.merge(there.envelopes());
  await end("fan");
  expect(rulesIn(mesh.trust.view).role).toEqual([on("rules", "lamp")]);
});

it("takes a deleted device out of roles and scopes on other nodes too", () => {
  expect(rulesIn(mesh.another().view)).toEqual({ role: withoutLamp, token: withoutLamp });
});

it("keeps earlier grants ended when another device is deleted", async () => {
  await end("fan");
  expect(rulesIn(mesh.trust.view).token).toEqual([on("rules", "lamp")]);
});

it("does not revive the earlier grants of an excepted user", async () => {
  const components = { trust: mesh.trust, nodeKey: mesh.node.key };
  await endGrants(components, ["devices"], "fan", mesh.authority.user.user.id);
  expect(rulesIn(mesh.trust.view)).toEqual({ role: [on("rules", "lamp")], token: withoutLamp });
});

it("grants a name again when an admin saves the role with it", async () => {
  await saveRole();
  expect(rulesIn(mesh.trust.view)).toEqual({ role: granted, token: withoutLamp });
});

it("writes nothing for a device that no grant names", async () => {
  const { hash } = mesh.trust;
  await end("pump");
  expect(mesh.trust.hash).toBe(hash);
});

it("does not let one node bring back the grants that another has ended", async () => {
  const forged = mesh.trust.sign({ kind: "ended-grants", node: mesh.node.node, grants: {} }, [
    testNode(1).key,
  ]);
  await expect(mesh.trust.publish([forged])).rejects.toThrow("not signed by the node");
});

it("restores a mesh with only the grants that had not ended", async () => {
  const { envelopes, meshId } = await refoundMesh(mesh, {
    meshName: "home",
    rootCertificate: "PEM",
    rootKey: new Uint8Array(138),
    node: testNode("next").key,
    nowMs: TEST_START_MS,
    saved: verifySaved(savedStatements(mesh.trust), mesh.trust.meshId, mesh.node.node),
    restorer: { userName: "ada", password: TEST_PASSWORD, isNewPassword: false },
  });
  expect(rulesIn(verifyAll(envelopes, meshId).view)).toEqual({ role: withoutLamp, token: withoutLamp });
});

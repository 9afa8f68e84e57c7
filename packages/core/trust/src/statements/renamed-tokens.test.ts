// Release 0.4.0 gave a token the new name of a renamed device through a statement, which meshes still have.
import { DAY_MS, type Rule } from "@pi-controller/schema";
import { afterEach, beforeEach, expect, it } from "vitest";
import { newTokenId } from "../crypto/index.ts";
import { TEST_PASSWORD, TEST_START_MS, type TestMesh, testMesh } from "../testing/mesh.ts";
import { testNode } from "../testing/nodes.ts";
import { refoundMesh, savedStatements, verifySaved } from "./building/refounding.ts";
import { endGrants } from "./ended-grants.ts";
import type { SigningKey } from "./statements.ts";
import { type TrustView, verifyAll } from "./view.ts";

const TOKEN = "a".repeat(16);
const on = (resource: string, ...names: string[]): Rule => ({ verbs: ["get"], resources: [resource], names });

let mesh: TestMesh;

const scopeIn = (view: TrustView = mesh.trust.view) => view.apiTokens.get(TOKEN)?.scope;
const end = (name: string, resource = "devices") =>
  endGrants({ trust: mesh.trust, nodeKey: mesh.node.key }, [resource], name);

async function grant(name: string, key: SigningKey, changes: object = {}, trust = mesh.trust): Promise<void> {
  const { expiresAt = "", user = "" } = trust.view.apiTokens.get(TOKEN) ?? {};
  const rules: Rule[] = [{ verbs: ["get"], resources: ["devices"] }];
  const fields = { id: newTokenId(), token: TOKEN, user, expiresAt, name, rules, ...changes };
  await trust.publish([trust.sign({ kind: "renamed-grant", ...fields }, [key])]);
}

async function rename(from: string, to: string): Promise<void> {
  await grant(to, mesh.authority.user);
  await end(from);
}

function saveToken(...scope: Rule[]): Promise<void> {
  const { user: key } = mesh.authority;
  const fields = { id: TOKEN, user: key.user.id, name: "display", publicKey: "A".repeat(43), scope };
  const createdAt = new Date(TEST_START_MS).toISOString();
  const expiresAt = new Date(TEST_START_MS + DAY_MS).toISOString();
  const token = { ...fields, createdAt, expiresAt, node: mesh.node.node, revoked: false };
  return mesh.trust.publish([mesh.trust.sign({ kind: "api-token", ...token }, [key])]);
}

beforeEach(async () => {
  mesh = await testMesh();
  await saveToken(on("devices", "fan", "pump"));
});
afterEach(() => mesh.dispose());

it("gives a token only the latest name of a device, also one that the device had before", async () => {
  let from = "pump";
  for (const to of ["well", "pump", "well", "spring"]) {
    await rename(from, to);
    expect(scopeIn(mesh.another().view)).toEqual([on("devices", "fan", to)]);
    from = to;
  }
});

it("gives a token no other kind of object with the new name", async () => {
  await saveToken(on("*", "pump"));
  await rename("pump", "well");
  expect(scopeIn()).toEqual([on("devices", "well")]);
});

it("keeps a renamed device in a scope when a rule of the same name is deleted", async () => {
  await saveToken(on("devices", "pump"), on("rules", "well"));
  await rename("pump", "well");
  await end("well", "rules");
  expect(scopeIn()).toEqual([on("devices", "well")]);
});

it("does not return a deleted device to a token when old statements arrive again", async () => {
  await rename("pump", "well");
  const old = mesh.trust.envelopes();
  await end("well");
  await mesh.trust.merge(old);
  expect(scopeIn()).toEqual([on("devices", "fan")]);
});

it("lets a token follow the renames on both sides of a split", async () => {
  const there = mesh.another();
  await grant("vent", mesh.authority, {}, there);
  await rename("pump", "well");
  await mesh.trust.merge(there.envelopes());
  await end("fan");
  expect(scopeIn()).toEqual([on("devices", "vent", "well")]);
});

it("refuses a grant that only a node has signed", async () => {
  await expect(grant("door", mesh.node.key)).rejects.toThrow("not signed by the user");
});

it("ignores a grant in the name of a user who does not own the token", async () => {
  await grant("door", mesh.authority, { user: `user-${"b".repeat(16)}` });
  expect(scopeIn()).toEqual([on("devices", "fan", "pump")]);
});

it("keeps a renamed device in the scope of an expired token that is kept", async () => {
  await rename("pump", "well");
  mesh.clock.jumpTo(TEST_START_MS + 400 * DAY_MS);
  mesh.trust.tidy();
  expect(scopeIn()).toEqual([on("devices", "fan", "well")]);
});

it("restores a mesh whose tokens have the latest names", async () => {
  await rename("pump", "well");
  await rename("well", "spring");
  const { envelopes, meshId } = await refoundMesh(mesh, {
    meshName: "home",
    rootCertificate: "PEM",
    rootKey: new Uint8Array(138),
    node: testNode("next").key,
    nowMs: TEST_START_MS,
    saved: verifySaved(savedStatements(mesh.trust), mesh.trust.meshId, mesh.node.node),
    restorer: { userName: "ada", password: TEST_PASSWORD, isNewPassword: false },
  });
  expect(scopeIn(verifyAll(envelopes, meshId).view)).toEqual([on("devices", "fan", "spring")]);
});

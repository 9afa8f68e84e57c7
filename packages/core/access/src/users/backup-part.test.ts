import type { PartRestoreRequest } from "@pi-controller/feature/backup";
import type { RoleChange } from "@pi-controller/schema";
import { TEST_PASSWORD, testMesh } from "@pi-controller/trust/testing";
import { expect, it, onTestFinished } from "vitest";
import * as contract from "../contract/index.ts";
import { usersBackupPart } from "./backup-part.ts";
import { listRoles } from "./roles.ts";
import { as, startSide } from "./users.fixture.ts";

const SAVED: RoleChange = {
  description: "Waters the plants",
  rules: [{ verbs: ["get"], resources: ["users"] }],
  password: TEST_PASSWORD,
};

it.each<[Partial<RoleChange>, string[]]>([
  [{}, []],
  [{ description: "Mows" }, ["description: from Mows to Waters the plants"]],
  [{ rules: [{ verbs: ["list"], resources: ["users"] }] }, ["Restore the role's rights"]],
])("a role that was given %j after the backup differs by %j", async (change, expected) => {
  const mesh = await testMesh();
  onTestFinished(() => mesh.dispose());
  const { trust } = mesh;
  const side = await startSide(mesh, trust);
  const ada = await as(side, "ada", TEST_PASSWORD);
  await side.users.putRole("gardener", SAVED, ada);
  const part = usersBackupPart(trust);
  const saved = (await part.save()) ?? [];
  await side.users.putRole("gardener", { ...SAVED, ...change }, ada);
  const call = async (procedure: unknown) => ({
    items: procedure === contract.listRoles ? listRoles(trust.view) : [],
  });
  const origin = { meshId: trust.view.meshId, node: mesh.node.key.node };
  const comparison = await part.compare?.(saved, {
    calls: { call },
    origin,
  } as unknown as PartRestoreRequest);
  const differences = comparison?.differences.filter(({ name }) => name === "gardener");
  expect(differences?.map((difference) => difference.change)).toEqual(expected);
});

import { withResources } from "@pi-controller/feature/resources";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeFormer, describeKind } from "@pi-controller/feature/testing/kind-contract";
import { expect, it } from "vitest";
import { type DataBackupPolicy, dataBackupPolicies } from "../contract/backups.ts";
import { manifest } from "../manifest.ts";
import { createPolicies, policyOf } from "./policies.ts";

const policy = { enabled: true, keeper: null, target: null, everyHours: 24, keep: 3 };
const keeping = (keep: number) => ({ ...policy, id: "shop", keep });

async function start() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const policies = createPolicies(context, {
        nodeOfTarget: () => undefined,
        isDeployed: () => true,
        checkWhole: async (whole) => whole,
      });
      return { deployments: withResources([policies], { policies }) };
    },
  });
  await mesh.add("a", "b");
  const policiesAt = (at: string) => mesh.peer(at).features.deployments.policies;
  async function save(at: string, changes: Partial<DataBackupPolicy>) {
    await mesh.run(policiesAt(at).save({ ...keeping(3), ...changes }, mesh.caller({ at })));
    await mesh.clock.advance(1_000);
  }
  return { mesh, policiesAt, save };
}

describeKind(dataBackupPolicies, async () => ({
  mesh: (await start()).mesh,
  specs: [keeping(1), keeping(2), keeping(3)],
}));

describeFormer(dataBackupPolicies, async () => {
  const text = JSON.stringify({ name: "shop", policy, createdBy: "ada", createdAtMs: 1 });
  return {
    mesh: (await start()).mesh,
    collection: "deployment-backup-policies",
    key: "shop",
    record: { text },
    signed: `deployment-backup-policies\n${text}`,
    forged: { text: text.replace("true", "false") },
    spec: keeping(3),
    backup: [{ name: "shop", policy }],
  };
});

it("a backup policy wins over a later one that turns backups off", async () => {
  const { mesh, policiesAt, save } = await start();
  mesh.partition(["b"]);
  await save("a", { keep: 1 });
  await save("b", { enabled: false });
  mesh.heal();
  await mesh.clock.advance(1_000);
  expect(policyOf(policiesAt("b"), "shop")).toEqual({ ...policy, keep: 1 });
});

it("an undo does not bring back a backup target that has been removed", async () => {
  const { mesh, save } = await start();
  await save("a", { target: "nas", keeper: mesh.node("b").id });
  await save("a", {});
  await expect(mesh.call(dataBackupPolicies.procedures.undo, { id: "shop" })).rejects.toThrow(
    "no longer in the mesh",
  );
});

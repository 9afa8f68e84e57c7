import { TestMesh } from "@pi-controller/feature/testing";
import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { implement } from "@pi-controller/procedures";
import { expect, it } from "vitest";
import { dataBackupPolicySchema, setDataBackupPolicy } from "../contract/backups.ts";
import { manifest } from "../manifest.ts";
import { createSignedRegistry, policyIn } from "../registry/signed-registry.ts";

const DEFAULT = { enabled: true, keeper: null, target: null, everyHours: 24, keep: 14 };

async function start() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const policies = createSignedRegistry(context).backupPolicies;
      const set = implement(setDataBackupPolicy, async ({ id, ...policy }, call) => {
        await policies.put({ text: JSON.stringify({ name: id, policy, createdAtMs: context.now() }) }, call);
        return dataBackupPolicySchema.parse(policy);
      });
      return { deployments: { policies, procedures: [set], services: [policies] } };
    },
  });
  await mesh.add("a", "b", "c");
  const policiesAt = (at: string) => mesh.peer(at).features.deployments.policies;
  return {
    mesh,
    save: (at: string, keep: Variant, enabled = true) =>
      mesh.call(setDataBackupPolicy, { id: "shop", ...DEFAULT, enabled, keep: keep ?? DEFAULT.keep }, { at }),
    async read(at: string) {
      const record = await mesh.run(policiesAt(at).get("shop"));
      const keep = record && policyIn(record)?.policy.keep;
      return keep === DEFAULT.keep ? undefined : (keep as Variant);
    },
    conflicts: (at: string) => policiesAt(at).conflicts(),
  };
}

describeResourceContract("a deployment's backup policy", start);

it("a backup policy wins over a later one that turns backups off", async () => {
  const resource = await start();
  const { mesh, save } = resource;
  mesh.partition(["b"]);
  await save("a", 1);
  await mesh.clock.advance(1_000);
  await save("b", 2, false);
  mesh.heal();
  await mesh.clock.advance(1_000);
  expect(await resource.read("b")).toBe(1);
});

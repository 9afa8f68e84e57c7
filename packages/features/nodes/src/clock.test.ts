import { TestMesh } from "@pi-controller/feature/testing";
import { describeFormer, describeKind } from "@pi-controller/feature/testing/kind-contract";
import { manifest } from "@pi-controller/roster/manifest";
import { expect, it } from "vitest";
import { clockFeature } from "./clock.ts";
import { clockPolicy, setClockPolicy } from "./contract/index.ts";

async function startMesh() {
  const ownTime = { status: () => ({ isOverdue: false, source: null }), confirm: async () => {} };
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({ clock: clockFeature(context, ownTime) }),
  });
  await mesh.add("a", "b");
  return mesh;
}

describeKind(clockPolicy, async () => ({
  mesh: await startMesh(),
  specs: [{ afterBoot: "auto" }, { afterBoot: "wait" }, { afterBoot: "continue" }],
}));

describeFormer(clockPolicy, async () => ({
  mesh: await startMesh(),
  record: { afterBoot: "wait" },
  signed: '{"afterBoot":"wait","kind":"clock policy"}',
  forged: { afterBoot: "continue" },
  spec: { afterBoot: "wait" },
  backup: "wait",
}));

it("waiting for the time wins against a later choice on the other side of a split", async () => {
  const mesh = await startMesh();
  mesh.partition(["b"]);
  await mesh.call(setClockPolicy, { afterBoot: "wait" }, { at: "a" });
  await mesh.clock.advance(1_000);
  await mesh.call(setClockPolicy, { afterBoot: "continue" }, { at: "b" });
  mesh.heal();
  await mesh.clock.advance(1_000);
  expect(mesh.peer("b").features.clock.policy()).toBe("wait");
});

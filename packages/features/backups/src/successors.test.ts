import { withResources } from "@pi-controller/feature/resources";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { manifest } from "./manifest.ts";
import { chosenSuccessors, createSuccessors } from "./successors.ts";

describeKind(chosenSuccessors, async () => {
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({ backups: withResources([createSuccessors(context)], {}) }),
  });
  await mesh.add("a", "b");
  const choice = (number: number) => ({ name: "shed", node: sampleNodeId(number) });
  return { mesh, specs: [choice(1), choice(2), choice(3)] as const };
});

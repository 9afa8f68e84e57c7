import { withResources } from "@pi-controller/feature/resources";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { manifest } from "../manifest.ts";
import { createDeploymentRecords, deploymentRecords } from "./deployment-records.ts";

describeKind(
  deploymentRecords,
  async () => {
    const mesh = new TestMesh({
      manifests: [manifest],
      features: (context) => ({ deployments: withResources([createDeploymentRecords(context)], {}) }),
    });
    await mesh.add("a", "b");
    const revision = (number: number) => ({
      name: "hello",
      entry: { kind: "revision" as const, number, id: `id-${number}`, request: { replicas: number } },
      earlier: [],
      clusters: ["home"],
    });
    return { mesh, specs: [revision(1), revision(2), revision(3)] };
  },
  { hasOwnUndo: true },
);

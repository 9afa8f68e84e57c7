import { TestMesh } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { manifest } from "../manifest.ts";
import { deviceNames, deviceNamesFeature } from "./feature.ts";

describeKind(deviceNames, async () => {
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({ names: deviceNamesFeature(context, { refusalOfName: () => undefined }) }),
  });
  await mesh.add("a", "b");
  const called = (name: string) => ({ device: "lamp", name });
  return { mesh, specs: [called("desk"), called("porch"), called("hall")] };
});

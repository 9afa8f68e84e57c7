import { TestMesh } from "@pi-controller/feature/testing";
import { viewsFeature } from "./feature.ts";
import { manifest } from "./manifest.ts";

/** A mesh with a few devices. */
export async function startHome(nodes: readonly string[] = ["a", "b"]) {
  const devices = new Set(["lamp", "door", "cellar"]);
  const ports = {
    keyOfCode: (code: string) => (code === "CODE" ? "key" : undefined),
    deviceOf: (name: string) => (devices.has(name) ? { channels: [{ name: "humidity" }] } : undefined),
  };
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({ views: viewsFeature(context, ports) }),
  });
  await mesh.add(...nodes);
  return { devices, mesh };
}

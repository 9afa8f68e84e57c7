import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import type { ClustersComponents } from "../ports.ts";
import { pendingAddons } from "./node-files.ts";

it("does not count manifests as applied while the API cannot be asked", async () => {
  const kubeconfig = (): Promise<string> => Promise.reject(new MeshError("UNAVAILABLE", "K3s is busy"));
  expect(
    await pendingAddons({ kubeconfig } as ClustersComponents["host"], { notes: "hash" }),
  ).toBeUndefined();
});

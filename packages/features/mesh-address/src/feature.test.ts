import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import type { BackupPart } from "@pi-controller/feature/backup";
import { applyAll, restoreRequest, savedBy, TestMesh } from "@pi-controller/feature/testing";
import type { RootClientFactory } from "@pi-controller/hosts";
import { afterEach, expect, it, vi } from "vitest";
import { getMeshAddress, setMeshAddress } from "./contract/index.ts";
import { meshAddressFeature } from "./feature.ts";
import { manifest } from "./manifest.ts";

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

/** Unlike `vi.mock`, this also reaches modules that another test file has loaded. */
function useAddress(address: string): void {
  const eth0 = [{ family: "IPv4", internal: false, address, cidr: `${address}/24` }];
  vi.spyOn(os, "networkInterfaces").mockReturnValue({ eth0 } as never);
  syncBuiltinESMExports();
}

async function meshAt(own: string) {
  useAddress(own);
  const rootClient = (() => new Proxy({}, { get: () => async () => null })) as RootClientFactory;
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({ address: meshAddressFeature({ ...context, rootClient }) }),
  });
  await mesh.add("a");
  return { mesh, part: mesh.peer("a").features.address.backupParts?.[0] as Required<BackupPart> };
}

/** Restores the virtual address 192.0.2.50 on a node that has the address `own`. */
async function restoreAt(own: string) {
  const before = await meshAt("192.0.2.10");
  await before.mesh.call(setMeshAddress, { address: "192.0.2.50" });
  const saved = await savedBy(before.part);
  const { mesh, part } = await meshAt(own);
  const request = restoreRequest({ calls: mesh.peer("a").dispatcher, context: mesh.caller() });
  await mesh.run(applyAll((await part.compare(saved, request)).differences));
  return [(await mesh.call(getMeshAddress, {})).address, (await part.compare(saved, request)).differences];
}

it("brings the virtual address back from a backup", async () => {
  expect(await restoreAt("192.0.2.11")).toEqual(["192.0.2.50", []]);
});

it.each([
  ["is on another network", "198.51.100.10"],
  ["has been given that address", "192.0.2.50"],
])("does not restore the virtual address if the new node %s", async (_, own) => {
  await expect(restoreAt(own)).rejects.toMatchObject({ details: { fields: [{ field: "address" }] } });
});

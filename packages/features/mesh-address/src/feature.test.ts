import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import type { BackupPart } from "@pi-controller/feature/backup";
import { applyAll, restoreRequest, savedBy, TestMesh } from "@pi-controller/feature/testing";
import { describeFormer, describeKind } from "@pi-controller/feature/testing/kind-contract";
import { directClient, type RootAccess, type RootClientFactory } from "@pi-controller/hosts";
import { afterEach, describe, expect, it, vi } from "vitest";
import { getMeshAddress, setMeshAddress, virtualAddress } from "./contract/index.ts";
import { meshAddressFeature } from "./feature.ts";
import { manifest } from "./manifest.ts";
import { addressActions } from "./root/index.ts";
// Preloaded, because the virtual clock does not wait for imports.
import "./root/shared-address.ts";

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

async function meshAt(own: string, host: object = new Proxy({}, { get: () => async () => null })) {
  useAddress(own);
  const rootClient = (() => host) as RootClientFactory;
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({
      address: meshAddressFeature({ ...context, apiUrl: () => "http://127.0.0.1", rootClient }),
    }),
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

it("rewrites an outdated check script at its start, without stopping keepalived", async () => {
  const files = new Map<string, string>();
  const commands: string[] = [];
  const access: Pick<RootAccess, "exists" | "read" | "run" | "write"> = {
    exists: async () => files.size > 0,
    read: async (path) => files.get(path),
    write: async (path, text) => void files.set(path, text),
    async run(_program, [command = ""]) {
      commands.push(command);
      return { exitCode: 0, stdout: "", stderr: "" };
    },
  };
  const { mesh } = await meshAt("192.0.2.10", directClient(addressActions, access as RootAccess));
  await mesh.call(setMeshAddress, { address: "192.0.2.50" });
  await mesh.clock.advance(1_000);
  const path = "/var/lib/pi-controller-address/page-answers";
  files.set(path, (files.get(path) ?? expect.unreachable()).replace("/v2/", "/v1/"));
  commands.length = 0;

  await mesh.restart("a");
  await mesh.clock.advance(1_000);
  expect(files.get(path)).toContain("GET /api/v2/session ");
  expect(commands).toEqual(["--version", "is-active", "reload"]);
});

async function twoNodes() {
  const { mesh } = await meshAt("192.0.2.10");
  await mesh.add("b");
  return mesh;
}

describeKind(virtualAddress, async () => ({
  mesh: await twoNodes(),
  specs: [{ address: "192.0.2.50" }, { address: "192.0.2.51" }, { address: "192.0.2.52" }],
}));

describeFormer(virtualAddress, async () => ({
  mesh: await twoNodes(),
  record: { address: "192.0.2.50", site: "barn" },
  signed: '{"address":"192.0.2.50","kind":"mesh address"}',
  forged: { address: "192.0.2.1" },
  spec: { address: "192.0.2.50", site: "barn" },
}));

it("reads the virtual address in a backup of 0.4.0", async () => {
  const saved = { address: "192.0.2.50" };
  expect((await meshAt("192.0.2.10")).part.schema.parse(saved)).toMatchObject({ resources: [saved] });
});

it("brings the virtual address back from a backup", async () => {
  expect(await restoreAt("192.0.2.11")).toEqual(["192.0.2.50", []]);
});

it.each([
  ["is on another network", "198.51.100.10"],
  ["has been given that address", "192.0.2.50"],
])("does not restore the virtual address if the new node %s", async (_, own) => {
  await expect(restoreAt(own)).rejects.toMatchObject({ details: { fields: [{ field: "address" }] } });
});

it("does not count an address that only one node can hold as one that moves", async () => {
  const { mesh } = await meshAt("192.0.2.10");
  const { setup } = mesh.peer("a").features.address;
  await mesh.call(setMeshAddress, { address: "192.0.2.50" });
  expect(setup.canMove()).toBe(false);
  await mesh.add("b");
  await mesh.clock.advance(5_000);
  expect(setup.canMove()).toBe(true);
});

describe("an address that is signed for later", () => {
  async function withChoice() {
    const { mesh } = await meshAt("192.0.2.10");
    await mesh.add("b");
    const choice = await mesh.run(mesh.peer("a").features.address.setup.sign("192.0.2.50", mesh.caller()));
    const { setup } = mesh.peer("b").features.address;
    async function current() {
      await mesh.clock.advance(5_000);
      return (await mesh.call(getMeshAddress, {})).address;
    }
    return {
      current,
      mesh,
      set: () => mesh.run(setup.set(choice)),
      unset: () => mesh.run(setup.unset(choice)),
    };
  }

  it("is in effect only from when another node sets it until that node takes it back", async () => {
    const { current, set, unset } = await withChoice();
    expect(await current()).toBeNull();
    await set();
    expect(await current()).toBe("192.0.2.50");
    await unset();
    expect(await current()).toBeNull();
  });

  it("neither replaces nor removes one that a user has set in the meantime", async () => {
    const { current, mesh, set, unset } = await withChoice();
    await mesh.call(setMeshAddress, { address: "192.0.2.51" });
    await current();
    await expect(set()).rejects.toThrow("now has the virtual address 192.0.2.51");
    await unset();
    expect(await current()).toBe("192.0.2.51");
  });
});

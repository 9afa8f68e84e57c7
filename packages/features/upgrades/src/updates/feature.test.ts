// The virtual clock does not wait for `import()`.
import "./updates.ts";
import { TEST_PASSWORD, TestMesh } from "@pi-controller/feature/testing";
import { describeFormer, describeKind } from "@pi-controller/feature/testing/kind-contract";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { enableUpdates, updateSetting } from "../contract/updates.ts";
import { manifest } from "../manifest.ts";
import type { UpdatesPorts } from "./components.ts";
import { updatesFeature } from "./feature.ts";
import { SAMPLE_RELEASE_KEY } from "./testing/samples.ts";

const addressOf = (folder: number | string) => `https://releases.invalid/${folder}`;

async function start() {
  const offline = () => Promise.reject(new MeshError("UNAVAILABLE", "There is no network"));
  const ports: Partial<UpdatesPorts> = {
    runningVersion: "0.3.0",
    versions: { all: () => [], selected: () => [] },
    origin: async () => ({ address: addressOf("installed"), publicKey: SAMPLE_RELEASE_KEY }),
    openWeb: async () => ({ file: offline, text: offline }),
  };
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({ updates: updatesFeature(context, ports as UpdatesPorts) }),
  });
  await mesh.add("a", "b", "c");
  return {
    mesh,
    conflicts: async (at: string) => (await mesh.peer(at).features.updates.conflicts?.()) ?? [],
    enable: async (at: string, source: { address?: string; releaseKey?: string }) => {
      await mesh.call(enableUpdates, { ...source, password: TEST_PASSWORD }, { at });
      await mesh.clock.advance(1_000);
    },
  };
}

describeKind(updateSetting, async () => ({
  mesh: (await start()).mesh,
  specs: [{ address: addressOf(1) }, { address: addressOf(2) }, { address: addressOf(3) }],
}));

describeFormer(updateSetting, async () => {
  const source = { address: addressOf(1), releaseKey: null };
  return {
    mesh: (await start()).mesh,
    collection: "update-setting",
    record: { source, changedAt: "2026-01-01T00:00:00.000Z", version: 7 },
    signed: `{"changedAt":"2026-01-01T00:00:00.000Z","kind":"update setting","source":${JSON.stringify(source)},"version":7}`,
    forged: { source: { ...source, address: addressOf("thief") } },
    spec: { address: addressOf(1) },
    backup: source,
  };
});

it("after a split, a new release key wins against a later edit with the old one", async () => {
  const { conflicts, enable, mesh } = await start();
  await enable("a", {});
  mesh.partition(["b"]);
  await enable("a", { releaseKey: SAMPLE_RELEASE_KEY });
  await enable("b", { address: addressOf("mirror") });
  mesh.heal();
  await mesh.clock.advance(1_000);
  expect(await mesh.run(conflicts("c"))).toMatchObject([
    { lost: { content: { address: addressOf("mirror") } }, needsPassword: true },
  ]);
});

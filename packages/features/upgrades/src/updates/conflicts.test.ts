// The virtual clock does not wait for `import()`.
import "./updates.ts";
import { TEST_PASSWORD, TestMesh } from "@pi-controller/feature/testing";
import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { disableUpdates, enableUpdates, getUpdates } from "../contract/updates.ts";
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
    enable: async (at: string, source: { address?: string; releaseKey?: string }, ifMatch?: string[]) => {
      await mesh.call(enableUpdates, { ...source, password: TEST_PASSWORD }, { at, context: { ifMatch } });
      await mesh.clock.advance(1_000);
    },
  };
}

describeResourceContract("the setting for updates", async () => {
  const { conflicts, enable, mesh } = await start();
  return {
    mesh,
    save: (at, variant) =>
      variant === undefined
        ? mesh.call(disableUpdates, {}, { at })
        : enable(at, { address: addressOf(variant) }),
    async read(at) {
      const { address, enabled } = await mesh.call(getUpdates, {}, { at });
      return enabled ? (Number(address?.at(-1)) as Variant) : undefined;
    },
    conflicts: async (at) =>
      (await conflicts(at)).map((conflict) => ({
        ...conflict,
        restore: async (call) => conflict.restore?.(call, TEST_PASSWORD),
      })),
  };
});

describe("after a split, the setting for updates", () => {
  async function withReplacedKey() {
    const { conflicts, enable, mesh } = await start();
    await enable("a", {});
    mesh.partition(["b"]);
    await enable("a", { releaseKey: SAMPLE_RELEASE_KEY });
    await enable("b", { address: addressOf("mirror") });
    mesh.heal();
    await mesh.clock.advance(1_000);
    const [conflict] = await mesh.run(conflicts("c"));
    return { conflict, mesh };
  }

  it("keeps a new key against a later edit with the old one", async () => {
    const { conflict } = await withReplacedKey();
    expect(conflict?.lost.content).toMatchObject({ address: addressOf("mirror") });
  });

  it("is not restored with a wrong password", async () => {
    const { conflict, mesh } = await withReplacedKey();
    await expect(mesh.run(Promise.resolve(conflict?.restore?.(mesh.caller(), "wrong")))).rejects.toThrow(
      "The password is wrong",
    );
  });
});

it("the revision of the setting for updates allows one save", async () => {
  const { enable, mesh } = await start();
  const ifMatch: string[] = [];
  await mesh.call(getUpdates, {}, { context: { tell: ({ revision = "" }) => ifMatch.push(revision) } });
  await enable("a", {}, ifMatch);
  await expect(enable("b", {}, ifMatch)).rejects.toThrow("has changed since you read it");
});

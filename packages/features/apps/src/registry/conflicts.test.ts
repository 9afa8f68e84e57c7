import { withResources } from "@pi-controller/feature/resources";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { describe, expect, it } from "vitest";
import { appInvitations } from "../catch-up/invitations.ts";
import { deployApp, getApp, moveApp, startApp, stopApp } from "../contract/index.ts";
import { manifest } from "../manifest.ts";
import type { AppSpec } from "../records.ts";
import { AppMesh, idOf, WIKI, wikiFiles } from "../testing/app-mesh.ts";
import { AppRegistry, composeApps } from "./app-registry.ts";

const DRAFT: AppSpec = {
  ...{ name: "wiki", state: "running", previous: null, labels: null, instances: [] },
  ...{ isNameless: true, backup: null, waitSeconds: 1 },
  revision: {
    ...{ number: 1, digest: "0".repeat(64), at: "2026-01-01T00:00:00.000Z" },
    ...{ web: null, domain: null, isCertified: false },
  },
};

async function meshOfRegistries() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const registry = new AppRegistry(context, () => expect.unreachable("The app has no labels"));
      return { apps: withResources([registry.store, registry.invitations.store], { registry }) };
    },
  });
  await mesh.add("a", "b", "c");
  return mesh;
}

describeKind(
  composeApps,
  async () => {
    const waiting = (waitSeconds: number) => ({ ...DRAFT, waitSeconds });
    return { mesh: await meshOfRegistries(), specs: [waiting(1), waiting(2), waiting(3)] };
  },
  { hasOwnUndo: true },
);

describeKind(
  appInvitations,
  async () => {
    const invitation = (imagesVersion: number) => ({
      ...{ name: "wiki", placement: "0".repeat(64), revision: "0".repeat(64), copy: "0".repeat(26) },
      ...{ nodes: [], excluded: [], imagesVersion, saveData: true, undo: null, isWithdrawn: false },
    });
    return { mesh: await meshOfRegistries(), specs: [invitation(1), invitation(2), invitation(3)] };
  },
  { hasOwnUndo: true },
);

describeResourceContract("an app's record", async () => {
  const mesh = await meshOfRegistries();
  const registryAt = (at: string) => mesh.peer(at).features.apps.registry;
  async function save(at: string, variant: Variant) {
    const change = variant === undefined ? ({ state: "deleted" } as const) : { waitSeconds: variant };
    await registryAt(at).publish(await registryAt(at).sign({ ...DRAFT, ...change }, mesh.caller({ at })));
  }
  return {
    mesh,
    save: (at, variant) => mesh.run(save(at, variant)),
    async read(at) {
      const record = registryAt(at).get("wiki");
      return record?.state === "running" ? (record.waitSeconds as Variant) : undefined;
    },
    // A deployment has no button, so the user follows the remedy and makes it again.
    conflicts: async (at) =>
      ((await mesh.peer(at).features.apps.conflicts?.()) ?? []).map((conflict) => ({
        ...conflict,
        restore: () => save(at, (conflict.lost.content as { waitSeconds: Variant } | null)?.waitSeconds),
      })),
  };
});

async function conflictsOf(mesh: AppMesh) {
  await mesh.clock.advance(20_000);
  return (await mesh.run(Promise.resolve(mesh.peer("c").features.apps.conflicts?.()))) ?? [];
}

describe("an app", () => {
  /** Stops the app at c, which cannot reach the app's node and so reports a failure. */
  async function withStopInSplit() {
    const mesh = await AppMesh.withWiki();
    mesh.partition(["c"]);
    await expect(mesh.call(stopApp, WIKI, { at: "c" })).rejects.toThrow("will stop the app when it returns");
    return mesh;
  }

  it("is stopped by restoring a lost stop", async () => {
    const mesh = await withStopInSplit();
    for (const procedure of [stopApp, startApp]) await mesh.call(procedure, WIKI, { at: "a" });
    mesh.heal();
    const [conflict] = await conflictsOf(mesh);
    await mesh.run(Promise.resolve(conflict?.restore?.(mesh.caller({ at: "c" }), undefined)));
    expect(mesh.serving()).toEqual([]);
  });

  it("cannot get back a lost record that names its previous node", async () => {
    const mesh = await withStopInSplit();
    await mesh.succeed(moveApp, { ...WIKI, node: idOf("b") }, { at: "a" });
    mesh.heal();
    expect(await conflictsOf(mesh)).toMatchObject([{ restore: undefined, remedy: expect.any(String) }]);
  });

  it("has no conflict after changes and a move from different nodes", async () => {
    const mesh = await AppMesh.withWiki();
    await mesh.up({ files: wikiFiles("2") }, { at: "b" });
    await mesh.succeed(moveApp, { ...WIKI, node: idOf("b") }, { at: "c" });
    await mesh.call(stopApp, WIKI, { at: "a" });
    expect(await conflictsOf(mesh)).toEqual([]);
  });

  it("gets the revision with which its deployment was answered", async () => {
    const mesh = await AppMesh.withWiki();
    const told: string[] = [];
    const context = { tell: ({ revision }: { revision?: string }) => revision && told.push(revision) };
    await mesh.up({ files: wikiFiles("2") }, { context });
    await mesh.call(getApp, WIKI, { context });
    expect(told).toEqual([told[0], told[0]]);
  });

  it("is not changed by a user who has read an earlier revision", async () => {
    const mesh = await AppMesh.withWiki();
    const ifMatch: string[] = [];
    await mesh.call(getApp, WIKI, { context: { tell: ({ revision = "" }) => ifMatch.push(revision) } });
    await mesh.up({ files: wikiFiles("2") }, { context: { ifMatch } });
    await expect(
      mesh.call(deployApp, { ...WIKI, files: wikiFiles() }, { context: { ifMatch } }),
    ).rejects.toThrow("The app wiki has changed since you read it");
  });
});

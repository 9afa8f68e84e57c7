// Preloaded, because the virtual clock does not wait for imports.
import "./template-api.ts";
import "./template-store.ts";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { describe, expect, it } from "vitest";
import { applyTemplate, clusterTemplates, getTemplate } from "../contract/index.ts";
import { manifest } from "../manifest.ts";
import type { ClusterRecord } from "../records.ts";
import { clusterRecord } from "../testing/members.fixture.ts";
import { templatesFeature } from "./feature.ts";

const MINE = { name: "mine" };

async function start() {
  const clusters: ClusterRecord[] = [];
  const directory = { all: () => clusters, nodesOf: () => [] };
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({ templates: templatesFeature({ ...context, directory }) }),
  });
  await mesh.add("a", "b", "c");
  const storeAt = (at: string) => mesh.run(mesh.peer(at).features.templates.store());
  const conflicts = (at: string) => mesh.peer(at).features.templates.conflicts();
  return {
    ...{ clusters, conflicts, mesh, storeAt },
    save: async (at: string, variant: number, ifMatch?: string[]) => {
      const source = `name: mine\nregistries: { configs: { nas: { auth: { username: ada, password: secret-${variant} } } } }`;
      await mesh.call(applyTemplate, { source }, { at, context: { ifMatch } });
      await mesh.clock.advance(1_000);
    },
  };
}

describeKind(
  clusterTemplates,
  async () => {
    const specWith = (description: string) => ({ name: "mine", description, revisions: ["a".repeat(64)] });
    return { mesh: (await start()).mesh, specs: [specWith("one"), specWith("two"), specWith("three")] };
  },
  { hasContents: true },
);

it("undoes a change of a cluster template's contents", async () => {
  const { mesh, save, storeAt } = await start();
  await save("a", 1);
  await save("a", 2);
  await mesh.call(clusterTemplates.procedures.undo, MINE, { at: "b" });
  expect((await storeAt("b")).latest("mine").template.registries.configs.nas?.auth.password).toBe("secret-1");
});

describe("a lost edit of a cluster template", () => {
  async function afterSplit() {
    const { clusters, conflicts, mesh, save, storeAt } = await start();
    mesh.partition(["b"]);
    for (const [variant, at] of ["b", "a"].entries()) {
      await save(at, variant);
      const { name, revision } = (await storeAt(at)).latest(MINE.name);
      clusters.push(clusterRecord({ id: at, template: { name, revision, disable: [], fixed: {} } }));
      await save(at, variant + 2);
    }
    mesh.heal();
    await mesh.clock.advance(20_000);
    const [conflict] = await mesh.run(conflicts("c"));
    const restore = (user = "ada") =>
      mesh.run(Promise.resolve(conflict?.restore?.(mesh.caller({ at: "c", user }), undefined)));
    return { clusters, conflict, mesh, restore, storeAt };
  }

  it("shows no password", async () => {
    const { conflict } = await afterSplit();
    expect(JSON.stringify(conflict)).not.toContain("secret-");
  });

  it("is restored with the revisions that clusters on either side use", async () => {
    const { clusters, restore, storeAt } = await afterSplit();
    await restore();
    const store = await storeAt("c");
    expect(clusters.map(({ template }) => template && store.find(template)?.name)).toEqual(["mine", "mine"]);
  });

  it("is not restored while no running node has its contents", async () => {
    const { mesh } = await afterSplit();
    await mesh.add("d");
    await mesh.clock.advance(10_000);
    for (const name of "abc") mesh.crash(name);
    const [conflict] = await mesh.run(mesh.peer("d").features.templates.conflicts());
    expect(conflict?.remedy).toContain("No running node has this edit's contents");
  });

  it("is not restored by a user who may not save templates", async () => {
    const { restore } = await afterSplit();
    await expect(restore("monitor")).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });
});

it("applying a cluster template answers with its new revision", async () => {
  const { mesh } = await start();
  const told: string[] = [];
  const context = { tell: ({ revision }: { revision?: string }) => revision && told.push(revision) };
  await mesh.call(applyTemplate, { source: "name: mine\nall: { v: 0 }" }, { context });
  await mesh.call(getTemplate, MINE, { context });
  expect([told.length > 1, new Set(told).size]).toEqual([true, 1]);
});

it("a cluster template's revision allows one save", async () => {
  const { mesh, save } = await start();
  await save("a", 1);
  const ifMatch: string[] = [];
  await mesh.call(getTemplate, MINE, { context: { tell: ({ revision = "" }) => ifMatch.push(revision) } });
  await save("a", 2, ifMatch);
  await expect(save("b", 3, ifMatch)).rejects.toThrow(
    "The cluster template mine has changed since you read it",
  );
});

import type { PartRestoreRequest } from "@pi-controller/feature/backup";
import { TestMesh } from "@pi-controller/feature/testing";
import { describe, expect, it } from "vitest";
import { ClusterDirectory } from "../cluster-directory.ts";
import {
  applyTemplate,
  clusterTemplates,
  deleteTemplate,
  getTemplate,
  listTemplates,
} from "../contract/index.ts";
import { manifest } from "../manifest.ts";
import { clustersCollection, type SavedTemplate } from "../records.ts";
import { clusterRecord } from "../testing/members.fixture.ts";
import { templatesFeature } from "./feature.ts";
import { clusterTemplateOf } from "./fixed-settings.ts";
import { unpack } from "./packing.ts";
// Preloaded, because the virtual clock does not wait for imports.
import "./backup.ts";
import "./template-api.ts";
import "./template-store.ts";

const PASSWORD = "correct-horse";
const SECRET = "apiVersion: v1\nkind: Secret\nmetadata: { name: nas }\nstringData: { key: battery-staple }\n";
const PLAIN = "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: notes }\n";

function input(maxPods = 20) {
  const source = `name: mine
all: { kubelet-arg: max-pods=${maxPods} }
registries: { configs: { nas: { auth: { username: ada, password: ${PASSWORD} } } } }
manifests: [login.yaml, notes.yaml]`;
  return { source, files: { "login.yaml": SECRET, "notes.yaml": PLAIN } };
}

async function meshWithTemplate() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({
      templates: templatesFeature({ ...context, directory: new ClusterDirectory(context) }),
    }),
  });
  await mesh.add("a", "b");
  await mesh.call(applyTemplate, input());
  await mesh.clock.advance(10_000);
  const storeOf = (name: string) => mesh.run(mesh.peer(name).features.templates.store());
  const records = async () => (await mesh.call(clusterTemplates.procedures.history, { name: "mine" })).items;
  const useInCluster = async () => {
    const template = clusterTemplateOf((await storeOf("a")).latest("mine"));
    await mesh.run(
      mesh.node("a").documents.mesh.collection(clustersCollection).put("home", clusterRecord({ template })),
    );
    return template;
  };
  return { mesh, records, storeOf, useInCluster };
}

describe("a template", () => {
  it("reaches a node that joins after its author's node is gone", async () => {
    const { mesh, storeOf } = await meshWithTemplate();
    await mesh.stop("a");
    await mesh.add("c");
    await mesh.clock.advance(10_000);
    expect((await storeOf("c")).latest("mine").template.registries.configs.nas?.auth.password).toBe(PASSWORD);
  });

  it("shows its secrets in no record, answer or log", async () => {
    const { mesh, records } = await meshWithTemplate();
    const answers = [
      await mesh.call(applyTemplate, input(30)),
      await mesh.call(getTemplate, { name: "mine" }),
      await mesh.call(listTemplates, {}),
    ];
    const traces = JSON.stringify([
      await records(),
      mesh.node("a").replica.versions(),
      answers,
      mesh.problems,
      mesh.node("a").audited,
    ]);
    expect(traces).toContain("max-pods=30");
    expect(traces).not.toMatch(/correct-horse|battery-staple/);
  });

  it("keeps its revision when the same file is applied again, or only checked", async () => {
    const { mesh, records } = await meshWithTemplate();
    const before = await records();
    expect(await mesh.call(applyTemplate, input())).toMatchObject({ change: "unchanged", differences: [] });
    expect(await mesh.call(applyTemplate, { ...input(30), dryRun: true })).toMatchObject({
      change: "updated",
    });
    expect(await records()).toEqual(before);
  });

  it("keeps the revision that a cluster uses through later changes", async () => {
    const { mesh, records, storeOf, useInCluster } = await meshWithTemplate();
    const used = await useInCluster();
    for (const maxPods of [30, 40, 50])
      expect(await mesh.call(applyTemplate, input(maxPods))).toMatchObject({ outdatedClusters: ["home"] });
    await mesh.clock.advance(10_000);
    expect((await storeOf("b")).find(used)?.template.all).toEqual({ "kubelet-arg": ["max-pods=20"] });
    expect((await records())[0]?.spec?.["revisions"]).toHaveLength(3);
  });

  it("warns of a change that its cluster cannot get", async () => {
    const { mesh, useInCluster } = await meshWithTemplate();
    await useInCluster();
    const { warnings } = await mesh.call(applyTemplate, {
      source: "name: mine\nserver: { embedded-registry: yes }",
    });
    expect(warnings).toEqual([expect.stringContaining("cannot be rolled out to cluster home")]);
  });

  it("cannot be deleted while a cluster uses it", async () => {
    const { mesh, useInCluster } = await meshWithTemplate();
    await useInCluster();
    await expect(mesh.call(deleteTemplate, { name: "mine" })).rejects.toThrow("Cluster home uses");
  });

  it("is erased from all nodes when it is deleted", async () => {
    const { mesh, storeOf } = await meshWithTemplate();
    const latest = (await storeOf("b")).latest("mine");
    await mesh.call(deleteTemplate, { name: "mine" });
    await mesh.clock.advance(10_000);
    expect((await storeOf("b")).find(latest)).toBeUndefined();
    expect((await mesh.call(listTemplates, {}, { at: "b" })).items).toMatchObject([{ name: "small-pi" }]);
  });

  it("cannot be changed or deleted if it is built in", async () => {
    const { mesh } = await meshWithTemplate();
    await expect(mesh.call(applyTemplate, { source: "name: small-pi" })).rejects.toThrow("is built in");
    await expect(mesh.call(deleteTemplate, { name: "small-pi" })).rejects.toThrow("is built in");
  });

  it("cannot be changed or read by an operator", async () => {
    const { mesh } = await meshWithTemplate();
    const denied = { code: "PERMISSION_DENIED" };
    await expect(mesh.call(applyTemplate, input(30), { user: "operator" })).rejects.toMatchObject(denied);
    await expect(mesh.call(getTemplate, { name: "mine" }, { user: "operator" })).rejects.toMatchObject(
      denied,
    );
  });
});

describe("a backup", () => {
  async function backUp() {
    const { mesh, storeOf } = await meshWithTemplate();
    const [part] = mesh.peer("a").features.templates.backupParts;
    const saved = (await mesh.run(Promise.resolve(part?.save()))) as { resources: SavedTemplate[] };
    const request = {
      calls: mesh.peer("a").dispatcher,
      context: mesh.caller(),
    } as unknown as PartRestoreRequest;
    const restore = async () => {
      const { differences = [] } = (await mesh.run(Promise.resolve(part?.compare?.(saved, request)))) ?? {};
      for (const difference of differences) if ("apply" in difference) await mesh.run(difference.apply());
      return differences.map(({ change }) => change);
    };
    return { mesh, restore, saved, current: async () => (await storeOf("a")).latest("mine").template };
  }

  it("has a template's settings and manifests, but none of its secrets", async () => {
    const text = JSON.stringify((await backUp()).saved.resources.map(({ packed }) => unpack(packed)));
    expect(text).toMatch(/max-pods=20.*kind: ConfigMap/);
    expect(text).not.toMatch(/correct-horse|battery-staple/);
  });

  it("restores an edited template without losing its secrets", async () => {
    const { current, mesh, restore } = await backUp();
    const before = await current();
    await mesh.call(applyTemplate, input(30));
    expect(await restore()).toHaveLength(1);
    expect(await current()).toEqual(before);
    expect(await restore()).toEqual([]);
  });

  it("brings back a deleted template, and names the secrets that are missing", async () => {
    const { current, mesh, restore } = await backUp();
    await mesh.call(deleteTemplate, { name: "mine" });
    expect(await restore()).toEqual([
      "Create it (the backup does not contain the password for nas, the manifest login)",
    ]);
    expect((await current()).manifests).toMatchObject([{ name: "notes", text: PLAIN }]);
  });
});

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { FeatureContext } from "@pi-controller/feature";
import { openedAt, TestMesh } from "@pi-controller/feature/testing";
import { encodeJson } from "@pi-controller/mesh";
import type { OperationPlan, StepAction } from "@pi-controller/operations";
import { describe, expect, it, vi } from "vitest";
import * as z from "zod";
import { ClusterDirectory } from "../cluster-directory.ts";
import { applyTemplate, getTemplate } from "../contract/index.ts";
import { manifest } from "../manifest.ts";
import { ownKubeNode } from "../own-kube-node.ts";
import { type SavedTemplate, templateReferenceSchema } from "../records.ts";
import { clusterRecord } from "../testing/members.fixture.ts";
import { templatesFeature } from "./feature.ts";
import { awaitTemplate } from "./node-files.ts";
import { unpack } from "./packing.ts";
import { openRevision } from "./sealed-revisions.ts";
// Preloaded, because the virtual clock does not wait for imports.
import "./backup.ts";
import "./template-api.ts";
import "./template-store.ts";

const NAMES = ["a", "b", "c", "d", "e"];
const sourceWith = (password: string) =>
  `name: mine\nregistries: { configs: { nas: { auth: { username: ada, password: ${password} } } } }`;
const stepInput = z.object({ template: templateReferenceSchema });

async function startMesh(source = sourceWith("correct-horse")) {
  const contexts = new Map<string, FeatureContext<typeof manifest>>();
  const written: unknown[] = [];
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context, { node }) {
      contexts.set(node.name, context);
      const templates = templatesFeature({ ...context, directory: new ClusterDirectory(context) });
      const actions = ["clusters.join", "other.step"].map(
        (name): StepAction<typeof stepInput> => ({
          name,
          input: stepInput,
          async run({ template }, step) {
            const { registries } = await awaitTemplate({ templates: templates.store }, template, step);
            written.push(registries.configs.nas?.auth.password);
          },
        }),
      );
      return { templates: { ...templates, actions } };
    },
  });
  await mesh.add(...NAMES);
  await mesh.call(applyTemplate, { source });
  await mesh.clock.advance(10_000);
  const contextOf = (name: string) => contexts.get(name) ?? expect.unreachable();
  const pathOf = (name: string) => join(mesh.node(name).directory, manifest.stateFiles.templates.name);
  const cardOf = (name: string) =>
    existsSync(pathOf(name)) ? contextOf(name).vault.open(readFileSync(pathOf(name), "utf8")) : "";
  const copyCardTo = (name: string) => writeFileSync(pathOf(name), contextOf(name).vault.seal(cardOf("a")));
  const holders = () => NAMES.filter((name) => mesh.isRunning(name) && cardOf(name).includes("text"));
  const outsider = NAMES.find((name) => !holders().includes(name)) ?? expect.unreachable();
  const { revision } = (await mesh.run(mesh.peer("a").features.templates.store())).summaryOf("mine");
  const input = { template: { name: "mine", revision } };
  return {
    ...{ cardOf, contextOf, copyCardTo, holders, mesh, outsider, written },
    ...input,
    storeOf: (name: string) => mesh.run(mesh.peer(name).features.templates.store()),
    /** @param user on whose behalf it asks */
    async fetch(user?: string) {
      const holder = mesh.node("a").id;
      const reason = user && { evidence: await mesh.caller({ at: outsider, user }).evidence(holder) };
      const request = encodeJson({ digest: revision, reason });
      const { network } = mesh.peer(outsider);
      return mesh.run(
        network.request(holder, "cluster-templates.fetch-secret", request, { timeoutMs: 1_000 }),
      );
    },
    planOf: (action: string): OperationPlan => ({
      ...{ kind: "clusters.add-nodes", title: "Add", subject: { type: "cluster", id: "home" }, remarks: [] },
      access: { verb: "update", resource: "clusters", name: "home" },
      onFailure: "keep",
      steps: [{ id: "join", node: mesh.node(outsider).id, action, input, title: "Join", after: [] }],
    }),
  };
}

describe("a template's contents", () => {
  it("are on three nodes, also after their author's node is revoked", async () => {
    const { holders, mesh } = await startMesh();
    expect(holders()).toHaveLength(3);
    await mesh.remove("a");
    await mesh.clock.advance(90_000);
    expect(holders()).toHaveLength(3);
  });

  it("can be replaced once their holders have left the mesh, although another node is down", async () => {
    const { holders, mesh, outsider, storeOf, template } = await startMesh();
    const former = holders();
    for (const name of NAMES.filter((each) => each !== outsider)) mesh.crash(name);
    await mesh.clock.advance(90_000);
    expect((await storeOf(outsider)).mayBeHeld(template)).toBe(true);
    for (const name of former) await mesh.remove(name);
    expect((await storeOf(outsider)).mayBeHeld(template)).toBe(false);
  });

  it("are listed as a problem while all their holders are down", async () => {
    const { holders, mesh, outsider } = await startMesh();
    const { findProblems } = mesh.peer(outsider).features.templates;
    await Promise.all(holders().map((name) => mesh.stop(name)));
    await mesh.clock.advance(60_000);
    expect(await findProblems()).toMatchObject([{ key: "template mine", causes: { length: 3 } }]);
    await mesh.start("a");
    await mesh.clock.advance(60_000);
    expect(await findProblems()).toEqual([]);
  });

  it("stay on a cluster node that uses them, although three other nodes hold them", async () => {
    const { contextOf, copyCardTo, holders, mesh, template } = await startMesh();
    for (const name of NAMES) {
      const context = contextOf(name);
      await ownKubeNode(context).put({
        ...{ cluster: clusterRecord({}), kubeName: name, role: "agent", state: "member", template },
        ...{ reason: "", address: null, simulated: true, dataIdentity: null, tlsNames: [], addedBy: null },
      });
      copyCardTo(name);
      await mesh.restart(name);
    }
    await mesh.clock.advance(90_000);
    expect(holders()).toEqual(NAMES);
  });

  it("are erased from the other nodes that have a copy, once the holders respond", async () => {
    const { copyCardTo, holders, mesh } = await startMesh();
    mesh.partition(...NAMES.map((name) => [name]));
    for (const name of NAMES) {
      copyCardTo(name);
      await mesh.restart(name);
    }
    await mesh.clock.advance(90_000);
    expect(holders()).toEqual(NAMES);
    mesh.heal();
    await mesh.clock.advance(90_000);
    expect(holders()).toHaveLength(3);
  });
});

describe("a node that does not hold a template", () => {
  it("can fetch it for an admin", async () => {
    await expect((await startMesh()).fetch("ada")).resolves.toBeDefined();
  });

  it.each([undefined, "operator"])("cannot fetch it for the user %s", async (user) => {
    await expect((await startMesh()).fetch(user)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  it.each([
    { action: "clusters.join", passwords: ["correct-horse"] },
    { action: "other.step", passwords: [] },
  ])("gets the passwords $passwords in the step $action", async ({ action, passwords }) => {
    const { contextOf, mesh, planOf, written } = await startMesh();
    await mesh.run(contextOf("a").operations.start(planOf(action), mesh.caller()));
    await mesh.clock.advance(10_000);
    expect(written).toEqual(passwords);
  });

  it("shows it to an admin without storing it", async () => {
    const { holders, mesh, outsider } = await startMesh();
    expect((await mesh.call(getTemplate, { name: "mine" }, { at: outsider })).source).toContain("ada");
    expect(holders()).not.toContain(outsider);
  });

  it("names the holders if all of them are down", async () => {
    const { holders, mesh, outsider } = await startMesh();
    for (const name of holders()) mesh.crash(name);
    await expect(mesh.call(getTemplate, { name: "mine" }, { at: outsider })).rejects.toThrow(
      /. or . or . is up/,
    );
  });

  it("keeps an unchanged password when an admin edits the template there", async () => {
    const { mesh, outsider, storeOf } = await startMesh();
    await mesh.call(
      applyTemplate,
      { source: `${sourceWith("(unchanged)")}\nall: { debug: true }` },
      { at: outsider },
    );
    expect((await storeOf(outsider)).latest("mine").template.registries.configs.nas?.auth.password).toBe(
      "correct-horse",
    );
  });

  it("reports that a backup lacks it while all holders are down", async () => {
    const { contextOf, holders, mesh, outsider } = await startMesh();
    const emit = vi.spyOn(contextOf(outsider).events, "emit");
    for (const name of holders()) mesh.crash(name);
    const [part] = mesh.peer(outsider).features.templates.backupParts;
    expect(await mesh.run(Promise.resolve(part?.save()))).toBeUndefined();
    expect(emit.mock.calls).toMatchObject([["kubernetes.template.omitted", { data: { template: "mine" } }]]);
  });

  it("backs up its password in a form that only a holder's sealed key opens", async () => {
    const { holders, mesh, outsider } = await startMesh();
    const partAt = (name = "") => mesh.peer(name).features.templates.backupParts[0];
    const {
      resources: [saved],
    } = (await mesh.run(Promise.resolve(partAt(outsider)?.save()))) as { resources: [SavedTemplate] };
    expect(openedAt(mesh.node(outsider))).toEqual([]);
    const secrets = openedAt(mesh.node(holders()[0] ?? ""));
    expect(unpack(openRevision(saved, secrets) ?? "").registries.configs.nas?.auth.password).toBe(
      "correct-horse",
    );
    const substituted = { ...saved, sealed: saved.sealed && { ...saved.sealed, revision: "0".repeat(64) } };
    expect(openRevision(substituted, secrets)).toBeUndefined();
  });

  it("backs it up without its password", async () => {
    const { mesh, outsider } = await startMesh();
    const [part] = mesh.peer(outsider).features.templates.backupParts;
    const { resources: saved } = (await mesh.run(Promise.resolve(part?.save()))) as {
      resources: SavedTemplate[];
    };
    expect(saved.map(({ packed }) => unpack(packed).registries.configs.nas?.auth)).toEqual([
      { username: "ada", password: "(unchanged)" },
    ]);
  });
});

import { successorsAmong } from "@pi-controller/feature/backup";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeFormer, describeKind } from "@pi-controller/feature/testing/kind-contract";
import { fileProcedures } from "@pi-controller/procedures/resource-file";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import {
  getProtection,
  listPower,
  planPower,
  powerProtections,
  protectNode,
  unprotectNode,
} from "./contract/index.ts";
import { powerFeature } from "./feature.ts";
import { manifest } from "./manifest.ts";
import type { PowerPorts } from "./ports.ts";

const ports: PowerPorts = {
  pins: { countReserved: () => 0, pause: async () => undefined, resume: () => undefined },
  deviceRemarks: async () => [],
  clusters: {
    clusterOf: () => undefined,
    countOwnPods: async () => 0,
    planRestart: () => undefined,
    planShutdown: () => undefined,
  },
};
/** Planning needs only this root action. */
const root = {
  hasRoot: () => true,
  rootClient: () => ({ shutdownBlocker: async () => null, bootId: async () => "boot-1" }) as never,
};

async function startMesh(...names: string[]) {
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({ power: powerFeature({ ...context, ...root }, ports) }),
  });
  await mesh.add(...names);
  return mesh;
}
type Mesh = Awaited<ReturnType<typeof startMesh>>;

const shutDownAll = { action: "shutdown", all: true } as const;

describeKind(powerProtections, async () => {
  const mesh = await startMesh("a", "b");
  const because = (reason: string) => ({ node: mesh.node("b").id, reason });
  return { mesh, specs: [because("one"), because("two"), because("three")] };
});

describeFormer(powerProtections, async () => {
  const mesh = await startMesh("a", "b");
  const spec = { node: mesh.node("b").id, reason: "heating" };
  return {
    mesh,
    key: spec.node,
    record: spec,
    signed: `{"kind":"power protection","node":"${spec.node}","reason":"heating"}`,
    forged: { reason: "none" },
    spec,
    backup: [{ ...spec, name: "b" }],
  };
});

describe("a protection", () => {
  it("wins against a later removal on the other side of a split", async () => {
    const mesh = await startMesh("a", "boiler");
    const node = mesh.node("boiler").id;
    await mesh.call(protectNode, { node });
    await mesh.clock.advance(1_000);
    mesh.partition(["boiler"]);
    await mesh.call(protectNode, { node, reason: "heating" }, { at: "a" });
    await mesh.clock.advance(1_000);
    await mesh.call(unprotectNode, { node }, { at: "boiler" });
    mesh.heal();
    await mesh.clock.advance(1_000);
    expect((await mesh.peer("boiler").features.power.protectedNodes()).get(node)).toBe("heating");
  });

  it("holds on a node that joins after its signer was removed", async () => {
    const mesh = await startMesh("a", "boiler");
    await mesh.call(protectNode, { node: mesh.node("boiler").id, reason: "heating" }, { user: "bob" });
    mesh.users.removeAsStolen("bob");
    await mesh.add("new");
    await mesh.clock.advance(1_000);

    const plan = await mesh.call(planPower, shutDownAll, { at: "new" });
    expect(plan.skipped).toMatchObject([{ name: "boiler", reason: "protected (heating)" }]);
  });

  it("holds even if its signature was never valid", async () => {
    const mesh = await startMesh("a", "boiler");
    const node = mesh.node("boiler").id;
    const records = mesh
      .node("a")
      .documents.mesh.collection({ name: "power-protections", schema: z.looseObject({}) });
    await records.put(node, { node, reason: "heating", signature: "unknown" });
    await mesh.clock.advance(1_000);

    const plan = await mesh.call(planPower, shutDownAll);
    expect(plan.skipped).toMatchObject([{ name: "boiler", reason: "protected (heating)" }]);
    expect(await mesh.call(getProtection, { node })).toEqual({ node, reason: "heating" });
  });

  it("is refused in a home file if the mesh has no such node", async () => {
    const mesh = await startMesh("a");
    const item = { node: `12D3KooW${"b".repeat(44)}` };
    const request = { ...item, item, revision: "none" };
    const { save } = fileProcedures(powerProtections);
    await expect(save && mesh.call(save, request)).rejects.toMatchObject({ code: "NOT_FOUND" });
  });

  it("can be lifted through another node", async () => {
    const mesh = await startMesh("a", "boiler");
    const node = mesh.node("boiler").id;
    await mesh.call(protectNode, { node }, { at: "a" });
    await mesh.call(unprotectNode, { node }, { at: "boiler" });
    await mesh.clock.advance(1_000);

    expect((await mesh.call(planPower, shutDownAll, { at: "a" })).skipped).toEqual([]);
  });
});

describe("the backup part", () => {
  function backupPartOf(mesh: Mesh) {
    const [part] = mesh.peer("a").features.power.backupParts ?? [];
    if (part === undefined) throw new Error("Power has no backup part");
    return part;
  }

  it("saves nothing while no node is protected", async () => {
    expect(await backupPartOf(await startMesh("a")).save()).toBeUndefined();
  });

  it("restores missing protections, also for a node that was set up again", async () => {
    const mesh = await startMesh("a", "b", "c");
    for (const { id } of mesh.nodes) await mesh.call(protectNode, { node: id, reason: "important" });
    const part = backupPartOf(mesh);
    const saved = await part.save();
    await mesh.call(unprotectNode, { node: mesh.node("c").id });
    await mesh.remove("b");
    await mesh.remove("c");
    await mesh.add({ name: "b", id: "node-id-new-b" });

    const comparison = await part.compare?.(saved, {
      calls: mesh.peer("a").dispatcher,
      context: mesh.caller({ user: "bob" }),
      origin: { meshId: "home", node: mesh.node("a").id },
      successorOf: successorsAmong({
        all: () => mesh.peers.map(({ node }) => node.id),
        nameOf: (id) => mesh.node(id).name,
      }),
    });
    const differences = comparison?.differences ?? [];
    expect(differences).toMatchObject([{ name: "b" }, { name: "c", problem: "It is no longer in the mesh" }]);
    for (const difference of differences) if ("apply" in difference) await mesh.run(difference.apply());

    const { items } = await mesh.call(listPower, {});
    expect(items.find(({ id }) => id === "node-id-new-b")?.protection).toEqual({ reason: "important" });
  });

  it("leaves no protection of a replaced node behind", async () => {
    const mesh = await startMesh("a", "b");
    const [successor, old] = [mesh.node("a").id, mesh.node("b").id];
    await mesh.call(protectNode, { node: old, reason: "important" });
    await mesh.remove("b");
    const part = backupPartOf(mesh);
    const comparison = await part.compare?.(await part.ofNode?.({ id: old, name: "b" }), {
      calls: mesh.peer("a").dispatcher,
      context: mesh.caller(),
      origin: { meshId: "home", node: successor },
      successorOf: () => successor,
      occasion: "replacement",
    });
    for (const each of comparison?.differences ?? []) if ("apply" in each) await mesh.run(each.apply());
    expect([...(await mesh.peer("a").features.power.protectedNodes())]).toEqual([[successor, "important"]]);
  });
});

it("does not shut a node down for a plan that was signed with a lesser right", async () => {
  const mesh = await startMesh("stolen", "boiler");
  await mesh.clock.advance(6_000);
  const step = { id: "off", action: "power.shutdown", input: { bootId: "boot-1" }, title: "Off", after: [] };
  const plan = {
    kind: "power.shutdown",
    title: "List nodes",
    subject: { type: "nodes", id: "all" },
    steps: [{ ...step, node: mesh.node("boiler").id }],
    remarks: [],
    access: { verb: "list", resource: "power" },
    onFailure: "keep",
  } as const;
  const { operations } = mesh.peer("stolen").contextOf(manifest);
  const { id } = await mesh.run(operations.start(plan, mesh.caller({ at: "stolen", user: "monitor" })));
  await mesh.clock.advance(20 * 60_000);
  expect(operations.get(id).problem?.message).toContain("does not allow the step power.shutdown");
});

import { hasCapability, implement, lacksCapability, procedure } from "@pi-controller/procedures";
import { manifest } from "@pi-controller/roster/manifest";
import { isUpgradeNeeded, MeshError, upgradeNeeded } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import * as z from "zod";
import { TestMesh } from "./test-mesh.ts";
import type { NodeDescription } from "./test-roster.ts";

const node = "node-id-pi-b";
const paint = procedure({
  name: "walls.paint",
  summary: "Paint a wall",
  input: z.strictObject({
    node: z.string(),
    coats: z.array(z.object({ isGlossy: z.boolean().default(false) })).optional(),
  }),
  output: z.null(),
  right: { verb: "update", resource: "nodes" },
  at: (input) => input.node,
  needs: [{ capability: "features-0.3", to: "choose a finish", fields: ["coats.isGlossy"] }],
});
const inspect: typeof paint = { ...paint, needs: [{ capability: "problems", to: "inspect walls" }] };
const UNKNOWN = { name: "walls.unknown" };

async function meshWith(release: Required<NodeDescription>["release"]) {
  const handler = vi.fn(() => null);
  const mesh = new TestMesh({
    manifests: [manifest],
    features: () => ({ walls: { procedures: [implement(paint, handler)] } }),
  });
  await mesh.add("pi-a", { name: "pi-b", release });
  return { mesh, handler, membership: mesh.peer("pi-a").contextOf(manifest).membership };
}

describe("a node's capabilities", () => {
  it.for([
    ["0.1.0", []],
    ["0.2.0", ["features-0.2"]],
    ["0.3.0", ["features-0.2", "features-0.3"]],
  ] as const)("follow from the version for release %s", async ([release, expected]) => {
    const { membership } = await meshWith(release);
    expect(membership.capabilitiesOf(node)).toEqual(expected);
  });

  it("are neither present nor lacking before it has announced itself", async () => {
    const { membership } = await meshWith("unannounced");
    expect(hasCapability(membership, node, "problems")).toBe(false);
    expect(lacksCapability(membership, node, "problems")).toBe(false);
  });

  it("stay known while it is down", async () => {
    const { mesh, membership } = await meshWith("current");
    mesh.crash("pi-b");
    expect(hasCapability(membership, node, "problems")).toBe(true);
  });

  it("shrink when it goes back, and return with the next upgrade", async () => {
    const { mesh } = await meshWith("current");
    await mesh.call(inspect, { node });
    await mesh.describe("pi-b", { release: "0.3.0" });
    await expect(mesh.call(inspect, { node })).rejects.toSatisfy(isUpgradeNeeded);
    await mesh.describe("pi-b", { release: "current" });
    await expect(mesh.call(inspect, { node })).resolves.toBeNull();
  });
});

describe("a call that needs a capability", () => {
  it("is not sent to a node that lacks it", async () => {
    const { mesh, handler } = await meshWith("0.3.0");
    await expect(mesh.call(inspect, { node })).rejects.toMatchObject({
      code: "UNIMPLEMENTED",
      message: "pi-b runs an older version, which cannot inspect walls: upgrade it first",
    });
    expect(handler).not.toHaveBeenCalled();
  });

  it("is sent to a node that has not announced itself", async () => {
    const { mesh } = await meshWith("unannounced");
    await expect(mesh.call(inspect, { node })).resolves.toBeNull();
  });

  it("needs a field's capability only if it sets the field", async () => {
    const { mesh } = await meshWith("0.2.0");
    await expect(mesh.call(paint, { node, coats: [{}] })).resolves.toBeNull();
    await expect(mesh.call(paint, { node, coats: [{}, { isGlossy: false }] })).rejects.toEqual(
      upgradeNeeded("pi-b", "choose a finish"),
    );
  });

  it("asks for an upgrade if the node refuses it despite its announcement", async () => {
    const { mesh } = await meshWith("current");
    await expect(mesh.call({ ...inspect, ...UNKNOWN }, { node })).rejects.toSatisfy(isUpgradeNeeded);
  });
});

describe("a call that declares no need", () => {
  it("asks for an upgrade if a node of 0.2.0 does not know it", async () => {
    const { mesh } = await meshWith("0.2.0");
    await expect(mesh.call({ ...paint, ...UNKNOWN }, { node })).rejects.toSatisfy(isUpgradeNeeded);
  });

  it.for([
    ["0.3.0", []],
    ["0.2.0", ["UNIMPLEMENTED"]],
  ] as const)("keeps the handler's own UNIMPLEMENTED from a node of %s", async ([release, errors]) => {
    const { mesh, handler } = await meshWith(release);
    handler.mockImplementation(() => {
      throw new MeshError("UNIMPLEMENTED", "There is no brush");
    });
    await expect(mesh.call({ ...paint, errors }, { node })).rejects.toThrow("There is no brush");
  });
});

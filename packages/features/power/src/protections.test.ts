import { memoryCollection } from "@pi-controller/document/simulated";
import type { CallContext } from "@pi-controller/procedures";
import { silentLogger } from "@pi-controller/runtime";
import { describe, expect, it, vi } from "vitest";
import { protectionsBackupPart } from "./backup-part.ts";
import { protectNode } from "./contract/index.ts";
import { type Protection, Protections } from "./protections.ts";

const user = { signIntent: async (digest: string, _validForMs: number) => `signed ${digest}` } as CallContext;

function createProtections() {
  const records = memoryCollection<Protection>();
  const isSigned = vi.fn(async (signature: string, digest: string) => signature === `signed ${digest}`);
  return { isSigned, records, protections: new Protections({ isSigned, logger: silentLogger, records }) };
}

describe("protections", () => {
  it("apply only to the node that the user signed for", async () => {
    const { protections, records } = createProtections();
    await protections.add("a", "runs the heating", user);
    await records.put("b", {
      node: "b",
      reason: "runs the heating",
      signature: records.get("a")?.signature ?? "",
    });
    expect([...(await protections.all())]).toEqual([["a", "runs the heating"]]);
    await protections.delete("a");
    expect([...(await protections.all())]).toEqual([]);
  });

  it("are verified as they arrive, while their user is still logged in", async () => {
    const { isSigned, protections } = createProtections();
    await protections.start();
    await protections.add("a", "", user);
    expect(isSigned).toHaveBeenCalledOnce();
  });
});

describe("the backup part", () => {
  /** A node's name is its id without the digits. */
  const mesh = (...ids: string[]) => ({ all: () => ids, nameOf: (id: string) => id.replace(/\d/g, "") });

  it("saves nothing while no node is protected", async () => {
    expect(await protectionsBackupPart(createProtections().protections, mesh("a1")).save()).toBeUndefined();
  });

  it("restores missing protections as the user, also for a node that was set up again", async () => {
    const { protections } = createProtections();
    for (const node of ["a1", "b1", "c1"]) await protections.add(node, "important", user);
    const saved = (await protectionsBackupPart(protections, mesh("a1", "b1", "c1")).save()) ?? [];
    await protections.delete("b1");

    const call = vi.fn();
    const request = { calls: { call }, context: user, origin: { meshId: "home", node: "a1" } };
    const { differences = [] } =
      (await protectionsBackupPart(protections, mesh("a1", "b2")).compare?.(saved, request)) ?? {};
    expect(differences).toMatchObject([{ name: "b" }, { name: "c", problem: "It is no longer in the mesh" }]);
    for (const difference of differences) if ("apply" in difference) await difference.apply();
    expect(call.mock.calls).toEqual([[protectNode, { node: "b2", reason: "important" }, user]]);
  });
});

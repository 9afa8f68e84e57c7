import type { Collection } from "@pi-controller/document";
import { memoryCollection } from "@pi-controller/document/simulated";
import { successorsAmong } from "@pi-controller/feature/backup";
import { TestSignatures } from "@pi-controller/feature/testing";
import { seededRandom, silentLogger, systemClock } from "@pi-controller/runtime";
import { describe, expect, it, vi } from "vitest";
import { protectionsBackupPart } from "./backup-part.ts";
import { protectNode } from "./contract/index.ts";
import { createProtections, type Protection, protectedNodes } from "./protections.ts";

const users = new TestSignatures();
const user = users.signer("ada");

function createNode(records = memoryCollection<Protection>()) {
  const documents = { mesh: { collection: <T>() => records as Collection<T> } };
  return createProtections({
    clock: systemClock(),
    logger: silentLogger,
    random: seededRandom(1),
    documents,
    signatures: users.forNode(),
    trust: users,
    calls: { call: vi.fn() },
    nodes: { nameOf: (id) => id },
  });
}

describe("protections", () => {
  it("protects a node even if the signature cannot be verified", async () => {
    const records = memoryCollection<Protection>();
    await records.put("a", { node: "a", reason: "runs the heating", signature: "unknown" });
    expect([...(await protectedNodes(createNode(records)))]).toEqual([["a", "runs the heating"]]);
  });
});

describe("the backup part", () => {
  /** A node's name is its id without the digits. */
  const mesh = (...ids: string[]) => ({ all: () => ids, nameOf: (id: string) => id.replace(/\d/g, "") });

  it("saves nothing while no node is protected", async () => {
    expect(await protectionsBackupPart(createNode(), mesh("a1")).save()).toBeUndefined();
  });

  it("restores missing protections as the user, also for a node that was set up again", async () => {
    const protections = createNode();
    for (const node of ["a1", "b1", "c1"]) await protections.put({ node, reason: "important" }, user);
    const saved = (await protectionsBackupPart(protections, mesh("a1", "b1", "c1")).save()) ?? [];
    await protections.delete("b1");

    const call = vi.fn();
    const request = {
      calls: { call },
      context: user,
      origin: { meshId: "home", node: "a1" },
      successorOf: successorsAmong(mesh("a1", "b2")),
    };
    const { differences = [] } =
      (await protectionsBackupPart(protections, mesh("a1", "b2")).compare?.(saved, request)) ?? {};
    expect(differences).toMatchObject([{ name: "b" }, { name: "c", problem: "It is no longer in the mesh" }]);
    for (const difference of differences) if ("apply" in difference) await difference.apply();
    expect(call.mock.calls).toEqual([[protectNode, { node: "b2", reason: "important" }, user]]);
  });
});

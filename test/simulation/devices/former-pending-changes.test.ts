// Renames and moves that release 0.4.0 has left pending.
import {
  cancelDeviceChange,
  createDevice,
  deleteDevice,
  getDevice,
  updateDevice,
} from "@pi-controller/devices/contract";
import { contextOf, nodeIdOf } from "@pi-controller/pins/testing";
import { createRule } from "@pi-controller/rules/contract";
import { DAY_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import {
  ABSENT,
  fingerprintOf,
  fingerprintOfName,
} from "../../../packages/features/devices/src/changes/change.ts";
import { keyOnNode } from "../../../packages/features/devices/src/changes/resource.ts";
import {
  digestOfFormer,
  FORMER_CHANGES,
  type FormerChange,
} from "../../../packages/features/devices/src/migrations/changes.ts";
import { devicesCollection } from "../../../packages/features/devices/src/records.ts";
import { Home } from "./home.ts";
import {
  cutOff,
  expectNothingPending,
  expectToRunOnceUnblocked,
  GONE_MS,
  homeWithBlockedPump,
  move,
  OUTAGES,
  type Return,
  switchOff,
} from "./moves.ts";

const PENDING = { allowPending: true } as const;

async function plantOldChange(home: Home, change: Omit<FormerChange, "signature">): Promise<void> {
  const signature = await contextOf().signIntent(digestOfFormer(change), DAY_MS);
  const records = home.mesh
    .peer(0)
    .documents.mesh.collection({ ...FORMER_CHANGES, schema: z.looseObject({}) });
  await home.finish(records.put(keyOnNode(change), { ...change, signature }));
  await home.run(1_000);
}

/** Leaves what release 0.4.0 has saved for a rename on node 1: a pending change, and rules with the new name. */
async function plantOldRename(home: Home, from = "pump", to = "well-pump"): Promise<void> {
  const [node, context] = [nodeIdOf(1), contextOf()];
  const { documents } = home.mesh.peer(0);
  const id = documents.node(node).collection(devicesCollection).get(from)?.id ?? "";
  const savedAt = new Date(home.clock.now()).toISOString();
  const replaces = [fingerprintOfName({ id, name: from })];
  const change = {
    id,
    node,
    name: to,
    formerName: from,
    part: "name" as const,
    text: "",
    replaces,
    savedAt,
    version: 1,
  };
  await plantOldChange(home, change);
  await home.finish(home.rules().follow({ devices: [to], renaming: { from, to } }, context));
}

describe.each(OUTAGES)("a rename of release 0.4.0 on a node that is %s", (_outage, takeDown) => {
  it("never leaves the output without its block", async () => {
    const home = await homeWithBlockedPump(1);
    const bringBack = await takeDown(home, 1);
    await plantOldRename(home);
    const { pending } = await home.call(getDevice, { name: "well-pump" });
    expect([pending?.change, await home.names()]).toEqual(["rename", ["dry", "wanted", "well-pump"]]);
    expect(await bringBack()).toEqual([]);
    await expectToRunOnceUnblocked(home, "well-pump");
    await expectNothingPending(home);
  });

  it("is cancelled separately from the device's other edits", async () => {
    const home = await homeWithBlockedPump(1);
    const bringBack = await takeDown(home, 1);
    await plantOldRename(home);
    await home.call(updateDevice, { name: "well-pump", gpio: 22, ...PENDING });
    await home.call(cancelDeviceChange, { name: "well-pump" });
    await home.call(cancelDeviceChange, { name: "pump" });
    expect(await bringBack()).toEqual([]);
    await expectToRunOnceUnblocked(home, "pump");
    await expectNothingPending(home);
    expect((await home.call(getDevice, { name: "pump" })).settings.gpio).toBe(17);
  });
});

describe("a pending rename of release 0.4.0", () => {
  it("does not keep an output from switching on after the restart", async () => {
    const home = await Home.start(2);
    await home.add("freezer", { kind: "switch", gpio: 17, afterRestart: "on" }, 1);
    const bringBack = await switchOff(home, 1);
    await plantOldRename(home, "freezer", "chest");
    await bringBack();
    expect((await home.state("chest")).values).toEqual({ on: 1 });
  });

  it.each<[string, (home: Home) => Promise<unknown>]>([
    [
      "blocked",
      (home) =>
        home.call(createRule, {
          name: "dry-run",
          while: { device: "wet", is: "off" },
          block: ["well-pump"],
          ...PENDING,
        }),
    ],
    ["deleted", (home) => home.call(deleteDevice, { name: "well-pump", force: true })],
  ])("does not let an output start that was %s under its new name", async (_what, change) => {
    const home = await Home.start(2);
    await home.add("wet", { kind: "switch", virtual: true });
    await home.add("pump", { kind: "switch", gpio: 17, afterRestart: "on" }, 1);
    const bringBack = await switchOff(home, 1);
    await plantOldRename(home);
    await change(home);
    expect(await bringBack()).toEqual([]);
    await expectNothingPending(home);
  });

  it("leaves the block in place if its node has given the new name to another device", async () => {
    const home = await homeWithBlockedPump(1);
    const bringBack = await cutOff(home, 1);
    await plantOldRename(home, "pump", "well");
    await home.add("well", { kind: "switch", gpio: 22 }, 1);
    expect(await bringBack()).toEqual([]);
    expect((await home.call(getDevice, { name: "pump" })).pending).toMatchObject({
      change: "rename",
      state: "failed",
    });
    await home.call(deleteDevice, { name: "well" });
    await home.run(GONE_MS);
    await expectToRunOnceUnblocked(home, "well");
  });

  it("names the command that lets the device move off its dead node", async () => {
    const home = await homeWithBlockedPump(1);
    await switchOff(home, 1);
    await plantOldRename(home);
    await expect(move(home, "well-pump", 2)).rejects.toThrow("pictl devices cancel well-pump");
    await home.call(cancelDeviceChange, { name: "well-pump" });
    await move(home, "pump", 2);
    await expectToRunOnceUnblocked(home, "pump");
  });

  it("keeps the old name taken on its node", async () => {
    const home = await homeWithBlockedPump(1);
    await switchOff(home, 1);
    await plantOldRename(home);
    await expect(
      home.call(createDevice, { name: "pump", node: nodeIdOf(1), kind: "number", ...PENDING }),
    ).rejects.toThrow("still has a device called pump");
  });
});

describe("a move that release 0.4.0 has left pending", () => {
  /** From node 1 to node 2, which are both off. It is a new device on one, and a deletion on the other. */
  async function plantOldMove(): Promise<{ home: Home; returns: Return[] }> {
    const home = await Home.start(3);
    await home.add("pump", { kind: "switch", gpio: 17 }, 1);
    const returns = [await switchOff(home, 1), await switchOff(home, 2)];
    const { documents } = home.mesh.peer(0);
    const record =
      documents.node(nodeIdOf(1)).collection(devicesCollection).get("pump") ?? expect.unreachable();
    const { channels, id, resource, settings } = record;
    const shared = { id, name: "pump", part: "wiring" as const, savedAt: new Date(0).toISOString() };
    await plantOldChange(home, {
      ...shared,
      node: nodeIdOf(2),
      version: 1,
      text: JSON.stringify(settings),
      plan: { channels, resource },
      move: JSON.stringify({ from: nodeIdOf(1), formerSettings: settings, belongings: {} }),
      replaces: [ABSENT],
    });
    const replaces = [fingerprintOf(record, "wiring")];
    await plantOldChange(home, { ...shared, node: nodeIdOf(1), version: 2, text: null, replaces });
    return { home, returns };
  }

  it.each([
    ["goes ahead", 2],
    ["is cancelled", 1],
  ])("%s", async (_outcome, node) => {
    const { home, returns } = await plantOldMove();
    expect((await home.call(getDevice, { name: "pump" })).pending?.change).toBe("move-in");
    if (node === 1) await home.call(cancelDeviceChange, { name: "pump" });
    for (const bringBack of returns) await bringBack();
    await expectNothingPending(home);
    expect(await home.call(getDevice, { name: "pump" })).toMatchObject({
      node: nodeIdOf(node),
      state: { status: "ok" },
    });
  });
});

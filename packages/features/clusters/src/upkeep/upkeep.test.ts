import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it, vi } from "vitest";
import type { RemovalNotice } from "../removal-notices.ts";
import type { UpkeepComponents } from "./components.ts";
import { startUpkeep } from "./index.ts";

const cluster = { id: "home", uid: "01KCWQ7M1V0000000000000000" };
const record = { node: "b", cluster, role: "agent", state: "member", addedBy: "first" };

/** Whether an agent disables K3s when its peer starts and finds this notice. */
async function obeys(changes: Partial<RemovalNotice>, caughtUp = Promise.resolve()): Promise<boolean> {
  const notice = { ...record, signature: "by an admin", ...changes };
  const collection = () => ({ get: () => notice, observe: () => () => {}, delete: async () => {} });
  const clock = new VirtualClock();
  const disableK3s = vi.fn<() => Promise<void>>();
  const components = {
    caughtUp,
    clock,
    trust: { view: { revocations: new Map() }, observe: () => () => {} },
    logger: silentLogger,
    roster: { observe: () => () => {} },
    random: { next: () => 0.5 },
    network: { handle: () => () => {} },
    documents: { mesh: { collection }, own: { collection } },
    directory: { clusterOf: () => undefined },
    own: { get: () => record, observe: () => () => {}, delete: async () => {} },
    notices: {
      get: async () => (notice.signature === "by an admin" ? notice : undefined),
      observe: () => () => {},
    },
    host: { k3s: async () => ({ state: "running", role: "agent" }), disableK3s },
  };
  startUpkeep(components as unknown as UpkeepComponents, () => false);
  await clock.advance(1_000);
  await vi.dynamicImportSettled();
  return disableK3s.mock.calls.length > 0;
}

describe("a removal notice", () => {
  it("is applied if a user signed it", async () => expect(await obeys({})).toBe(true));

  it("is not applied until the node has caught up with the mesh", async () =>
    expect(await obeys({}, new Promise(() => {}))).toBe(false));

  it.each([
    ["it is unsigned", { signature: "forged" }],
    ["the node has been added again since", { addedBy: "earlier" }],
  ])("is ignored when %s", async (_what, changes) => expect(await obeys(changes)).toBe(false));
});

describe("a node of an adopted cluster", () => {
  it.each([
    ["has ended", false],
    ["still seems to run", true],
  ])("stops serving as soon as it learns of a detachment that %s", async (_what, isChanging) => {
    const listeners = new Set<() => void>();
    const observe = (listener: () => void) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    };
    let known: object | undefined = cluster;
    let stored = { ...record, adopted: {} };
    const components = {
      caughtUp: Promise.resolve(),
      clock: new VirtualClock(),
      trust: { view: { revocations: new Map() }, observe: () => () => {} },
      logger: silentLogger,
      roster: { observe: () => () => {} },
      random: { next: () => 0.5 },
      network: { handle: () => () => {} },
      nodes: { self: "b" },
      documents: { mesh: { collection: () => ({ observe }) } },
      directory: { clusterOf: () => known, workingServersOf: () => [] },
      own: {
        get: () => stored,
        observe: () => () => {},
        put: async (next: typeof stored) => {
          stored = next;
        },
      },
      notices: { observe: () => () => {} },
      // The pins must not wait for the root helper.
      host: { inspectForeignK3s: async () => null, detachK3s: () => new Promise(() => {}) },
    };
    startUpkeep(components as unknown as UpkeepComponents, () => isChanging);
    await components.clock.advance(1_000);
    await vi.dynamicImportSettled();
    expect(stored.state).toBe("member");
    known = undefined;
    for (const listener of listeners) listener();
    await expect.poll(() => stored.state).toBe("joining");
  });
});

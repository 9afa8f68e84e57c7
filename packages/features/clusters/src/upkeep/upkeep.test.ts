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

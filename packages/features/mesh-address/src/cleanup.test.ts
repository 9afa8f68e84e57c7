import type { CleanupContext } from "@pi-controller/feature";
import { describe, expect, it, vi } from "vitest";
import { releaseMeshAddress } from "./cleanup.ts";

describe("a node that has left its mesh", () => {
  it.each([
    ["gives up the virtual address", true, [[null]]],
    ["asks nothing of root if it shares no address", false, []],
  ])("%s", async (_title, isShared, calls) => {
    const host = { sharesAddress: async () => isShared, shareAddress: vi.fn() };
    await releaseMeshAddress({ rootClient: () => host } as unknown as CleanupContext);
    expect(host.shareAddress.mock.calls).toEqual(calls);
  });
});

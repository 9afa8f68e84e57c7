import type { RootClientFactory } from "@pi-controller/hosts";
import { silentLogger } from "@pi-controller/runtime";
import { describe, expect, it, vi } from "vitest";
import { addressActions } from "./index.ts";

describe("a node that has left its mesh", () => {
  it.each([
    ["releases the virtual address", true, [[null]]],
    ["does not call the root helper if it shares no address", false, []],
  ])("%s", async (_title, isShared, calls) => {
    const host = { sharesAddress: async () => isShared, shareAddress: vi.fn() };
    await addressActions.cleanUp((() => host) as unknown as RootClientFactory, silentLogger);
    expect(host.shareAddress.mock.calls).toEqual(calls);
  });
});

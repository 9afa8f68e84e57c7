import { silentLogger } from "@pi-controller/runtime";
import { sampleNodeId, VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it, vi } from "vitest";
import { mdnsDiscovery } from "./mdns-discovery.ts";

it("warns that it has found no members of its own mesh", async () => {
  const [clock, warn] = [new VirtualClock(), vi.fn()];
  const mdns = {
    links: () => [],
    observeLinks: () => () => {},
    speak: () => ({ refresh() {}, async end() {} }),
    status: () => [{ interface: "eth0", address: "10.0.0.1", status: "active", reason: "" } as const],
  };
  const discovery = mdnsDiscovery(
    { clock, logger: { ...silentLogger, warn }, mdns },
    { self: sampleNodeId(0), tag: "0123456789" },
  );
  await discovery.start(new AbortController().signal);
  await clock.advance(15_000);
  await discovery.stop();
  expect(warn).toHaveBeenCalledWith(expect.anything(), expect.stringContaining("members of this mesh"));
});

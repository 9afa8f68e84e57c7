// The latest release has no server-sent events, so the SDK's async iterables read its WebSockets.
// Features: devices
import type { WatchOptions } from "@pi-controller/client";
import { type MeshMethods, meshMethods } from "@pi-controller/client/procedures";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { Cleanup } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { startReleasedMesh } from "./mixed-peers.ts";
import { latestRelease } from "./releases.ts";

/** Aborts when the test ends. */
function testSignal(): AbortSignal {
  const cancel = new AbortController();
  onTestFinished(() => cancel.abort());
  return cancel.signal;
}

describe.skipIf(skipWithout(capabilities.history))(`a stream of ${latestRelease.commit}`, () => {
  const cleanup = new Cleanup();
  let mesh: MeshMethods;
  let node: string;
  const watchPump = (options: WatchOptions = {}) =>
    mesh.devices.watch({ name: "pump" }, { signal: testSignal(), ...options });

  beforeAll(async () => {
    const [peer] = await startReleasedMesh(cleanup, latestRelease, 2);
    [mesh, node] = [meshMethods(clientOf(peer)), await nodeOf(peer)];
    await mesh.devices.create({ node, name: "pump", kind: "switch", gpio: 17 });
  });
  afterAll(() => cleanup.run());

  it("yields changes", async () => {
    const onGap = vi.fn();
    const stream = watchPump({ onGap });
    expect((await stream.next()).value.devices).toMatchObject([{ name: "pump" }]);
    await mesh.devices.set({ name: "pump", value: "on" });
    for await (const { states } of stream) if (states["pump"]?.values["on"] === 1) break;
    expect(onGap).not.toHaveBeenCalled();
  });

  it("yields events", async () => {
    const begun = Promise.withResolvers<string>();
    const options = { onPosition: begun.resolve, signal: testSignal() };
    const next = mesh.events.watch({ type: "devices.device.created" }, options).next();
    await Promise.race([begun.promise, next]);
    await mesh.devices.create({ node, name: "lamp", kind: "switch", gpio: 22 });
    expect((await next).value.data.name).toBe("lamp");
  });

  it("reports a gap instead of resuming", async () => {
    const onGap = vi.fn();
    await watchPump({ position: "earlier", onGap }).next();
    expect(onGap).toHaveBeenCalledOnce();
  });

  it("can be cancelled", async () => {
    const cancel = new AbortController();
    const options = { onPosition: () => cancel.abort(), signal: cancel.signal };
    const stream = mesh.events.watch({ type: "devices.device.tripped" }, options);
    await expect(stream.next()).rejects.toMatchObject({ code: "CANCELLED" });
  });
});

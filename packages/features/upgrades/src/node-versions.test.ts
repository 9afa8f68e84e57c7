import { expect, it } from "vitest";
import { PEER_ON_HOLD } from "./contract/machine-state.ts";
import { NodeVersions, type NodeVersionsComponents } from "./node-versions.ts";

function node(isSimulated: boolean) {
  const installed = { version: "0.1.0", architecture: "arm64", isHeld: false };
  const stored = new Map<string, unknown>();
  const document = { collection: () => ({ get: stored.get.bind(stored), put: stored.set.bind(stored) }) };
  const versions = new NodeVersions({
    documents: { mesh: document, own: document, node: () => document },
    nodes: { self: "a", all: () => ["a"], nameOf: () => "a", isAlive: () => true },
    host: { installedPeer: async () => installed },
    hasRoot: () => true,
    boardOf: () => ({ simulated: isSimulated }),
    isSimulated,
    runningVersion: "0.1.0",
  } as unknown as NodeVersionsComponents);
  return { installed, versions };
}

it("lists a simulated node's running version, not its simulated installed one", async () => {
  const { installed, versions } = node(true);
  installed.version = "9.0.0";
  await versions.publish();
  expect(versions.all()).toMatchObject([{ version: "0.1.0", simulated: true }]);
});

it("publishes a changed hold, but not a version that is still being installed", async () => {
  const { installed, versions } = node(false);
  await versions.publish();
  for (const isHeld of [true, false]) {
    installed.isHeld = isHeld;
    await versions.publishHold();
    expect(versions.all()).toMatchObject([{ obstacle: isHeld ? PEER_ON_HOLD : null }]);
  }
  installed.version = "0.2.0";
  await versions.publishHold();
  expect(versions.all()).toMatchObject([{ version: "0.1.0", simulated: false }]);
});

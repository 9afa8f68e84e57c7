// Features: devices, power, machine, clusters
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { createCluster } from "@pi-controller/clusters/contract";
import { createDevice } from "@pi-controller/devices/contract";
import { simulatedPlace } from "@pi-controller/hosts/simulated";
import { afterAll, beforeAll, expect, it } from "vitest";
import { run } from "../../packages/cli/src/run.ts";
import { startK3sMirror } from "../k3s/mirror.ts";
import { nodeOf } from "../support/acts.ts";
import { asAdmin } from "../support/exit-codes/real-node.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";

const cleanup = new Cleanup();
let first: PeerProcess;
let second: PeerProcess;

beforeAll(async () => {
  const mirror = await startK3sMirror(cleanup.temporaryDirectory(), ["v1.37.2+k3s1"]);
  cleanup.add(() => mirror.stop());
  [first, second] = await startMesh(cleanup, 2, { flags: mirror.flags });
  for (const [name, peer] of Object.entries({ boiler: first, pump: second })) {
    const node = await nodeOf(peer);
    await clientOf(first).call(createDevice, { name, node, kind: "switch", gpio: 17, activeLow: true });
  }
});
afterAll(() => cleanup.run());

it.each(["power shutdown", "power restart", "nodes restart"])(
  "pictl %s names the node's devices that can switch on before it needs a confirmation",
  async (name) => {
    const { directory, env } = asAdmin(first, cleanup);
    const { notes, terminal } = testTerminal({ isInteractive: false });
    await run([...name.split(" "), first.name], {
      terminal,
      env: { ...env, PICTL_CONFIG: join(directory, "config.json") },
    });
    expect(notes.join("")).toMatch(/Warning: .* can switch on .*: boiler\.\n[\s\S]*needs --yes/i);
  },
);

it("a cluster's plan warns of the devices of only those nodes that it restarts", async () => {
  writeFileSync(simulatedPlace(first.dataDirectory).faultFile, "memory cgroup off");
  const nodes = [{ node: await nodeOf(first) }, { node: await nodeOf(second) }];
  const { operation } = await clientOf(first).call(createCluster, { id: "home", nodes, dryRun: true });
  expect(operation.remarks).toContainEqual(expect.stringMatching(/^Warning: .* boots: boiler\.$/i));
});

// `pictl apply` in a mesh with a node of the latest release.
// Features: devices, rules
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { buildRelease } from "./build-release.ts";
import { startMixedPair } from "./mixed-peers.ts";
import { latestRelease } from "./releases.ts";

type Version = "current" | "released";

const TIMEOUT_MS = 600_000;
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** Two switches and two rules on each node. @returns the file's path */
function writeHome(prefix: string): string {
  const devices = ["pi-a", "pi-a", "pi-b", "pi-b"].map((node, index) => ({
    name: `${prefix}-${index}`,
    node,
    kind: "switch",
    virtual: true,
  }));
  const rules = devices.map(({ name }) => ({
    name,
    when: { type: "time", at: "06:00", timeZone: "UTC" },
    actions: [{ type: "set", device: name, value: "off" }],
  }));
  const file = join(cleanup.temporaryDirectory(), "home.yaml");
  writeFileSync(file, JSON.stringify({ devices, rules }));
  return file;
}

describe.skipIf(skipWithout(capabilities.history))("a mixed mesh", { timeout: TIMEOUT_MS }, () => {
  let bundles: Record<Version, string>;
  let peers: Record<Version, PeerProcess>;

  beforeAll(async () => {
    const { tree } = await buildRelease(latestRelease);
    const [current, released] = await startMixedPair(cleanup, latestRelease);
    bundles = { current: bundleDirectory, released: join(tree, "dist") };
    peers = { current, released };
  }, TIMEOUT_MS);

  it.each<[Version, Version]>([
    ["current", "current"],
    ["current", "released"],
    ["released", "current"],
  ])("takes a home file from the %s pictl through the %s node", async (client, node) => {
    const { access, url } = peers[node];
    const file = writeHome(`${client}-${node}`);
    const env = { PICTL_CONFIG: `${file}.config`, PICTL_URL: url, PICTL_TOKEN: access.apiToken };
    const apply = () =>
      promisify(execFile)(process.execPath, [join(bundles[client], "pictl.mjs"), "apply", "-f", file], {
        env,
      });
    expect((await apply()).stderr).toContain("Made 8 changes.");
    expect((await apply()).stdout).toBe("Nothing to change.\n");
  });
});

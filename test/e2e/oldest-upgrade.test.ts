// Features: upgrades, pins
// Skips every release in between, with real packages. first-mesh.test.ts has the upgrade from the last release.
import type { OperationView } from "@pi-controller/operations";
import type { GpioView } from "@pi-controller/pins/contract";
import type { NodePage } from "@pi-controller/schema";
import type { UpgradeList } from "@pi-controller/upgrades";
import { afterEach, describe, expect, it } from "vitest";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { repositoryManifest } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { firstUpgradableRelease } from "../compatibility/releases.ts";
import { type Command, succeeds, upload } from "../support/machines/installed-peer.ts";
import { type MachineMesh, startMachineMesh } from "../support/machines/machine-mesh.ts";
import { releasePackage } from "../support/machines/release-package.ts";
import { Cleanup } from "../support/peer-process.ts";

const UPGRADED_WITHIN_MS = 600_000;
const OLD_VERSION = "0.1.0";
const { version } = repositoryManifest();
const cleanup = new Cleanup();
afterEach(() => cleanup.run());

/** Waits until the nodes, ordered by name, are alive and have these versions installed. */
async function expectVersions(command: Command, versions: readonly string[]): Promise<void> {
  await expect
    .poll(async () => (await command<UpgradeList>("GET", "upgrades")).items)
    .toMatchObject(versions.map((each) => ({ version: each, isAlive: true })));
}

/** Starts two machines with the release, and builds today's package. */
async function startOldMesh(): Promise<MachineMesh & { readonly newPackage: string }> {
  const packageFile = await releasePackage(firstUpgradableRelease);
  const [newPackage = ""] = await makePackages([ownArchitecture()]);
  // The release lacks the setting for a patient failure detector.
  const options = { packageFile, kubernetes: false, failureDetector: "default" } as const;
  const mesh = await startMachineMesh(cleanup, ["pi-a", "pi-b"], options);
  await expectVersions(mesh.command, [OLD_VERSION, OLD_VERSION]);
  return { ...mesh, newPackage };
}

async function upgrade({ access, command, machine }: MachineMesh, newPackage: string): Promise<void> {
  await upload(machine("pi-a"), access, newPackage);
  const operation = await command<OperationView>("POST", "upgrades", { password: access.password });
  await succeeds(command, operation, UPGRADED_WITHIN_MS);
}

describe.skipIf([capabilities.machines, capabilities.history].some(skipWithout))(
  `a mesh of ${firstUpgradableRelease.commit}, the oldest release that can upgrade itself`,
  { timeout: 2 * UPGRADED_WITHIN_MS },
  () => {
    it("reaches this version in one step, with its reservations", async () => {
      const mesh = await startOldMesh();
      const { command, newPackage } = mesh;
      const { items } = await command<NodePage>("GET", "nodes?name=pi-b");
      const request = { node: items[0]?.id, resource: "GPIO17", mode: { kind: "output" }, ttlMs: null };
      const { id, token } = await command<GpioView>("POST", "gpio", request);
      await command("PUT", `gpio/${id}`, { token, value: { level: "high" } });

      await upgrade(mesh, newPackage);
      await expectVersions(command, [version, version]);
      await expect
        .poll(() => command("GET", `gpio/${id}`))
        .toMatchObject({ token, observed: { value: { level: "high" } } });
    });

    it("is upgraded in one step from a node that already runs this version", async () => {
      const mesh = await startOldMesh();
      const { command, machine, newPackage } = mesh;
      await machine("pi-a").copy(newPackage, "/root/by-hand.deb");
      await machine("pi-a").run(["dpkg", "--force-confold", "--install", "/root/by-hand.deb"]);
      await expectVersions(command, [version, OLD_VERSION]);

      await upgrade(mesh, newPackage);
      await expectVersions(command, [version, version]);
    });
  },
);

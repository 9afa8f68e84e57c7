import { setTimeout as sleep } from "node:timers/promises";
import { type ContractSuite, refusal, WITHIN_MS, writePeerPackage } from "@pi-controller/hosts/testing";
import { expect, it } from "vitest";
import type { InstalledPeer, LastUpgrade } from "../contract/machine-state.ts";
import { debianContractSuite } from "../debian/root/contract-suite.ts";
import { upgradeActions } from "./index.ts";

export const contractSuite: ContractSuite = (machine) => {
  debianContractSuite(machine);

  const host = machine.rootClient(upgradeActions);

  const peerPackage = () =>
    writePeerPackage(machine.directory, { version: "0.2.0", processor: process.arch });
  const upgradeTo = (version: string, id = "1") => ({
    id,
    version,
    package: peerPackage(),
    before: null,
    withinMs: 60_000,
    needsMesh: true,
  });
  const gets = async <Installed extends Pick<InstalledPeer, "upgrade">>(
    look: () => Promise<Installed>,
    stage: LastUpgrade["stage"],
  ) => {
    const deadline = performance.now() + WITHIN_MS;
    for (;;) {
      const installed = await look();
      if (installed.upgrade?.stage === stage) return installed;
      if (performance.now() > deadline)
        throw new Error(`Expected stage ${stage}, but got ${JSON.stringify(installed)}`);
      await sleep(50);
    }
  };
  const upgradeGets = (stage: LastUpgrade["stage"]) => gets(() => host.installedPeer(), stage);

  it("installs a new peer version, keeps it once confirmed, and rolls back on request", async () => {
    const before = await host.installedPeer();
    expect(before).toMatchObject({ hasPackage: true, upgrade: null });
    await host.upgradePeer(upgradeTo("0.2.0"));
    expect(await upgradeGets("trying")).toMatchObject({
      version: "0.2.0",
      upgrade: { id: "1", from: before.version, to: "0.2.0", needsMesh: true },
    });
    // A retry after a lost answer.
    await host.upgradePeer(upgradeTo("0.2.0"));
    expect((await refusal(host.upgradePeer(upgradeTo("0.3.0", "2")))).code).toBe("ABORTED");
    await host.keepPeer("1");
    await upgradeGets("kept");
    expect((await refusal(host.upgradePeer(upgradeTo("0.2.0", "2")))).message).toContain("already installed");
    await host.returnPeer("another");
    expect((await host.installedPeer()).version).toBe("0.2.0");
    await host.returnPeer("1");
    expect(await upgradeGets("returned")).toMatchObject({
      version: before.version,
      upgrade: { reason: "The upgrade was rolled back" },
    });
    expect((await refusal(host.keepPeer("1"))).code).toBe("FAILED_PRECONDITION");
  });

  it("rolls back automatically if the new peer is not confirmed in time", async () => {
    const { version } = await host.installedPeer();
    await host.upgradePeer({ ...upgradeTo("0.2.0"), withinMs: 5_000 });
    expect(await upgradeGets("returned")).toMatchObject({
      version,
      upgrade: { reason: /within 5 seconds/ },
    });
  });

  it("rejects a package with the wrong checksum or version", async () => {
    const before = await host.installedPeer();
    const { path } = peerPackage();
    const wrong = { ...upgradeTo("0.2.0"), package: { path, sha256: "0".repeat(64) } };
    expect((await refusal(host.upgradePeer(wrong))).message).toContain("SHA-256");
    expect((await refusal(host.upgradePeer(upgradeTo("0.3.0")))).message).toContain("not the package of");
    expect((await refusal(host.upgradePeer(upgradeTo("../x")))).details.fields).toMatchObject([
      { field: "version" },
    ]);
    expect(await host.installedPeer()).toEqual(before);
  });

  it("upgrades the card's second system, boots it, and rolls back on request", async () => {
    const systemGets = (stage: LastUpgrade["stage"]) => gets(() => host.installedSystem(), stage);
    const upgrade = { id: "1", release: null, withinMs: 60_000, needsMesh: true };
    const fieldOf = await refusal(host.upgradeSystem({ ...upgrade, release: "x; y" }));
    expect(fieldOf.details.fields).toMatchObject([{ field: "release" }]);
    if (!(await host.installedSystem()).hasSecond) {
      expect((await refusal(host.upgradeSystem(upgrade))).message).toContain("has no second system");
      return;
    }
    await host.upgradeSystem(upgrade);
    const { upgrade: ready } = await systemGets("ready");
    expect(ready).toEqual({ id: "1", from: "2", to: "5", needsMesh: true, stage: "ready", reason: null });
    expect((await refusal(host.keepSystem("1"))).code).toBe("FAILED_PRECONDITION");
    // Simulates a node that the rest of the first upgrade skipped.
    await host.upgradeSystem({ ...upgrade, id: "2" });
    expect((await systemGets("ready")).upgrade?.id).toBe("2");
    await host.trySystem("2");
    expect((await refusal(host.upgradeSystem({ ...upgrade, id: "3" }))).code).toBe("ABORTED");
    await systemGets("trying");
    expect((await refusal(host.upgradeSystem({ ...upgrade, id: "3" }))).code).toBe("ABORTED");
    await host.keepSystem("2");
    await systemGets("kept");
    await host.returnSystem("2");
    expect((await systemGets("returned")).upgrade?.reason).toBe("The upgrade was rolled back");

    await host.upgradeSystem({ ...upgrade, id: "3" });
    await systemGets("ready");
    await host.returnSystem("3");
    await systemGets("returned");
  });
};

import type { OperationView } from "@pi-controller/operations";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { claimMesh, type MeshAccess } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import {
  approve,
  askOver,
  type Command,
  commandOver,
  shownCode,
  succeeds,
} from "../support/machines/installed-peer.ts";
import { installedSystem } from "../support/machines/installed-system.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const PREPARED_WITHIN_MS = 900_000;
const PATIENTLY = { withinMs: 120_000, everyMs: 500 };
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const bootId = (machine: Machine) => machine.run(["cat", "/proc/sys/kernel/random/boot_id"]);

describe.skipIf(skipWithout(capabilities.machines))("nodes with systemd and the root helper", () => {
  let a: Machine;
  let b: Machine;
  let access: MeshAccess;
  let command: Command;

  const states = async () => {
    const { items } = await command<{ items: readonly { name: string; state: string }[] }>("GET", "power");
    return items
      .map(({ name, state }) => `${name} ${state}`)
      .toSorted()
      .join(", ");
  };
  const reach = (wanted: string) => waitFor(wanted, async () => (await states()) === wanted, PATIENTLY);
  const start = (action: string) =>
    command<OperationView>("POST", `power/${action}`, { all: true, password: access.password });

  beforeAll(async () => {
    const [file = ""] = await makePackages([ownArchitecture()]);
    const lan = await MachineLan.start(cleanup, { system: await installedSystem(cleanup, file) });
    [a, b] = (await lan.bootAll(["pi-a", "pi-b"])) as [Machine, Machine];
    const ask = askOver(b, a);
    const code = await waitFor("a set-up code", () => shownCode(a), PATIENTLY);
    access = await claimMesh(ask, { code, meshName: "garden" });
    command = commandOver(ask, access);
    await waitFor("pi-b is unclaimed", () => shownCode(b), PATIENTLY);
    await approve(ask, access, b, a);
    await reach("pi-a on, pi-b on");
  }, PREPARED_WITHIN_MS);

  it("restart one after the other, shut down, and stay on when they are plugged in again", async () => {
    const before = [await bootId(a), await bootId(b)];
    await succeeds(command, await start("restart"), PATIENTLY.withinMs);
    for (const machine of [a, b]) {
      await machine.waitUntilRunning();
      expect(before).not.toContain(await bootId(machine));
    }
    await reach("pi-a on, pi-b on");

    const shutdown = await start("shutdown");
    await waitFor("both are off", () => !a.isOn && !b.isOn, PATIENTLY);
    await a.powerOn();
    await succeeds(command, shutdown, PATIENTLY.withinMs);
    await reach("pi-a on, pi-b off");
  }, 600_000);
});

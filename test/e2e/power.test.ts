// Features: power
import type { OperationView } from "@pi-controller/operations";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { succeeds } from "../support/machines/installed-peer.ts";
import type { Machine } from "../support/machines/machine.ts";
import { type MachineMesh, startMachineMesh } from "../support/machines/machine-mesh.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

/** An operation includes up to two boots. */
const OPERATION_WITHIN_MS = 280_000;
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const bootId = (machine: Machine) => machine.run(["cat", "/proc/sys/kernel/random/boot_id"]);

describe.skipIf(skipWithout(capabilities.machines))("two nodes with systemd and the root helper", () => {
  let mesh: MachineMesh;

  const states = async () => {
    const { items } = await mesh.command<{ items: readonly { name: string; state: string }[] }>(
      "GET",
      "power",
    );
    return items
      .map(({ name, state }) => `${name} ${state}`)
      .toSorted()
      .join(", ");
  };
  const reach = (wanted: string) => waitFor(wanted, async () => (await states()) === wanted);
  const start = (action: string) =>
    mesh.command<OperationView>("POST", `power/${action}`, { all: true, password: mesh.access.password });

  beforeAll(async () => {
    mesh = await startMachineMesh(cleanup, ["pi-a", "pi-b"], { kubernetes: false });
    await reach("pi-a on, pi-b on");
  });

  it("both restart in one operation", async () => {
    const before = await Promise.all(mesh.machines.map(bootId));
    await succeeds(mesh.command, await start("restart"), OPERATION_WITHIN_MS);
    for (const machine of mesh.machines) {
      await machine.waitUntilRunning();
      expect(before).not.toContain(await bootId(machine));
    }
    await reach("pi-a on, pi-b on");
  });

  it("shut down, and do not repeat the shutdown at the next boot", async () => {
    const shutdown = await start("shutdown");
    await waitFor("both are off", () => mesh.machines.every(({ isOn }) => !isOn));
    await mesh.machine("pi-a").powerOn();
    await succeeds(mesh.command, shutdown, OPERATION_WITHIN_MS);
    await reach("pi-a on, pi-b off");
  });
});

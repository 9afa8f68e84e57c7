import { afterEach, describe, expect, it } from "vitest";
import { defineRootActions, unprivilegedAction } from "../root-action.ts";
import { startSimulatedMachine, type TestMachine } from "../testing/test-machine.ts";

describe("a simulated machine", () => {
  const machines: TestMachine[] = [];
  const start = async () => {
    const machine = await startSimulatedMachine();
    machines.push(machine);
    return machine;
  };
  afterEach(async () => {
    await Promise.all(machines.splice(0).map((machine) => machine.stop()));
  });

  it("has the faults in its fault file while they are listed", async () => {
    const { access, host, fault } = await start();
    fault("Port 6443 taken, disk full\nno default route; disk slow");
    const facts = await host.facts([6443, 10250]);
    expect(facts.busyPorts).toEqual([{ port: 6443, program: "another-program" }]);
    expect(facts.disk).toMatchObject({ freeBytes: 0, syncMs: null });
    expect(facts.defaultRoute).toBeNull();
    await expect(access.write("/etc/motd", "", 0o644)).rejects.toMatchObject({
      code: "RESOURCE_EXHAUSTED",
    });
    fault("");
    expect(await host.facts([6443])).toMatchObject({ busyPorts: [], defaultRoute: "eth0" });
  });

  it("refuses actions that are not on its allow-list, as the root helper would", async () => {
    const { rootClient } = await start();
    const unlisted = defineRootActions({ other: unprivilegedAction(async () => null) });
    expect(() => rootClient(unlisted)).toThrow("not on the allow-list: other");
  });

  it("has a memory cgroup after it is enabled and the machine reboots", async () => {
    const { host, fault } = await start();
    expect(await host.enableMemoryCgroup()).toEqual({ rebootNeeded: false });
    fault("memory cgroup off");
    expect((await host.facts()).memoryCgroup).toBe("off");
    expect(await host.enableMemoryCgroup()).toEqual({ rebootNeeded: true });
    expect((await host.facts()).memoryCgroup).toBe("off");
    await host.reboot();
    await expect.poll(async () => (await host.facts()).memoryCgroup).toBe("on");
    fault("memory cgroup missing");
    await expect(host.enableMemoryCgroup()).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });

  it("sets a clock that is behind, and never one that is ahead", async () => {
    const { host, fault } = await start();
    fault("clock 1970");
    expect((await host.facts()).nowMs).toBeLessThan(600_000);
    const now = Date.UTC(2026, 11, 1);
    await host.setClock(now);
    const set = (await host.facts()).nowMs;
    expect(set).toBeGreaterThanOrEqual(now);
    expect(set).toBeLessThan(now + 60_000);
    await host.setClock(now - 3_600_000);
    expect((await host.facts()).nowMs).toBeGreaterThanOrEqual(set);
  });
});

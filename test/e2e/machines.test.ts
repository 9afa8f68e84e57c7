import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { Cleanup } from "../support/peer-process.ts";

const SYSTEM_WITHIN_MS = 900_000;
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.machines))("machines for tests", () => {
  let one: Machine;
  let other: Machine;
  beforeAll(async () => {
    const lan = await MachineLan.start(cleanup);
    one = await lan.boot("pi-a");
    other = await lan.boot("pi-b");
  }, SYSTEM_WITHIN_MS);

  const pings = async () =>
    (await other.attempt(["curl", "-s", "--max-time", "1", "telnet://pi-a:22"], "")).stdout;

  it("know each other by name, and have an identity of their own", async () => {
    await expect.poll(pings).toContain("SSH-2.0");
    const identities = await Promise.all(
      [one, other].map((machine) =>
        machine.run(["cat", "/etc/machine-id", "/etc/ssh/ssh_host_ed25519_key.pub"]),
      ),
    );
    expect(new Set(identities).size).toBe(2);
    expect(await one.run(["hostname"])).toBe("pi-a");
  });

  it("lose and find the network", async () => {
    one.host.cut();
    expect(await pings()).toBe("");
    one.host.plug();
    await expect.poll(pings).toContain("SSH-2.0");
  });

  it("keep their disk when they are rebooted, powered off, or lose their power", async () => {
    const directory = mkdtempSync(join(cleanup.temporaryDirectory(), "copied-"));
    writeFileSync(join(directory, "note"), "kept\n");
    await one.copy(directory, "/root/copied");
    await one.reboot();
    await one.powerOff();
    await one.powerOn();
    await one.pullPlug();
    await one.powerOn();
    expect(readFileSync(one.path("/root/copied/note"), "utf8")).toBe("kept\n");
  });

  it("have units with limits, which can be killed", async () => {
    await one.run(["systemd-run", "--unit=busy", "--property=MemoryMax=50M", "sleep", "1000"]);
    expect(await one.run(["systemctl", "show", "busy", "--property=MemoryMax"])).toBe("MemoryMax=52428800");
    await one.run(["systemctl", "kill", "--signal=KILL", "busy"]);
    const state = async () => (await one.attempt(["systemctl", "is-active", "busy"])).stdout;
    await expect.poll(state).not.toBe("active\n");
  });
});

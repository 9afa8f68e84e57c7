import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createDevice, getDevice, updateDevice } from "@pi-controller/devices/contract";
import { listJobs } from "@pi-controller/jobs/contract";
import { describe, expect, it, onTestFinished } from "vitest";
import { findExample } from "../../simulation/recipes/examples/find-example.ts";
import { nodeOf } from "../../support/acts.ts";
import { clientOf } from "../../support/pins.ts";
import type { SharedMesh } from "./shared.ts";

function pollState(mesh: SharedMesh, name: string) {
  return expect.poll(async () => (await clientOf(mesh.entry).call(getDevice, { name })).state, {
    timeout: 30_000,
  });
}

export function describeSensorSources(mesh: SharedMesh): void {
  const { succeed } = mesh;
  const stateOf = (name: string) => pollState(mesh, name);

  describe("a sensor with a source on another node", () => {
    it("reports values with pictl", async () => {
      await succeed("devices create price pi-b sensor --source api --stale-after never");
      expect(await succeed("devices report price -2,5")).toContain("value=-2.5");
      expect(await succeed("devices report price value=7")).toContain("value=7");
    });

    it("passes a secret to the command of a sensor that a home file created", async () => {
      const home = `devices:
    - { name: solar, node: pi-b, kind: sensor, source: command, command: "echo power=1$KEY", interval: 1s, channels: { power: { unit: W } } }
    - { name: away, node: pi-b, kind: sensor, source: api, class: occupancy, staleAfter: never }`;
      await succeed("apply -f - --yes", home);
      await stateOf("solar").toMatchObject({ values: { power: 1 } });
      await succeed("devices update solar --secrets -", "KEY=23");
      await stateOf("solar").toMatchObject({ values: { power: 123 } });
      expect(await succeed("export")).not.toContain("sensor-solar");
      await succeed("devices delete solar --yes");
      await expect
        .poll(async () => (await clientOf(mesh.entry).call(listJobs, {})).items, { timeout: 30_000 })
        .toEqual([]);
    });

    it("shows why a command has failed", async () => {
      const command = "echo no meter >&2; exit 2";
      await clientOf(mesh.entry).call(createDevice, {
        name: "broken",
        node: await nodeOf(mesh.other),
        kind: "sensor",
        source: "command",
        command,
      });
      await stateOf("broken").toMatchObject({ problem: "The command exited with code 2: no meter" });
      await succeed("devices delete broken --yes");
    });
  });
}

/** Applies the manual's example, with a tank that can be read here and a screen that will have this problem. */
async function applyScreenExample(mesh: SharedMesh, problem: string): Promise<void> {
  const { code, stderr } = await mesh.pictl(
    "apply -f - --yes",
    findExample({ page: "docs/guides/scripts.md", contains: "cec-ctl" })
      .text.replaceAll("pi-a", "pi-b")
      .replace("/usr/local/bin/read-tank", "echo 40")
      .replace("cec0", "cec99"),
  );
  // pictl fails for a new device that has failed by the time it looks, which is a race.
  expect([
    [0, "Made 2 changes."],
    [1, `The device screen does not work: ${problem}`],
  ]).toContainEqual([code, stderr.trimEnd().split("\n").at(-1)]);
}

export function describeScripts(mesh: SharedMesh): void {
  const { succeed } = mesh;
  const stateOf = (name: string) => pollState(mesh, name);

  describe("scripts on another node", () => {
    it("wait for a device file that is not plugged in, and say so", async () => {
      const problem = "The command is not running: CEC adapter /dev/cec99 is not connected";
      await applyScreenExample(mesh, problem);
      await stateOf("screen").toMatchObject({ status: "failed", problem });
      expect(await mesh.pictl("devices set screen on")).toMatchObject({
        stderr: expect.stringContaining(problem),
      });
      for (const name of ["screen", "tank"]) await succeed(`devices delete ${name} --yes`);
    });

    it("switch off on their old node when they move, and obey on the new one", async () => {
      const directory = mkdtempSync(join(tmpdir(), "pi-controller-move-"));
      onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
      const command = `exec cat >> ${directory}/$$`;
      const logs = () =>
        expect.poll(
          () =>
            readdirSync(directory)
              .map((name) => readFileSync(join(directory, name), "utf8"))
              .sort(),
          { timeout: 30_000 },
        );
      const settings = { kind: "dimmer", source: "command", command, stream: true } as const;
      await clientOf(mesh.entry).call(createDevice, {
        name: "strip",
        node: await nodeOf(mesh.other),
        ...settings,
      });
      await succeed("devices set strip 40");
      await logs().toEqual(["40\n"]);
      await clientOf(mesh.entry).call(updateDevice, { name: "strip", node: await nodeOf(mesh.entry) });
      await logs().toEqual(["40\n0\n"]);
      await succeed("devices set strip 70");
      await logs().toEqual(["40\n0\n", "70\n"]);
      await succeed("devices delete strip --yes");
    });

    it("start an outlet on, and switch it off only when it is deleted", async () => {
      const directory = mkdtempSync(join(tmpdir(), "pi-controller-outlet-"));
      onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
      const log = join(directory, "log");
      const told = () =>
        expect.poll(() => (existsSync(log) ? readFileSync(log, "utf8") : ""), { timeout: 30_000 });
      const home = (variable: string) => `devices:
    - { name: plug, node: pi-b, kind: switch, class: outlet, source: command, afterRestart: on, command: "echo $${variable} >> ${log}" }`;
      await succeed("apply -f - --yes", home("STATE"));
      await told().toBe("on\n");
      await succeed("apply -f - --yes", home("VALUE"));
      await told().toBe("on\n1\n");
      await succeed("devices rename plug socket --yes");
      await succeed("devices delete socket --yes");
      await told().toBe("on\n1\n0\n");
    });

    it("open a lock for a listed card only, and follow a rename and a deletion", async () => {
      const directory = mkdtempSync(join(tmpdir(), "pi-controller-lock-"));
      onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
      const [cards, log] = [join(directory, "cards"), join(directory, "log")];
      const told = () =>
        expect.poll(() => (existsSync(log) ? readFileSync(log, "utf8") : ""), { timeout: 30_000 });
      writeFileSync(cards, "");
      const reader = join(directory, "reader");
      writeFileSync(reader, `#!/bin/sh\nexec tail -n +1 -f ${cards}`, { mode: 0o755 });
      await succeed(
        `devices create reader pi-b button --source command --command ${reader} --secrets -`,
        "CODES=04A3F2B1",
      );
      const home = `devices:
    - { name: lock, node: pi-b, kind: switch, source: command, command: "echo $STATE >> ${log}", pulse: 100ms }
rules:
    - { name: unlock, when: { device: reader, press: short }, actions: [{ set: lock, value: on }] }`;
      await succeed("apply -f - --yes", home);
      await stateOf("reader").toMatchObject({ status: "ok" });
      await told().toBe("off\n");
      writeFileSync(cards, "11223344\npress\n04A3F2B1\n");
      await told().toBe("off\non\noff\n");
      expect(await succeed("jobs logs sensor-reader")).not.toMatch(/04A3F2B1|11223344/i);

      await succeed("devices rename lock latch --yes");
      await told().toBe("off\non\noff\n");
      for (const line of ["rules delete unlock", "devices delete reader", "devices delete latch"])
        await succeed(`${line} --yes`);
      await expect
        .poll(async () => (await clientOf(mesh.entry).call(listJobs, {})).items, { timeout: 30_000 })
        .toEqual([]);
    });
  });
}

export function describeScriptedInputs(mesh: SharedMesh): void {
  const stateOf = (name: string) => pollState(mesh, name);

  it("rules follow an exit status, a remote's keys and a machine that has stopped", async () => {
    const directory = mkdtempSync(join(tmpdir(), "pi-controller-inputs-"));
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    const [online, keys] = [join(directory, "online"), join(directory, "keys")];
    writeFileSync(online, "");
    writeFileSync(keys, "up=0 down=0\n");
    const script = "node: pi-b, source: command";
    const home = `devices:
    - { name: internet, ${script}, kind: contact, class: problem, command: "! test -e ${online}", interval: 1s }
    - { name: remote, ${script}, kind: sensor, command: "tail -f ${keys}", stream: true, staleAfter: never, channels: { up: { type: binary }, down: { type: binary } } }
    - { name: washer, node: pi-b, kind: sensor, source: api, unit: W }
    - { name: running, node: pi-b, kind: sensor, formula: "highest(washer, 1s) > 5" }
    - { name: tally, node: pi-a, kind: number }
rules:
    - { name: on-outage, when: { device: internet, to: faulty }, actions: [{ set: tally, value: 1 }] }
    - { name: on-key, when: { device: remote, channel: down, above: 0 }, actions: [{ set: tally, value: 2 }] }
    - { name: on-finish, when: { device: running, to: off }, actions: [{ set: tally, value: 3 }] }`;
    await mesh.succeed("apply -f - --yes", home);
    await mesh.succeed("devices report washer 0");
    await stateOf("internet").toMatchObject({ values: { closed: 0 } });
    await stateOf("remote").toMatchObject({ values: { down: 0 } });
    await stateOf("tally").toMatchObject({ values: { value: 0 } });
    rmSync(online);
    await stateOf("tally").toMatchObject({ values: { value: 1 } });
    writeFileSync(keys, "down=1\nup=0 down=0\n", { flag: "a" });
    await stateOf("tally").toMatchObject({ values: { value: 2 } });
    for (const watts of [500, 0]) await mesh.succeed(`devices report washer ${watts}`);
    await stateOf("tally").toMatchObject({ values: { value: 3 } });
    for (const rule of ["on-outage", "on-key", "on-finish"]) await mesh.succeed(`rules delete ${rule} --yes`);
    for (const name of ["internet", "remote", "running", "washer", "tally"])
      await mesh.succeed(`devices delete ${name} --yes`);
  });
}

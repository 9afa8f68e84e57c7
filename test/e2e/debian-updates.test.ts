// Features: upgrades, power
import { existsSync } from "node:fs";
import type { OperationView } from "@pi-controller/operations";
import type { DebianUpdateList } from "@pi-controller/upgrades/contract";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { succeeds } from "../support/machines/installed-peer.ts";
import type { Machine } from "../support/machines/machine.ts";
import { type MachineMesh, startMachineMesh } from "../support/machines/machine-mesh.ts";
import { HANGS_ONCE, stateOf, UpdateSources, withScript } from "../support/machines/update-sources.ts";
import { endOf } from "../support/operation-end.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

/** An operation includes up to two boots. */
const OPERATION_WITHIN_MS = 280_000;
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const bootId = (machine: Machine) => machine.run(["cat", "/proc/sys/kernel/random/boot_id"]);

describe.skipIf([capabilities.machines, capabilities.repositories].some(skipWithout))(
  "Debian's updates on two nodes",
  () => {
    let mesh: MachineMesh;
    let sources: UpdateSources;
    /** The user is connected to pi-a, so this one goes first. */
    let first: Machine;

    const list = async () => (await mesh.command<DebianUpdateList>("GET", "debian-updates")).items;
    const states = (name: string) => Promise.all(mesh.machines.map((machine) => stateOf(machine, name)));
    const start = (restart: boolean) =>
      mesh.command<OperationView>("POST", "debian-updates", { restart, password: mesh.access.password });

    beforeAll(async () => {
      mesh = await startMachineMesh(cleanup, ["pi-a", "pi-b"], { kubernetes: false });
      first = mesh.machine("pi-b");
      sources = await UpdateSources.start(cleanup, mesh.machines);
      await waitFor("both can be updated", async () =>
        (await list()).every(({ obstacle }) => obstacle === null),
      );
    });
    afterEach(() => sources.reset());

    it("are listed, installed through a power cut, and followed by a restart where one is needed", async () => {
      const onFirst = `[ "$(cat /etc/hostname)" = pi-b ] || exit 0; ${HANGS_ONCE}; touch /run/reboot-required`;
      await sources.install("library");
      sources.offer("library", "2", withScript("postinst", onFirst), "stable-security");
      sources.offer("pi-controller", "99");
      await sources.publish();
      const ownVersions = await states("pi-controller");
      expect(await mesh.pictl("updates", "debian", "check")).toMatch(/^pi-a +1 +1 .*\npi-b +1 +1 /m);
      expect(await mesh.pictl("updates", "debian", "get", "pi-b")).toMatch(/^library +1 +2 +yes/m);

      const ownBoot = await bootId(mesh.machine("pi-a"));
      const operation = await start(true);
      await waitFor("dpkg runs on pi-b", () => existsSync(first.path("/root/installing")));
      await first.pullPlug();
      expect(await stateOf(mesh.machine("pi-a"), "library")).toBe("installed 1");
      await first.powerOn();
      await succeeds(mesh.command, operation, OPERATION_WITHIN_MS);
      await first.waitUntilRunning();

      expect(await states("library")).toEqual(["installed 2", "installed 2"]);
      expect(await states("pi-controller")).toEqual(ownVersions);
      expect(existsSync(first.path("/run/reboot-required"))).toBe(false);
      expect(await bootId(mesh.machine("pi-a"))).toBe(ownBoot);
      await expect.poll(list).toMatchObject(mesh.machines.map(() => ({ pending: 0, restartReason: null })));
    });

    it("stop at a node whose install script fails, and say how to repair it", async () => {
      await sources.install("tool");
      sources.offer("tool", "2", withScript("postinst", "echo 'the database is missing' >&2; exit 1"));
      await sources.publish();
      await mesh.pictl("updates", "debian", "check");
      const { id } = await start(false);
      expect(
        await endOf(() => mesh.command<OperationView>("GET", `operations/${id}`), OPERATION_WITHIN_MS),
      ).toMatchObject({
        state: "failed",
        problem: {
          message: expect.stringMatching(/^pi-b: .*the database is missing/),
          advice: expect.stringMatching(/no rollback.*sudo dpkg --configure -a/),
        },
      });
      expect(await states("tool")).toEqual(["installed 1", "half-configured 2"]);
      await expect.poll(list).toMatchObject([{ pending: 1, problem: null }, { unfinished: 1 }]);
      expect(await mesh.pictl("status")).toMatch(/warning +Updates have failed on pi-b/);
    });
  },
);

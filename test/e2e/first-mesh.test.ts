// Features: jobs, upgrades, devices
// What every user does first, and what every user of the last release does next. Part of the CI gate.
import { readFileSync } from "node:fs";
import type { Device } from "@pi-controller/devices/contract";
import { hasJobEnded, type Job, type OutputPage } from "@pi-controller/jobs/contract";
import type { NodePage } from "@pi-controller/schema";
import type { UpgradeList } from "@pi-controller/upgrades";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { claimMesh, type MeshAccess } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { repositoryManifest } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { latestRelease } from "../compatibility/releases.ts";
import { askFrom } from "../support/from-host.ts";
import {
  approve,
  askOver,
  type Command,
  commandOver,
  install,
  PORT,
  shownCode,
  statusOf,
} from "../support/machines/installed-peer.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { type MachineMesh, startMachineMesh } from "../support/machines/machine-mesh.ts";
import { releasePackage } from "../support/machines/release-package.ts";
import { upgradeFirst } from "../support/machines/upgrade-command.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const NAMES = ["pi-a", "pi-b"];
const UPGRADED_WITHIN_MS = 600_000;
const { version } = repositoryManifest();

/** Runs a job on all nodes that prints the node's name. @returns the job, once it has ended */
async function greetFromAll(command: Command): Promise<Job> {
  const { id } = await command<Job>("POST", "jobs", {
    command: ["sh", "-c", 'echo "Hello from $(uname -n)"'],
    placement: { kind: "all" },
    startWithinMs: 120_000,
  });
  return waitFor("the job ends", async () => {
    const job = await command<Job>("GET", `jobs/${id}`);
    return hasJobEnded(job) && job;
  });
}

/** Expects the mesh to report one successful run of a job from `greetFromAll` on each node, with its output. */
async function expectGreetings(command: Command, { id }: Job): Promise<void> {
  const report = async () => {
    const { latestRuns, state } = await command<Job>("GET", `jobs/${id}`);
    const outputs: Record<string, string> = {};
    for (const run of latestRuns) {
      const { chunks } = await command<OutputPage>("GET", `jobs/${id}/runs/${run.id}/output`);
      outputs[run.nodeName] = chunks.map(({ base64 }) => Buffer.from(base64, "base64").toString()).join("");
    }
    return { state, outputs };
  };
  const outputs = Object.fromEntries(NAMES.map((name) => [name, `Hello from ${name}\n`]));
  // Not expect.poll, which cannot be used in a hook.
  const isReported = async () => {
    expect(await report()).toEqual({ state: "succeeded", outputs });
    return true;
  };
  await waitFor("the job's runs are reported", isReported, { everyMs: 500 });
}

describe.skipIf(skipWithout(capabilities.machines))("the package on fresh machines", () => {
  const cleanup = new Cleanup();
  let file: string;
  let one: Machine;
  let two: Machine;
  let laptop: Pick<Machine, "host">;
  let access: MeshAccess;

  beforeAll(async () => {
    [file = ""] = await makePackages([ownArchitecture()]);
    const lan = await MachineLan.start(cleanup);
    [one, two] = [await lan.boot("pi-a"), await lan.boot("pi-b")];
    laptop = { host: lan.addHost("laptop") };
  });
  afterAll(() => cleanup.run());

  it("installs with apt, without a network", async () => {
    one.host.cut();
    await install(one, file);
    one.host.plug();
    expect(await one.run(["systemctl", "is-enabled", "pi-controller"])).toBe("enabled");
    expect(await one.run(["pictl", "--version"])).toBe(`pictl ${version}`);
  });

  it("serves its page to other machines, by address and by name", async () => {
    const byAddress = async () => (await askFrom(laptop.host, `https://${one.host.address}:${PORT}/`)).text;
    await expect.poll(byAddress).toContain("<title>");
    expect(await two.run(["curl", "--silent", "--insecure", `https://pi-a:${PORT}/`])).toContain("<title>");
  });

  it("is set up over HTTPS with the set-up code that the machine shows", async () => {
    access = await claimMesh(askOver(laptop, one), { code: await shownCode(one), meshName: "garden" });
    await expect
      .poll(() => statusOf(one), { interval: 1_000 })
      .toContain("pi-a is a node of the mesh garden");
  });

  it("finds a second machine, and admits it with its set-up code", async () => {
    await install(two, file);
    await approve(askOver(laptop, one), access, two, laptop);
    await expect
      .poll(() => statusOf(two), { interval: 1_000 })
      .toContain("pi-b is a node of the mesh garden");
  });

  it("runs a job on all nodes", async () => {
    const command = commandOver(askOver(laptop, one), access);
    await expectGreetings(command, await greetFromAll(command));
  });
});

describe.skipIf([capabilities.machines, capabilities.history].some(skipWithout))(
  "a mesh of the last release",
  () => {
    const cleanup = new Cleanup();
    const bob = { userName: "bob", password: "staple-staple-staple" };
    const pump = { name: "pump", kind: "switch", gpio: 20, room: "Garden" };
    let mesh: MachineMesh;
    let laptop: Pick<Machine, "host">;
    let command: Command;
    let earlierJob: Job;

    beforeAll(async () => {
      const packageFile = await releasePackage(latestRelease);
      mesh = await startMachineMesh(cleanup, NAMES, { packageFile, kubernetes: false });
      laptop = { host: mesh.lan.addHost("laptop") };
      command = commandOver(askOver(laptop, mesh.machine("pi-a")), mesh.access);

      const user = { name: bob.userName, roles: ["monitor"], newPassword: bob.password };
      await command("POST", "users", { ...user, password: mesh.access.password });
      const { items } = await command<NodePage>("GET", "nodes?name=pi-b");
      // The nodes may still be connecting.
      const key = { "idempotency-key": "first-mesh-pump" };
      await waitFor("the device is created", () =>
        command("POST", "devices", { ...pump, node: items[0]?.id }, key),
      );
      earlierJob = await greetFromAll(command);
      await expectGreetings(command, earlierJob);
    });
    afterAll(() => cleanup.run());

    it("is upgraded with the command that the first machine prints", {
      timeout: UPGRADED_WITHIN_MS,
    }, async () => {
      const [file = ""] = await makePackages([ownArchitecture()]);
      const printed = await upgradeFirst(mesh.machine("pi-a"), file);
      expect(printed.output).toContain("upgraded too: pi-b.");
      await mesh.machine("pi-b").run(["sh", "-c", printed.command]);
      await expect
        .poll(async () => (await command<UpgradeList>("GET", "upgrades")).items)
        .toMatchObject(NAMES.map(() => ({ isAlive: true, version })));
    });

    it("keeps each machine's settings", () => {
      for (const machine of mesh.machines) {
        expect(readFileSync(machine.path("/etc/pi-controller/config.yaml"), "utf8")).toBe(
          "gpio-driver: simulated\n",
        );
      }
    });

    it("lets a user from before the upgrade log in", async () => {
      const { status } = await askOver(laptop, mesh.machine("pi-b"))("/api/v2/session", {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify(bob),
      });
      expect(status).toBe(200);
    });

    it("switches a device from before the upgrade", async () => {
      await waitFor("the pump is switched on", () => command("POST", "devices/pump/state", { value: "on" }));
      await expect
        .poll(() => command<Device>("GET", "devices/pump"))
        .toMatchObject({
          nodeName: "pi-b",
          room: "Garden",
          settings: { gpio: 20 },
          state: { values: { on: 1 } },
        });
    });

    it("keeps the runs and the output of a job from before the upgrade", async () => {
      await expectGreetings(command, earlierJob);
    });

    it("runs new jobs from a pictl that logged in before the upgrade", async () => {
      const output = await mesh.pictl("run", "--all", "--start-within", "2m", "--", "uname", "-n");
      expect(output).toContain("pi-a | pi-a");
      expect(output).toContain("pi-b | pi-b");
    });
  },
);

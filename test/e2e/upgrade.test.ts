import { copyFileSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { OperationView } from "@pi-controller/operations";
import type { GpioView } from "@pi-controller/pins/contract";
import type { NodePage } from "@pi-controller/schema";
import type { UpgradeList } from "@pi-controller/upgrades";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  bearer,
  becomesMember,
  claimMesh,
  createJoinToken,
  type MeshAccess,
} from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { repositoryManifest } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { askItself, type Command, commandOver, PORT, shownCode } from "../support/machines/installed-peer.ts";
import { installedSystem } from "../support/machines/installed-system.ts";
import { packLater } from "../support/machines/later-package.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { MeshWatch } from "../support/machines/mesh-watch.ts";
import { endOf } from "../support/operation-end.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const PREPARED_WITHIN_MS = 900_000;
const UPGRADED_WITHIN_MS = 300_000;
/** A peer that restarts is not there; the others are, however busy this computer is. */
const LONGEST_SILENCE_MS = 5_000;
const FIRST = repositoryManifest().version;
const NODE = "/opt/node";
const SETTINGS = { "etc/pi-controller/config.yaml": "gpio-driver: simulated\n" };
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** Most of a package is Node, which is the same in all of these: five machines on one computer have it already. */
function takeOutNode(directory: string, to: string): void {
  const program = join(directory, "usr/lib/pi-controller/node");
  copyFileSync(program, to);
  rmSync(program);
  symlinkSync(NODE, program);
}

/** Has the peer not start on one machine. */
function breakOn(hostName: string, directory: string): void {
  const launcher = join(directory, "usr/lib/pi-controller/pi-controller");
  const text = readFileSync(launcher, "utf8");
  writeFileSync(launcher, text.replace("\n", `\n[ "$(uname -n)" = ${hostName} ] && exit 1\n`));
}

describe.skipIf(skipWithout(capabilities.machines))("an upgrade of five machines from a node's page", () => {
  let machines: readonly Machine[];
  let first: Machine;
  let access: MeshAccess;
  let command: Command;
  let held: readonly GpioView[];
  let watch: MeshWatch;
  const packages = { broken: "", good: "" };

  beforeAll(async () => {
    const [file = ""] = await makePackages([ownArchitecture()]);
    const directory = cleanup.temporaryDirectory();
    packages.broken = join(directory, "broken.deb");
    const [small, node] = [join(directory, "small.deb"), join(directory, "node")];
    packLater(file, small, { suffix: "", isPacked: true, change: (unpacked) => takeOutNode(unpacked, node) });
    const change = (unpacked: string) => breakOn("pi-d", unpacked);
    packLater(small, packages.broken, { suffix: "+2", isPacked: true, change });
    packages.good = join(directory, "good.deb");
    packLater(small, packages.good, { suffix: "+3", isPacked: true });
    const system = await installedSystem(cleanup, small, { [NODE]: node });
    const lan = await MachineLan.start(cleanup, { system });
    first = await lan.boot("pi-a", SETTINGS);
    const ask = askItself(first);
    const code = await waitFor("a set-up code", () => shownCode(first), { withinMs: 60_000 });
    access = await claimMesh(ask, { code, meshName: "garden" });
    command = commandOver(ask, access);
    const token = await createJoinToken(ask, access);
    const card = { ...SETTINGS, "boot/firmware/pi-controller.yaml": `join-token: ${token}\n` };
    const others: Machine[] = [];
    // As many at a time as there are processors in CI: each has to be up within a minute.
    for (const pair of [
      ["pi-b", "pi-c"],
      ["pi-d", "pi-e"],
    ]) {
      others.push(...(await lan.bootAll(pair, card)));
      await Promise.all(others.slice(-2).map((other) => becomesMember(askItself(other))));
    }
    machines = [first, ...others];
    await haveVersion(FIRST);
    const { items } = await command<NodePage>("GET", "nodes");
    held = await Promise.all(items.map(({ id }) => hold(id)));
    watch = new MeshWatch(machines, access);
  }, PREPARED_WITHIN_MS);

  /** Somebody's output, which is high until they say otherwise. */
  const hold = async (node: string) => {
    const request = { node, resource: "GPIO17", mode: { kind: "output" }, ttlMs: null };
    const granted = await command<GpioView>("POST", "gpio", request);
    await command("PUT", `gpio/${granted.id}`, { token: granted.token, value: { level: "high" } });
    return granted;
  };
  /** Uploads a package as a person does who has a terminal. */
  const upload = async (file: string) => {
    await first.copy(file, "/root/new.deb");
    const url = `https://${first.host.address}:${PORT}/api/v1/upgrades/packages/`;
    const authorization = `Authorization: ${bearer(access).authorization}`;
    const sent = await first.run(["curl", "-ks", "--header", authorization, "-T", "/root/new.deb", url]);
    expect(JSON.parse(sent)).toMatchObject({ architecture: ownArchitecture() });
  };
  const haveVersion = (version: string) =>
    waitFor(
      `all tell that they have ${version}`,
      async () => {
        const { items } = await command<UpgradeList>("GET", "upgrades");
        return items.length === 5 && items.every((item) => item.version === version);
      },
      { withinMs: 30_000 },
    );
  /** As whichever node answers shows it: the one that was asked first is away for a moment, too. */
  const view = async (id: string) => {
    for (const machine of machines) {
      const ask = commandOver(askItself(machine), access);
      const found = await ask<OperationView>("GET", `operations/${id}`).catch(() => undefined);
      if (found !== undefined) return found;
    }
    throw new Error("No node answers");
  };
  const start = async () => {
    const wanted = { password: access.password, healthyWithinMs: 60_000 };
    return command<OperationView>("POST", "upgrades", wanted);
  };

  it(
    "goes back everywhere when it does not work on one, though another one loses its power",
    async () => {
      await upload(packages.broken);
      const { id } = await start();
      const [, , third] = machines;
      if (third === undefined) throw new Error("There are five");
      await waitFor(
        "it is installed on the second in line",
        // Not before it is begun: a test's machine loses its power one program after the other.
        async () =>
          (await third.attempt(["systemctl", "is-active", "pi-controller-upgrade.service"])).code === 0,
        { withinMs: 180_000, everyMs: 50 },
      );
      await third.pullPlug();
      await third.powerOn();
      const ended = await endOf(() => view(id), UPGRADED_WITHIN_MS);
      expect(ended).toMatchObject({
        state: "failed",
        problem: { message: expect.stringContaining("It does not start") },
      });
      const stages = ended.steps
        .filter(({ id: step }) => step.startsWith("install"))
        .map(({ state }) => state);
      expect(stages).toEqual(["undone", "undone", "undone", "waiting", "waiting"]);
      await haveVersion(FIRST);
    },
    UPGRADED_WITHIN_MS,
  );

  it(
    "brings all to the new version",
    async () => {
      await upload(packages.good);
      const { id } = await start();
      expect(await endOf(() => view(id), UPGRADED_WITHIN_MS)).toMatchObject({ state: "done", problem: null });
      await haveVersion(`${FIRST}+3`);
    },
    UPGRADED_WITHIN_MS,
  );

  it("has some node answer all the time, and leaves every pin to its holder, with its level", async () => {
    await watch.end();
    expect(watch.answers).toBeGreaterThan(100);
    expect(watch.longestSilenceMs).toBeLessThan(LONGEST_SILENCE_MS);
    expect([...watch.levels]).toEqual(["high"]);
    for (const { id, token } of held) {
      const observed = await command<GpioView>("GET", `gpio/${id}`);
      expect(observed).toMatchObject({ token, observed: { value: { level: "high" } } });
      await command("PUT", `gpio/${id}`, { token, value: { level: "low" } });
    }
  });
});

import { realpathSync } from "node:fs";
import { join } from "node:path";
import type { DataBackups, DeploymentView } from "@pi-controller/deployments/contract";
import type { OperationView } from "@pi-controller/operations";
import type { NodePage } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { findProgram } from "../support/find-program.ts";
import { succeeds } from "../support/machines/installed-peer.ts";
import type { TwoClusters } from "../support/machines/two-clusters.ts";
import { Cleanup } from "../support/peer-process.ts";
import { writeProgramImage } from "../support/program-images.ts";
import { waitFor } from "../support/wait.ts";

const NAME = "ledger";
const PATIENTLY = { withinMs: 240_000, everyMs: 1_000 };
/** Appends a letter to a file at each start, and serves that file. */
const SERVE = ["sh", "-c", "trap exit TERM; echo -n x >> /data/index.html; httpd -f -p 8080 -h /data & wait"];

/** Backups with real pods and restic. It needs Valkey's image, and leaves an agent of `home` without power, so it comes last. */
export function describeDataBackups(clusters: () => Omit<TwoClusters, "edge">): void {
  const cleanup = new Cleanup();
  const path = `deployments/${NAME}`;
  const unit = async () => (await clusters().command<DeploymentView>("GET", path)).status.units[0];
  const volumeNode = async () => (await unit())?.functions[0]?.volumeNode ?? "";
  const serves = (page: string) =>
    waitFor(
      `${NAME} serves "${page}"`,
      async () => (await clusters().pictl("apps", "call", NAME, "web", "/")) === page,
      PATIENTLY,
    );
  const run = async (route: string, body: object) =>
    succeeds(
      clusters().command,
      await clusters().command<OperationView>("POST", `${path}/${route}`, body),
      PATIENTLY.withinMs,
    );
  let first = "";

  describe.skipIf(skipWithout(capabilities.restic))("the backups of an app with a volume and objects", () => {
    beforeAll(async () => {
      const { command, home, machines, pictl } = clusters();
      // The machines reach no package mirror.
      const restic = realpathSync(findProgram("restic") ?? "");
      await Promise.all(machines.map((machine) => machine.copy(restic, "/usr/bin/restic")));
      const archive = join(cleanup.temporaryDirectory(), `${NAME}.tar`);
      await writeProgramImage(archive, {
        reference: `${NAME}:1`,
        files: { "data/.keep": "" },
        command: SERVE,
      });
      await machines[0].copy(archive, `/root/${NAME}.tar`);
      await pictl("apps", "images", "upload", `/root/${NAME}.tar`);
      const app = { name: NAME, image: `${NAME}:1`, port: 8080, clusters: ["home"] };
      const apply = (fields: object) =>
        command("POST", "deployments", { source: JSON.stringify({ ...app, ...fields }) });
      // The volume must be on an agent.
      await home.kubectl("cordon", "pi-a");
      await apply({ volumes: ["data:/data"], state: true });
      await serves("x");
      await home.kubectl("uncordon", "pi-a");
      await waitFor(`${NAME} is available`, async () => (await unit())?.state === "Available", PATIENTLY);
      // kube-proxy may route to a new Service only some time after its pod is ready.
      const listObjects = () => pictl("apps", "objects", "list", NAME).then(() => true);
      await waitFor("its store responds", listObjects, PATIENTLY);
      await pictl("apps", "objects", "set", NAME, "order", "item=tea");
      first = await volumeNode();
    });
    afterAll(() => cleanup.run());

    it("go to other nodes and pass a trial restore, without a restart of the app", async () => {
      await run("backups", {});
      const list = () => clusters().command<DataBackups>("GET", `${path}/backups`);
      const tested = { testedAt: expect.any(String) };
      await expect.poll(list, { timeout: 30_000 }).toMatchObject({ items: [tested, tested] });
      expect(await clusters().pictl("apps", "backups", NAME)).toContain("volumes of web");
      expect(await clusters().pictl("apps", "call", NAME, "web", "/")).toBe("x");
    });

    it("bring back files and objects, and keep the current files", async () => {
      const { machine, pictl } = clusters();
      const inVolumes = (script: string) =>
        machine(first).run(["sh", "-c", `cd /var/lib/rancher/k3s/storage; ${script}`]);
      await inVolumes("echo -n later >> $(grep --files-with-matches --line-regexp x */index.html)");
      await pictl("apps", "objects", "delete", NAME, "order");
      await run("restore", {});
      await serves("xx");
      expect(await pictl("apps", "objects", "get", NAME, "order", "item")).toBe("tea");
      expect(await inVolumes("cat */index.html")).toContain("xlater");
    });

    it("appear in the list of apps", async () => {
      const { items } = await clusters().command<{ items: object[] }>("GET", "apps");
      expect(items).toContainEqual(expect.objectContaining({ name: NAME, backedUpAt: expect.any(String) }));
    });

    it("keep their other settings when one is changed", async () => {
      const { command, pictl } = clusters();
      await pictl("apps", "set-backups", NAME, "--keeper", "pi-a");
      await pictl("apps", "set-backups", NAME, "--keep", "3");
      const { policy } = await command<DataBackups>("GET", `${path}/backups`);
      expect(policy).toMatchObject({ keeper: expect.stringMatching(/^12D3/), keep: 3, everyHours: 24 });
    });

    it("restore a volume on another node when its own is down", async () => {
      const { command, machine } = clusters();
      await machine(first).pullPlug();
      const isDown = async () =>
        (await command<NodePage>("GET", "nodes")).items.some(
          ({ membership, name }) => name === first && membership.state === "dead",
        );
      await waitFor(`${first} is down`, isDown, PATIENTLY);
      const { items } = await command<DataBackups>("GET", `${path}/backups`);
      await run("restore", { backup: items.find(({ data }) => data.startsWith("volumes"))?.id });
      await serves("xx");
      expect(await volumeNode()).not.toBe(first);
    });
  });
}

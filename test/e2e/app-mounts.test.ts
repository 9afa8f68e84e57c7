// Features: apps
// One app with every kind of mount, on real Docker. test/integration/app-mounts.test.ts tries each kind by itself.
import type { AppMount, AppView } from "@pi-controller/apps/contract";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { expectFits, launchBrowser, openLoggedIn } from "../support/browser.ts";
import { importBusybox } from "../support/machines/docker.ts";
import { startDockerMesh } from "../support/machines/docker-mesh.ts";
import { PORT } from "../support/machines/installed-peer.ts";
import type { MachineMesh } from "../support/machines/machine-mesh.ts";
import { Cleanup } from "../support/peer-process.ts";

const PROJECT = "/var/lib/pi-controller-apps/photos/project";
const SLOWLY = { interval: 1_000 };
/** The mounts that are rolled back by default, by their folders in the container. */
const OWN = ["absolute", "disk", "folder", "link", "volume"];

const composeFile = (command: string): string => `services:
  web:
    image: box:1
    command: sh -c '${command}'
    stop_signal: SIGKILL
    volumes:
      - volume:/m/volume
      - ./folder:/m/folder
      - ./link:/m/link
      - ./disk:/m/disk
      - /mnt/usb/absolute:/m/absolute
      - /srv/shared:/m/shared
      - /mnt/usb/films:/films:ro
volumes: { volume: {} }
`;
const writeAll = (text: string): string =>
  `echo ${text} | tee ${[...OWN, "shared"].map((name) => `/m/${name}/file`).join(" ")}`;
const contents = (own: string, shared = own): Record<string, string> => ({
  ...Object.fromEntries(OWN.map((name) => [name, own])),
  shared,
});

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let mesh: MachineMesh;
let page: Page;

const shell = (script: string): Promise<string> => mesh.machines[0].run(["sh", "-ec", script]);
const inside = (script: string): Promise<string> => shell(`docker exec photos-web-1 sh -c '${script}'`);
const running = (): Promise<string> => shell("docker ps --quiet --filter name=photos");
const problem = async (): Promise<string | null> =>
  (await mesh.command<AppView>("GET", "apps/photos")).problem;
const press = (name: string): Promise<void> => page.getByRole("button", { name, exact: true }).click();

async function up(command: string): Promise<string> {
  await mesh.machines[0].run(["tee", "/srv/photos/compose.yaml"], composeFile(command));
  return mesh.pictl("apps", "up", "/srv/photos", "--yes");
}

async function readAll(): Promise<Record<string, string>> {
  const lines = (await inside("cd /m; grep . */file")).trim().split("\n");
  return Object.fromEntries(lines.map((line) => line.split("/file:") as [string, string]));
}

// The tests build on each other.
describe.skipIf([capabilities.machines, capabilities.browser].some(skipWithout))(
  "an app on a Pi with a USB disk",
  () => {
    beforeAll(async () => {
      mesh = await startDockerMesh(cleanup, ["pi-a"]);
      await importBusybox(mesh.machines[0], "box:1");
      // The second mount keeps the disk's files while it is unplugged.
      await shell(`mkdir -p /srv/photos /srv/shared /srv/drive /mnt/usb ${PROJECT}/disk
      mount -t tmpfs -o size=50m usb /srv/drive; mount --bind /srv/drive /mnt/usb
      mount -t tmpfs -o size=50m disk ${PROJECT}/disk
      mkdir /mnt/usb/linked /mnt/usb/films; echo film > /mnt/usb/films/file; ln -s /mnt/usb/linked ${PROJECT}/link
      ln -s shared /srv/alias; docker run --detach --name samba --volume /srv/alias:/share box:1 sleep 1d`);
      await up("sleep 1d");
      await inside(`${writeAll("one")}; truncate -s 80M /m/link/sparse`);
    });

    it("lists each mount with its disk and its other users", async () => {
      const { items } = await mesh.command<{ items: AppMount[] }>("GET", "apps/photos/mounts");
      expect(Object.fromEntries(items.map((mount) => [mount.source, mount]))).toMatchObject({
        "./link": { path: "/mnt/usb/linked", disk: { mountPoint: "/mnt/usb" } },
        "./disk": { disk: { mountPoint: `${PROJECT}/disk` } },
        "/srv/shared": { users: [{ name: "samba" }], uses: ["backup"] },
        "/mnt/usb/films": { uses: [] },
      });
      expect(await mesh.pictl("apps", "mounts", "photos")).toMatch(/shared .* samba/);
    });

    it("rolls back all but the shared folder after a failed update", async () => {
      await expect(up(`find /m/disk -type f -delete; ${writeAll("broken")}; false`)).rejects.toThrow(
        "/srv/shared is not rolled back",
      );
      await expect.poll(readAll, SLOWLY).toEqual(contents("one", "broken"));
    });

    it("undoes a change", async () => {
      await up(`${writeAll("two")}; sleep 2d`);
      await mesh.pictl("apps", "undo", "photos", "--yes");
      expect(await readAll()).toEqual(contents("one", "two"));
    });

    it("refuses to restore a folder that another container writes to", async () => {
      await mesh.pictl("apps", "backup", "photos");
      await inside(writeAll("three"));
      await expect(mesh.pictl("apps", "restore", "photos", "pi-a", "--yes")).rejects.toThrow("samba");
      expect(await readAll()).toEqual(contents("three"));
    });

    it("holds the app after its volume was removed", async () => {
      await shell("docker rm --force samba; cd /srv/photos; docker compose down --volumes");
      await expect.poll(problem, SLOWLY).toContain("The data in volume is missing");
      await expect(mesh.pictl("apps", "backup", "photos")).rejects.toThrow("data was missing");
      expect(await running()).toBe("");
    });

    it("restores every mount from the backup", async () => {
      await mesh.pictl("apps", "restore", "photos", "pi-a", "--yes");
      expect(await readAll()).toEqual(contents("one", "two"));
      expect(await shell("cat /mnt/usb/linked/file")).toContain("one");
    });

    it("stops the app when its disk goes", async () => {
      await shell("umount /mnt/usb");
      await expect.poll(problem, SLOWLY).toContain("is missing from /mnt/usb");
      await expect.poll(running, SLOWLY).toBe("");
    });

    it("keeps the boot unit from starting the app without its disk", async () => {
      const boot = shell("/usr/lib/pi-controller/node /usr/lib/pi-controller/apps.mjs boot");
      await expect(boot).rejects.toThrow("is missing from /mnt/usb");
      expect([await running(), await shell("ls -A /mnt/usb")]).toEqual(["", ""]);
    });

    it("starts the app when its disk is back", async () => {
      await shell("mount --bind /srv/drive /mnt/usb");
      await expect.poll(readAll, SLOWLY).toEqual(contents("one", "two"));
      // The refused backup stays on show until the next one. The backups of a lone node always have risks.
      await mesh.pictl("apps", "backup", "photos");
      await expect
        .poll(() => mesh.command<AppView>("GET", "apps/photos"), SLOWLY)
        .toMatchObject({ state: "running", instances: [{ problem: null }] });
    });

    it("lets the owner choose for a mount in the page", async () => {
      const browser = await launchBrowser(cleanup, mesh.lan.addHost("laptop"));
      ({ page } = await openLoggedIn(
        cleanup,
        browser,
        `https://${mesh.machines[0].host.address}:${PORT}/apps`,
        mesh.access,
      ));
      await page.getByRole("link", { name: "photos", exact: true }).click();
      await page.getByRole("button", { name: /^Choose.* \.\/link/ }).click();
      await page.getByRole("checkbox", { name: /^Copy it before/ }).uncheck();
      await expectFits(page, "app-mount-choice");
      await press("Save");
      await page.getByRole("row", { name: /backed up, moved.*Your choice/ }).waitFor();
      await expectFits(page, "app-mounts");
      await expectAccessible(page, "app-mounts");
    });

    it("lets the owner accept a loss in the page", async () => {
      await shell(`rm -r ${PROJECT}/folder`);
      await expect.poll(running, SLOWLY).toBe("");
      await press("Accept the loss");
      await press("Run without it");
      await expect.poll(running, SLOWLY).not.toBe("");
    });

    it("deletes the app and its copies, but not the files on the owner's disks", async () => {
      await mesh.pictl("apps", "delete", "photos", "--delete-data", "--yes");
      const left = await shell(`find /mnt/usb ${PROJECT} -name file -o -name .pi-controller | sort`);
      expect(left.trim().split("\n")).toEqual([
        ...["absolute", "films", "linked"].map((name) => `/mnt/usb/${name}/file`),
        `${PROJECT}/disk/file`,
      ]);
    });
  },
);

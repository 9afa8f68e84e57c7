// Features: apps
// An owner who also uses Docker directly, fills the disk, and then upgrades Compose, Caddy and restic.
import { join } from "node:path";
import type { AppView } from "@pi-controller/apps/contract";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { CONTAINER_IMAGE, containerImage } from "../support/container-image.ts";
import { importBusybox, installNewestPrograms } from "../support/machines/docker.ts";
import { startDockerMesh } from "../support/machines/docker-mesh.ts";
import { PORT } from "../support/machines/installed-peer.ts";
import type { MachineMesh } from "../support/machines/machine-mesh.ts";
import { Cleanup } from "../support/peer-process.ts";

const FOLDER = "/var/lib/pi-controller-apps/shop";
const PEER_DATA = "/var/lib/pi-controller";
const SLOWLY = { interval: 1_000 };
const COMMON = 'image: "local/box:1", stop_signal: SIGKILL, volumes: ["data:/data"]';
const LASTING = `${COMMON}, restart: unless-stopped, command: sleep 1d`;
const SHOP = `name: shop
services:
  seed: { ${COMMON}, command: "sh -c 'echo seed >> /data/log'" }
  db: { ${LASTING} }
  web: { ${LASTING}, depends_on: [db] }
volumes: { data: {} }`;

const withHooks = (migration: string): string => `services:
  db: { ${LASTING},
    pre_start: [{ image: "tools:1", command: [sh, -c, "echo $$VERSION >> /data/log; ${migration}"] }],
    post_start: [{ command: "sh -c 'echo started >> log'", working_dir: /data }],
    pre_stop: [{ command: "sh -c 'echo $$WORD >> /data/log'", environment: { WORD: flushed } }] }
volumes: { data: {} }`;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let mesh: MachineMesh;

const shell = (script: string): Promise<string> => mesh.machines[0].run(["sh", "-ec", script]);
const apps = (verb: string, ...flags: string[]): Promise<string> =>
  mesh.pictl("apps", verb, "shop", ...flags);
const running = (): Promise<string> => shell("docker ps --format '{{.Names}}' | sort | xargs");
/** Returns what services and hooks have logged since the last call. */
const takeLog = (): Promise<string> =>
  shell("cd /var/lib/docker/volumes/shop_data/_data; xargs < log; : > log");

async function up(file: string): Promise<string> {
  await mesh.machines[0].run(["tee", "/srv/shop/compose.yaml"], file);
  return mesh.pictl("apps", "up", "/srv/shop", "--yes");
}

async function whileFull(folder: string, work: () => Promise<void>): Promise<void> {
  await shell(`! cat /dev/zero > ${folder}/filler`);
  try {
    await work();
  } finally {
    await shell(`rm ${folder}/filler`);
  }
}

/** Runs a shell command while a backup has stopped the app. */
async function backUpWith(command: string): Promise<void> {
  await shell(`printf '#!/bin/sh\\ncase "$*" in *--parent*) ${command};; esac; exec /usr/bin/restic.real "$@"' > /srv/restic
      mv /usr/bin/restic /usr/bin/restic.real; install /srv/restic /usr/bin/restic`);
  try {
    await apps("backup");
  } finally {
    await shell("mv /usr/bin/restic.real /usr/bin/restic");
  }
}

// The tests build on each other.
describe.skipIf([capabilities.machines, capabilities.newestPrograms].some(skipWithout))(
  "an app on real Docker",
  () => {
    beforeAll(async () => {
      mesh = await startDockerMesh(cleanup, ["pi-a"]);
      await importBusybox(mesh.machines[0], "local/box:1");
      await shell(`mkdir -p /srv/shop ${FOLDER}; mount -t tmpfs -o size=30m,mode=700 card ${FOLDER}
      docker save --output /srv/box.tar local/box:1; docker image rm local/box:1
      echo '{ "log-driver": "local" }' > /etc/docker/daemon.json; systemctl restart docker`);
      await mesh.pictl("apps", "images", "upload", "/srv/box.tar");
      await up(SHOP);
    });

    beforeEach(({ onTestFailed }) => {
      onTestFailed(async () =>
        console.log(
          await shell("docker ps --all; journalctl --lines 25 --output cat --unit 'pi-controller*'"),
        ),
      );
    });

    it("keeps the daemon's log driver", async () => {
      expect(await shell("docker inspect --format '{{.HostConfig.LogConfig.Type}}' shop-db-1")).toBe("local");
    });

    it("is backed up on a full disk, without repeating its one-off service", () =>
      whileFull(FOLDER, async () => {
        await apps("backup");
        expect([await running(), await takeLog()]).toEqual(["shop-db-1 shop-web-1", "seed"]);
      }));

    it("keeps the container of a service that is restarted alone", async () => {
      await shell("docker exec shop-web-1 touch /mark");
      await apps("restart", "web");
      expect(await shell("docker exec shop-web-1 ls /")).toContain("mark");
    });

    it("gets back a removed container, without repeating its one-off service", async () => {
      await shell("docker rm --force shop-web-1");
      await mesh.command<AppView>("GET", "apps/shop");
      await expect.poll(running, SLOWLY).toBe("shop-db-1 shop-web-1");
      expect(await takeLog()).toBe("");
    });

    it("runs again after a killed backup, without repeating its one-off service", async () => {
      await expect(backUpWith('systemctl kill --signal=KILL "$(systemctl whoami)"')).rejects.toThrow(
        "killed",
      );
      await expect.poll(running, SLOWLY).toBe("shop-db-1 shop-web-1");
      expect(await takeLog()).toBe("");
    });

    it("survives a prune while a backup has stopped it", async () => {
      await backUpWith("docker system prune --force > /srv/pruned");
      expect(await shell("cat /srv/pruned")).toContain("shop_default");
      expect([await running(), await takeLog()]).toEqual(["shop-db-1 shop-web-1", ""]);
    });

    it("stops on a full disk, with the containers that compose run has created", async () => {
      await shell(`docker load --input /srv/box.tar; cd ${FOLDER}/project; docker compose run --detach web`);
      await whileFull(FOLDER, async () => {
        await apps("stop");
        expect(await running()).toBe("");
      });
    });

    it("starts after a prune has removed its image", async () => {
      await shell("docker system prune --all --force");
      await apps("start");
      expect(await running()).toBe("shop-db-1 shop-web-1");
    });

    it("gets back a container that compose run has replaced", async () => {
      await shell(
        `docker load --input /srv/box.tar; cd ${FOLDER}/project; docker compose run --rm -T web true`,
      );
      await mesh.command<AppView>("GET", "apps/shop");
      await expect
        .poll(() => shell("docker exec shop-db-1 ls -a /"), SLOWLY)
        .toContain(".pi-controller-gate");
    });

    it("runs only its stop and start hooks for a backup, with the newest programs", async () => {
      await installNewestPrograms(mesh.machines[0]);
      await importBusybox(mesh.machines[0], "tools:1", ["ENV VERSION=first"]);
      await up(withHooks("true"));
      expect(await takeLog()).toMatch(/first started$/);
      await apps("backup");
      expect(await takeLog()).toBe("flushed started");
    });

    it("is rolled back after a failed pre_start hook, with that hook's pinned image", async () => {
      await importBusybox(mesh.machines[0], "tools:1", ["ENV VERSION=second"]);
      await expect(up(withHooks("false"))).rejects.toThrow("Revision 2 is back on pi-a, and is healthy");
      expect(await takeLog()).toBe("flushed first started");
      expect(await shell("docker ps --all --format '{{.Names}}'")).toBe("shop-db-1");
    });

    it("stops while the peer itself can store nothing", async () => {
      await shell(`systemctl stop pi-controller; cp -a ${PEER_DATA}/. /srv/peer
      mount -t tmpfs -o size=60m card ${PEER_DATA}; cp -a /srv/peer/. ${PEER_DATA}/; systemctl start pi-controller`);
      await expect
        .poll(() => mesh.command<AppView>("GET", "apps/shop"), SLOWLY)
        .toMatchObject({ state: "running" });
      await whileFull(PEER_DATA, async () => {
        await expect(apps("stop")).rejects.toThrow("The app has stopped, but that was not saved");
        expect(await running()).toBe("");
      });
    });

    it("starts after its network was pruned", async () => {
      await shell("docker network prune --force");
      await apps("start");
      expect(await running()).toBe("shop-db-1");
    });

    it("names the other users of its network when it is deleted", async () => {
      await shell("docker create --name sensor --network shop_default tools:1 true");
      await expect.poll(() => mesh.command("GET", "session"), SLOWLY).toMatchObject({ storage: null });
      expect(await shell("pictl apps delete shop --yes 2>&1")).toContain(
        "The container sensor will no longer reach shop",
      );
    });

    it("can be Pi-Controller itself, from our own Compose file", async () => {
      const [machine] = mesh.machines;
      await machine.copy(await containerImage(cleanup, ownArchitecture()), "/srv/image.tar");
      await machine.copy(join(repositoryRoot, "packaging/container/compose.yaml"), "/srv/compose.yaml");
      // The file says to remove the devices on a machine that is not a Pi, and the limits where Docker cannot grant them.
      await shell(`systemctl stop pi-controller; cd /srv; docker load --input image.tar; docker tag ${CONTAINER_IMAGE} pi-controller
      prlimit --rtprio=2 --memlock=16777216 true || limits=', ulimits: !reset {}'
      echo "services: { pi-controller: { devices: !reset []$limits } }" > compose.override.yaml; docker compose up --detach`);
      await expect
        .poll(() => shell(`curl --silent --fail http://127.0.0.1:${PORT}/api/v2/session`), SLOWLY)
        .toContain("state");
      expect(await shell("cd /srv; docker compose exec -T pi-controller pi-controller status")).toContain(
        "Set-up code",
      );
    });
  },
);

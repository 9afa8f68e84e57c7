// Features: apps
// Moves an app off a card that it has filled, on real Docker.
import type { AppNode } from "@pi-controller/apps/contract";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { importBusybox } from "../support/machines/docker.ts";
import { startDockerMesh } from "../support/machines/docker-mesh.ts";
import type { MachineMesh } from "../support/machines/machine-mesh.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const SLOWLY = { everyMs: 1_000 };
const SERVICES = "pi-controller docker.socket docker containerd";
const ON_CARD = "/var/lib/pi-controller /var/lib/pi-controller-apps /var/lib/docker /var/lib/containerd /tmp";
const DATA = "/var/lib/pi-controller-apps/camera/project/data";
/** It takes every block that becomes free, but only on the old Pi. */
const COMPOSE_FILE = `services:
  recorder:
    image: box:1
    restart: always
    stop_signal: SIGKILL
    command: sh -c 'while sleep 0.2; do if df /data | grep -q ^card && [ -e /data/go ]; then cat /dev/urandom >> /data/video; fi; done'
    volumes: [./data:/data]
`;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let mesh: MachineMesh;

const shell = (node: string, script: string): Promise<string> =>
  mesh.machine(node).run(["sh", "-ec", script]);
const freeOnCard = async (): Promise<number> => Number(await shell("pi-b", "stat -f -c %a /card"));
const running = (node: string): Promise<string> => shell(node, "docker ps --format '{{.Names}}'");

async function keptOnOldPi(): Promise<AppNode["keptData"]> {
  return (JSON.parse(await mesh.pictl("apps", "node", "pi-b", "--output", "json")) as AppNode).keptData;
}

// The tests build on each other.
describe.skipIf(skipWithout(capabilities.machines))("an app that has filled its Pi's card", () => {
  beforeAll(async () => {
    mesh = await startDockerMesh(cleanup, ["pi-a", "pi-b"]);
    await shell(
      "pi-b",
      `systemctl stop ${SERVICES}; mkdir /card; mount -t tmpfs -o size=400m card /card
      for each in ${ON_CARD}; do mkdir -p $each; cp -a --parents $each /card; mount --bind /card$each $each; done
      systemctl start ${SERVICES}`,
    );
    for (const machine of mesh.machines) await importBusybox(machine, "box:1");
    await waitFor("the peer is back", keptOnOldPi, SLOWLY);
    await shell("pi-a", "mkdir -p /srv/camera");
    await mesh.machine("pi-a").run(["tee", "/srv/camera/compose.yaml"], COMPOSE_FILE);
    await mesh.pictl("apps", "up", "/srv/camera", "--node", "pi-b", "--yes");
    // The plan needs more room than the test should fill.
    await shell("pi-b", `mount -o remount,size=50m /card; touch ${DATA}/go`);
    await waitFor("the card is full", async () => (await freeOnCard()) === 0, SLOWLY);
  });

  beforeEach(({ onTestFailed }) => {
    onTestFailed(async () => {
      for (const { name } of mesh.machines)
        console.log(await shell(name, "journalctl --lines 40 --output cat -u 'pi-controller*' -u docker"));
    });
  });

  it("moves to another Pi with all its data", async () => {
    await mesh.pictl("apps", "move", "camera", "pi-a");
    expect([await running("pi-a"), await running("pi-b")]).toEqual(["camera-recorder-1", ""]);
    expect(await shell("pi-a", `md5sum < ${DATA}/video`)).toBe(await shell("pi-b", `md5sum < ${DATA}/video`));
  });

  it("stays stopped on the old Pi when its peer restarts on the full card", async () => {
    await shell("pi-b", "! cat /dev/zero > /card/filler; systemctl restart pi-controller");
    await expect.poll(keptOnOldPi, { interval: 1_000 }).toMatchObject([{ app: "camera" }]);
    expect(await running("pi-b")).toBe("");
  });

  it("frees the card when its old copy is discarded", async () => {
    const [kept] = await keptOnOldPi();
    await mesh.pictl("apps", "discard", "pi-b", kept?.id ?? "", "--yes");
    expect(await freeOnCard()).toBeGreaterThan(1_000);
  });
});

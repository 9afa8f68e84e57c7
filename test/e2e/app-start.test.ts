// Features: apps
// The shortcuts of a start, on real Docker: events, a plan's resolution, and containers that are created early.
import { hash } from "node:crypto";
import { type AppsClient, type AppTask, appActions } from "@pi-controller/apps/root";
import { HELPER_SOCKET, helperClient } from "@pi-controller/hosts/helper";
import { systemClock, systemRandom, ulidFactory } from "@pi-controller/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { appFile } from "../../packages/features/apps/src/files/index.ts";
import { stage as stageRevision } from "../../packages/features/apps/src/node/revision-files.ts";
import { performTask } from "../../packages/features/apps/src/root/task-client.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { installRootPrograms, PROGRAM } from "../support/machines/app-host.ts";
import { DOCKER_PACKAGES, importBusybox, installNewestPrograms } from "../support/machines/docker.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { usesNewestPrograms } from "../support/newest-programs.ts";
import { Cleanup } from "../support/peer-process.ts";

const single = (fields: string): string =>
  `services: { main: { image: "box:1", stop_signal: SIGKILL, ${fields} } }`;

const clock = systemClock();
const newId = ulidFactory({ clock, random: systemRandom() });
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.machines))("a node that starts an app", () => {
  const copy = newId();
  const settings = { copy, images: {}, web: null, avoidNetworks: [] };
  let machine: Machine;

  beforeAll(async () => {
    const lan = await MachineLan.start(cleanup, { packages: DOCKER_PACKAGES });
    machine = await lan.boot("pi-a");
    if (usesNewestPrograms) await installNewestPrograms(machine);
    await installRootPrograms(cleanup, machine);
    await machine.run([`${PROGRAM}/node`, `${PROGRAM}/apps.mjs`, "allow-apps"]);
    await importBusybox(machine, "box:1");
  });

  const root = (): AppsClient => helperClient(appActions, { socket: machine.path(HELPER_SOCKET) });
  const perform = <Task extends AppTask>(task: Task) => performTask({ clock, root: root() }, newId(), task);
  const shell = (script: string) => machine.run(["sh", "-ec", script]);

  async function stage(app: string, text: string) {
    const digest = hash("sha256", text);
    await root().stageAppFiles({ app, digest, files: [{ path: "compose.yaml", content: btoa(text) }] });
    return { app, digest, composeFiles: ["compose.yaml"], profiles: [] };
  }

  async function install(app: string, text: string): Promise<void> {
    await perform({ kind: "install", ...(await stage(app, text)), ...settings });
  }

  /** Starts a task, and resolves once it waits for the app's only container. */
  async function startWaiting(): Promise<string> {
    const id = newId();
    await root().setAppMode({ app: "other", copy, mode: "active" });
    await root().startAppTask({ id, task: { kind: "up", app: "other", waitSeconds: 5, settleSeconds: 600 } });
    await expect
      .poll(() => root().readAppTask(id))
      .toMatchObject({ progress: expect.stringContaining("600 s") });
    return id;
  }

  it("learns of a crash from Docker's events, before it would look again", async () => {
    await install("other", single("command: sleep 999"));
    const id = await startWaiting();
    await shell("docker kill other-main-1");
    await expect
      .poll(() => root().readAppTask(id), { timeout: 2_500 })
      .toMatchObject({ state: "failed", message: "Service main exited with code 137" });
  });

  it("does not take a container that a restart of Docker has stopped for a finished one", async () => {
    const command = `command: [sh, -c, "trap 'exit 0' TERM; sleep 999 & wait"]`;
    await install("other", single(command).replace("SIGKILL", "SIGTERM"));
    const id = await startWaiting();
    await shell("systemctl restart docker");
    await expect.poll(() => root().readAppTask(id)).toMatchObject({ state: "failed", code: "UNAVAILABLE" });
  });

  it("waits for a task across a restart of the helper", async () => {
    await install("other", single("command: sleep 999"));
    await root().setAppMode({ app: "other", copy, mode: "active" });
    const progress = Promise.withResolvers<string>();
    const task = { kind: "up", app: "other", waitSeconds: 60, settleSeconds: 4 } as const;
    const done = performTask({ clock, root: root() }, newId(), task, { onProgress: progress.resolve });
    await progress.promise;
    await shell("systemctl restart pi-controller-helper.service");
    await expect(done).resolves.toBeNull();
  });

  it("installs the staged files, even if a plan has seen others under their digest", async () => {
    const revision = await stage("early", single("command: 'true'"));
    await root().resolveApp(revision);
    const content = btoa(single("command: sleep 999").replace("main", "renamed"));
    await root().stageAppFiles({
      app: "early",
      digest: revision.digest,
      files: [{ path: "compose.yaml", content }],
    });
    const { imageIds } = await perform({ kind: "install", ...revision, ...settings });
    expect(Object.keys(imageIds)).toEqual(["renamed"]);
  });

  it("gives a service's user its private secret, and a new folder that a volume is bound to", async () => {
    const compose = `${single(`command: sleep 999, user: "$USER_ID", secrets: [key], volumes: ["pages:/pages"]`)}
secrets: { key: { file: ./key } }
volumes: { pages: { driver: local, driver_opts: { type: none, o: bind, device: ./pages } } }`;
    const texts = { "compose.yaml": compose, ".env": "USER_ID=1000", key: "secret" };
    const files = Object.entries(texts).map(([path, text]) => ({ ...appFile(path, text), mode: "0600" }));
    const revision = {
      app: "private",
      digest: hash("sha256", compose),
      composeFiles: ["compose.yaml"],
      profiles: [],
    };
    await stageRevision(root(), { ...revision, files });
    await perform({ kind: "install", ...revision, ...settings });
    await root().setAppMode({ app: "private", copy, mode: "active" });
    await perform({ kind: "up", app: "private", waitSeconds: 60, settleSeconds: 1 });
    expect(await shell("docker exec private-main-1 stat -c '%a %u' /run/secrets/key /pages")).toBe(
      "600 1000\n755 1000",
    );
  });

  it("writes nothing where the containers of a running app can write", async () => {
    const project = "/var/lib/pi-controller-apps/private/project";
    await shell(`rm ${project}/compose.yaml`);
    await install("private", single("command: sleep 999"));
    expect(await shell(`ls ${project}`)).not.toContain("compose.yaml");
    await perform({ kind: "remove", app: "private", deleteData: true });
  });

  it("starts no container that was created ahead of its data, even after a power cut", async () => {
    const revision = await stage("early", single("command: sleep 999, restart: always"));
    await perform({ kind: "install", ...revision, ...settings, createsContainers: true });
    await expect(shell("docker start early-main-1")).rejects.toThrow("gate");
    await shell("sync");
    await machine.pullPlug();
    await machine.powerOn();
    await machine.run(["systemctl", "start", "docker", "pi-controller-apps-boot.service"]);
    expect(await shell("docker inspect --format '{{.State.Status}}' early-main-1")).toBe("created");
    await perform({ kind: "remove", app: "early", deleteData: true });
  });

  it.each([
    ["a socket", "unix://", "/run/elsewhere.sock"],
    ["a TCP port", "tcp://", "127.0.0.1:2375"],
  ])("reaches Docker at %s that root's context names", async (_what, scheme, address) => {
    await shell(`systemctl stop docker.socket docker
      mkdir -p /etc/systemd/system/docker.socket.d
      printf '[Socket]\\nListenStream=\\nListenStream=${address}\\n' > /etc/systemd/system/docker.socket.d/address.conf
      rm -f /run/docker.sock
      systemctl daemon-reload
      systemctl start docker.socket docker
      export HOME=/root
      docker context rm --force elsewhere || true
      docker context create elsewhere --docker host=${scheme}${address}
      docker context use elsewhere`);
    await install("other", single("command: sleep 999"));
    const id = await startWaiting();
    await shell("docker kill other-main-1");
    await expect
      .poll(() => root().readAppTask(id))
      .toMatchObject({ state: "failed", message: "Service main exited with code 137" });
  });
});

// Features: apps
import { hash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { type AppsClient, appActions } from "@pi-controller/apps/root";
import { HELPER_SOCKET, helperClient } from "@pi-controller/hosts/helper";
import { systemClock, systemRandom, ulidFactory } from "@pi-controller/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { performTask } from "../../packages/features/apps/src/root/task-client.ts";
import type { TaskKind, TaskOf } from "../../packages/features/apps/src/root/task-context.ts";
import { repackImages } from "../../packages/features/images/src/archive/repack.ts";
import { buildHelper } from "../../scripts/build-helper.ts";
import { repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { DOCKER_PACKAGES, importBusybox } from "../support/machines/docker.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { Cleanup } from "../support/peer-process.ts";

const PROGRAM = "/usr/lib/pi-controller";
const PROJECT = "/var/lib/pi-controller-apps/wiki/project";
const WIKI = `services:
  init: { image: "box:1", command: "true" }
  web:
    image: box:1
    command: sh -c 'echo started; echo "$GREETING" >> /data/index.html; exec httpd -f -h /data'
    volumes: [".:/project"]
    restart: always
    stop_signal: SIGKILL
    healthcheck: { test: "wget -qO- http://127.0.0.1/", interval: 1s }
`;
const single = (fields: string): string =>
  `services: { main: { image: "box:1", stop_signal: SIGKILL, ${fields} } }`;

const clock = systemClock();
const newId = ulidFactory({ clock, random: systemRandom() });
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

// The tests build on each other.
describe.skipIf(skipWithout(capabilities.machines))("apps' root actions with real Docker", () => {
  const copy = newId();
  let machine: Machine;

  beforeAll(async () => {
    const directory = cleanup.temporaryDirectory();
    machine = await (await MachineLan.start(cleanup, { packages: DOCKER_PACKAGES })).boot("pi-a");
    await buildHelper(directory);
    mkdirSync(machine.path(PROGRAM));
    await machine.copy(process.execPath, `${PROGRAM}/node`);
    for (const name of ["helper.mjs", "apps.mjs"])
      await machine.copy(join(directory, name), `${PROGRAM}/${name}`);
    for (const unit of ["pi-controller-helper.socket", "pi-controller-helper.service"]) {
      const path = `usr/lib/systemd/system/${unit}`;
      await machine.copy(join(repositoryRoot, "packaging/files", path), `/${path}`);
    }
    await machine.run(["groupadd", "--system", "pi-controller"]);
    await machine.run(["systemctl", "enable", "--now", "pi-controller-helper.socket"]);
    await importBusybox(machine, "box:1", ["VOLUME /data"]);
  });

  const root = (): AppsClient => helperClient(appActions, { socket: machine.path(HELPER_SOCKET) });
  const perform = <Kind extends TaskKind>(task: TaskOf<Kind> & { readonly kind: Kind }) =>
    performTask<Kind>({ clock, root: root() }, newId(), task);
  const shell = (script: string) => machine.run(["sh", "-ec", script]);
  const page = () => shell("curl --silent --fail http://127.0.0.1:20080/");
  const running = () => shell("docker ps --format '{{.Names}}' | sort");

  async function stage(app: string, texts: Readonly<Record<string, string>>) {
    const digest = hash("sha256", JSON.stringify(texts));
    const files = Object.entries(texts).map(([path, text]) => ({ path, content: btoa(text) }));
    await root().stageAppFiles({ app, digest, files });
    return { app, digest, composeFiles: ["compose.yaml"], profiles: [] };
  }

  async function deploy(
    app: string,
    texts: Readonly<Record<string, string>>,
    settleSeconds = 0,
  ): Promise<void> {
    const web =
      app === "wiki" ? ({ service: "web", port: 80, scheme: "http", loopbackPort: 20_080 } as const) : null;
    const revision = await stage(app, texts);
    await perform({ kind: "install", ...revision, copy, images: {}, web, avoidNetworks: ["172.27.0.0/16"] });
    await root().setAppMode({ app, copy, mode: "active" });
    await perform({ kind: "up", app, waitSeconds: 120, settleSeconds });
  }
  const deployWiki = (files: Readonly<Record<string, string>> = {}) =>
    deploy("wiki", {
      "compose.yaml": WIKI,
      ".env": "GREETING=hello",
      "a.conf": "1",
      "b.conf": "1",
      ...files,
    });

  it("refuses apps until the owner allows them", async () => {
    await expect(deployWiki()).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    await expect(perform({ kind: "setup" })).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    expect(await shell(`${PROGRAM}/node ${PROGRAM}/apps.mjs allow-apps`)).toMatch(/allows apps.*compose 2\./);
    expect(await root().inspectAppNode({})).toMatchObject({ isAllowed: true, problem: null });
  });

  it("resolves files as if they were in the project's folder, and stores none of them", async () => {
    const { config, messages } = await root().resolveApp(await stage("wiki", { "compose.yaml": WIKI }));
    expect(config, messages).toContain(`"source": "${PROJECT}"`);
    expect(messages).toContain("GREETING");
    expect(existsSync(machine.path(PROJECT))).toBe(false);
  });

  it("hides the node's files from a plan", async () => {
    await shell("echo A=1 > /etc/node.env");
    const revision = await stage("probe", { "compose.yaml": single("env_file: /etc/node.env") });
    expect(await root().resolveApp(revision)).toEqual({
      config: null,
      messages: expect.stringContaining("node.env"),
    });
  });

  it("starts an app whose one-off service finishes", async () => {
    await deployWiki();
    expect(await page()).toBe("hello");
    expect(await shell("docker network inspect wiki_default")).toContain('"172.26.');
    expect(await shell("docker inspect wiki-web-1")).toContain('"max-size"');
  });

  it("reports an app's state, usage and logs", async () => {
    const [wiki] = await root().listAppCopies();
    expect(wiki?.containers).toMatchObject([
      { service: "init", state: "exited", exitCode: 0 },
      { service: "web", image: "box:1", health: "healthy", ports: [{ published: 20_080, target: 80 }] },
    ]);
    expect(await root().measureAppUsage("wiki")).toMatchObject([{ name: "wiki-web-1" }]);
    const lines = await root().readAppLogs({ app: "wiki", limit: 10 });
    expect(lines).toMatchObject([{ service: "web", stream: "stdout", text: "started" }]);
    expect(await root().readAppLogs({ app: "wiki", limit: 10, after: lines[0]?.time })).toEqual([]);
  });

  it("serves an app under its name", async () => {
    await shell(`cd /root; openssl req -x509 -newkey ed25519 -noenc -keyout key.pem -out certificate.pem \\
      -subj /CN=wiki.local -addext subjectAltName=DNS:wiki.local`);
    const host = {
      host: "wiki.local",
      certificate: await shell("cat /root/certificate.pem"),
      key: await shell("cat /root/key.pem"),
    };
    await root().setAppRoute({
      ports: { https: 443, http: null },
      route: { app: "wiki", upstream: { loopbackPort: 20_080, scheme: "http" }, hosts: [host] },
    });
    const request =
      "curl --silent --cacert /root/certificate.pem --resolve wiki.local:443:127.0.0.1 https://wiki.local/";
    await expect.poll(() => shell(request)).toBe("hello");
  });

  it("overwrites only the files that the user has changed", async () => {
    await shell(`cd ${PROJECT}; for name in a.conf b.conf own; do printf app > $name; done`);
    await deployWiki({ "b.conf": "2" });
    expect(await shell(`cd ${PROJECT}; cat a.conf b.conf own`)).toBe("app2app");
  });

  it("ignores a Compose file that was edited in the project's folder", async () => {
    writeFileSync(machine.path(`${PROJECT}/compose.yaml`), single("command: sleep 99"));
    await perform({ kind: "restart", app: "wiki" });
    expect(await running()).toContain("wiki-web-1");
    expect(await running()).not.toContain("main");
  });

  it("writes no file through a link in the project's folder", async () => {
    await shell(`ln -s /etc/node.env ${PROJECT}/c.conf`);
    await expect(deployWiki({ "c.conf": "1" })).rejects.toThrow("symbolic link");
    expect(await shell("cat /etc/node.env")).toBe("A=1");
  });

  it("starts no container after a power cut until the gate is opened", async () => {
    await machine.pullPlug();
    await machine.powerOn();
    expect(await running()).toBe("");
    expect(await root().listAppCopies()).toMatchObject([{ mode: "active", isGateOpen: false }]);
    await machine.run(["systemctl", "start", "pi-controller-apps-boot.service"]);
    await expect.poll(page).toMatch(/^hello\nhello/);
    expect(await shell("systemctl is-active pi-controller-apps-boot.timer")).toBe("active");
  });

  it("never starts a fenced copy", async () => {
    await root().setAppMode({ app: "wiki", copy, mode: "fenced" });
    await machine.run(["systemctl", "start", "pi-controller-apps-boot.service"]);
    await expect(perform({ kind: "up", app: "wiki", waitSeconds: 5 })).rejects.toThrow("not active");
    expect(await shell("docker ps --all --quiet")).toBe("");
  });

  it("finds a removed app's anonymous volume again", async () => {
    await perform({ kind: "remove", app: "wiki", deleteData: false });
    await deployWiki({ ".env": "GREETING=again" });
    expect(await page()).toMatch(/^hello\n.*again$/s);
  });

  it("fails an app that keeps crashing without a health check", async () => {
    const files = { "compose.yaml": single("command: 'false', restart: always") };
    await expect(deploy("other", files, 10)).rejects.toThrow(
      "Service main keeps restarting: it exited with code 1",
    );
  });

  it("cancels a task that waits for health", async () => {
    await deploy("other", { "compose.yaml": single("command: sleep 999") });
    const id = newId();
    await root().startAppTask({ id, task: { kind: "up", app: "other", waitSeconds: 5, settleSeconds: 600 } });
    await expect
      .poll(() => root().readAppTask(id))
      .toMatchObject({ progress: expect.stringContaining("600 s") });
    await root().cancelAppTask(id);
    expect(await root().readAppTask(id)).toMatchObject({ state: "failed", code: "ABORTED" });
  });

  it("refuses the name of a Compose project that is no app", async () => {
    await shell("docker create --name theirs --label com.docker.compose.project=taken box:1 true");
    await expect(deploy("taken", { "compose.yaml": single("command: 'true'") })).rejects.toThrow("theirs");
  });

  it("loads an uploaded image, and prunes only that one once no revision uses it", async () => {
    await importBusybox(machine, "upload:1", ["EXPOSE 81"]);
    await shell("docker save --output /root/saved.tar upload:1; docker image rm upload:1");
    await using saved = await open(machine.path("/root/saved.tar"));
    const [repacked] = await repackImages(saved);
    const path = join(cleanup.temporaryDirectory(), "image.tar");
    writeFileSync(path, await buffer(repacked?.archive.read() ?? expect.unreachable()));
    const image = await root().loadAppImage({
      archive: { path, sha256: hash("sha256", readFileSync(path)) },
    });
    expect(image.exposedPorts).toEqual([81]);
    expect(await perform({ kind: "prune-images" })).toEqual([]);
    await deploy("other", { "compose.yaml": single("command: 'true'").replace("box:1", image.id) });
    expect(await perform({ kind: "prune-images" })).toEqual([]);
    await perform({ kind: "remove", app: "other", deleteData: true });
    expect(await perform({ kind: "prune-images" })).toEqual([image.id]);
  });

  it("stops apps and the proxy when the node leaves its mesh", async () => {
    await root().fenceAllApps();
    expect(await running()).toBe("");
    expect(await root().readAppProxy()).toMatchObject({ routes: [] });
    expect(existsSync(machine.path(`${PROJECT}/own`))).toBe(true);
  });

  it("removes an app whose files are gone, and leaves other containers alone", async () => {
    await shell(`rm -r ${PROJECT}/../revisions ${PROJECT}`);
    await perform({ kind: "remove", app: "wiki", deleteData: true });
    const { containers, networks, volumes } = await root().inspectAppNode({});
    expect(containers).toMatchObject([{ name: "theirs", app: null }]);
    expect(networks).not.toContain("wiki_default");
    expect(volumes.filter(({ app }) => app !== null)).toEqual([]);
  });
});

// Features: apps
import { spawn } from "node:child_process";
import { hash } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { type AppsClient, appActions } from "@pi-controller/apps/root";
import { HELPER_SOCKET, helperClient } from "@pi-controller/hosts/helper";
import { systemClock, systemRandom, ulidFactory } from "@pi-controller/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { AppTask } from "../../packages/features/apps/src/root/inputs.ts";
import { performTask } from "../../packages/features/apps/src/root/task-client.ts";
import { offerSchema } from "../../packages/features/apps/src/transfer/transfers.ts";
import { repackImages } from "../../packages/features/images/src/archive/repack.ts";
import { repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { installRootPrograms, moveToRepository, PROGRAM } from "../support/machines/app-host.ts";
import { DOCKER_PACKAGES, importBusybox } from "../support/machines/docker.ts";
import {
  DAEMON_SETTINGS,
  NOTE,
  PRIVATE_REGISTRY,
  PUBLIC_REGISTRY,
  pushNote,
  pushNoteIndex,
  startRegistries,
} from "../support/machines/docker-registries.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { Cleanup } from "../support/peer-process.ts";

const ALLOW_APPS = `${PROGRAM}/node ${PROGRAM}/apps.mjs allow-apps`;
const PROJECT = "/var/lib/pi-controller-apps/wiki/project";
const WIKI = `services:
  init: { image: "box:1", command: "true" }
  web:
    image: box:1
    command: sh -c 'echo started; echo "$GREETING" >> /data/index.html; exec httpd -f -h /data'
    volumes: [".:/project"]
    restart: unless-stopped
    stop_signal: SIGKILL
    healthcheck: { test: "wget -qO- http://127.0.0.1/", interval: 1s }
`;
const single = (fields: string): string =>
  `services: { main: { image: "box:1", stop_signal: SIGKILL, ${fields} } }`;

const NOTES = single('command: sleep 999, volumes: ["named:/named"]').concat("\nvolumes: { named: {} }");
const inEachPart = (script: string): string =>
  `for part in /var/lib/pi-controller-apps/notes/project /var/lib/docker/volumes/notes_*/_data; do cd $part; ${script}; done`;
const FILL =
  inEachPart(`echo text > file; ln file hard; ln -s /etc/passwd link; mkfifo pipe; truncate -s 1G sparse
  chown -h 999:998 . file link; chmod 4750 file; chmod 710 .; setfattr -n user.note -v kept file`);
const DESCRIBE = inEachPart(`find . -printf '%p %y %U:%G %m %l\\n' | sort; stat -c '%n %h %s %Y' file sparse
  du -m sparse; getfattr -d file; cat file`);

const clock = systemClock();
const newId = ulidFactory({ clock, random: systemRandom() });
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

// The tests build on each other.
describe.skipIf(skipWithout(capabilities.machines))("apps' root actions with real Docker", () => {
  const copy = newId();
  let lan: MachineLan;
  let machine: Machine;

  beforeAll(async () => {
    lan = await MachineLan.start(cleanup, { packages: DOCKER_PACKAGES });
    machine = await lan.boot("pi-a");
    await installRootPrograms(cleanup, machine);
  });

  const root = (): AppsClient => helperClient(appActions, { socket: machine.path(HELPER_SOCKET) });
  const perform = <Task extends AppTask>(task: Task) => performTask({ clock, root: root() }, newId(), task);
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
    // As the peer does before it changes an app's files.
    if ((await root().listAppCopies()).some((each) => each.app === app))
      await root().setAppMode({ app, copy, mode: "held" });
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
  });

  it("installs Docker, Compose, Caddy and restic for a card that allows apps", async () => {
    const connect = await moveToRepository(machine, [
      "docker.io",
      "docker-cli",
      "docker-compose",
      "caddy",
      "restic",
    ]);
    await expect(shell(ALLOW_APPS)).rejects.toThrow("The package lists could not be updated");
    await shell(`${ALLOW_APPS} --off`);
    await connect();
    await shell(`mkdir -p /etc/docker /boot/firmware; echo '${DAEMON_SETTINGS}' > /etc/docker/daemon.json
      echo 'allow-apps: yes' > /boot/firmware/pi-controller.yaml; systemctl start pi-controller-card`);
    const state = () => shell("systemctl show --value --property=SubState pi-controller-apps-setup");
    await expect.poll(state, { timeout: 240_000, interval: 500 }).toMatch(/dead|auto-restart/);
    const log = await shell("journalctl --output=cat --unit='pi-controller-*'");
    expect(await root().inspectAppNode({}), log).toMatchObject({ isAllowed: true, problem: null });
    expect(await root().readAppProxy()).toMatchObject({ busyPorts: [] });
  });

  it("lets the owner withdraw and renew the permission", async () => {
    await shell(`${ALLOW_APPS} --off`);
    await expect(perform({ kind: "setup" })).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    expect(await shell(ALLOW_APPS)).toMatch(/^This node allows apps.*compose 2\./);
    await importBusybox(machine, "box:1", ["VOLUME /data"]);
  });

  describe("with registries", () => {
    const lookUp = (...images: string[]) => perform({ kind: "look-up", images });
    const pull = async (image: string) => (await perform({ kind: "pull", images: [image] }))[0];
    const digestOf = async (image: string) => (await pull(image))?.pinned?.split("@")[1];

    beforeAll(async () => {
      await startRegistries(machine, `${PROGRAM}/node`);
      await pushNote(machine, "1", "first");
      await pushNote(machine, "s390x", "foreign", "--platform=linux/s390x");
    });

    it("learns an image's platform, size and ports without pulling it", async () => {
      const { platform } = await root().inspectAppNode({});
      expect(await lookUp(`${NOTE}:1`)).toMatchObject([
        { state: "available", platforms: [platform], downloadBytes: expect.any(Number), exposedPorts: [81] },
      ]);
      expect((await root().inspectAppNode({ images: [`${NOTE}:1`] })).images).toEqual([]);
    });

    it("downloads no manifest for an image that has not changed", async () => {
      const downloads = () =>
        shell(`journalctl --sync; journalctl --unit=registry-public | grep -c '"GET .*/manifests/'`);
      const before = await downloads();
      expect(await lookUp(`${NOTE}:1`)).toMatchObject([{ exposedPorts: [81] }]);
      expect(await downloads()).toBe(before);
    });

    it("notices a newer image under the same tag", async () => {
      const old = await digestOf(`${NOTE}:1`);
      expect(await lookUp(`${NOTE}:1`)).toMatchObject([{ digest: old }]);
      await pushNote(machine, "1", "second");
      const answers = await lookUp(`${NOTE}:1`, `${NOTE}:1@${old}`);
      const newer = await digestOf(`${NOTE}:1`);
      expect(newer).not.toBe(old);
      expect(answers).toMatchObject([{ digest: newer }, { digest: old }]);
    });

    it("pins the digest of the newest index, even if this platform's image is unchanged", async () => {
      for (const parts of [["1"], ["1", "s390x"]]) {
        await pushNoteIndex(machine, "all", ...parts);
        expect(await lookUp(`${NOTE}:all`)).toMatchObject([
          { digest: await digestOf(`${NOTE}:all`), platforms: { length: parts.length }, exposedPorts: [81] },
        ]);
      }
    });

    it("asks Docker's mirror, and pins an image that also has another name", async () => {
      const image = await pull("library/note:1");
      expect(image?.pinned).toMatch(/^note@sha256:/);
      expect(await lookUp("note:1")).toMatchObject([{ digest: image?.pinned?.slice("note@".length) }]);
    });

    it("reports that an image is for another architecture", async () => {
      await pushNoteIndex(machine, "foreign", "s390x");
      const foreign = { platforms: ["linux/s390x"] };
      const images = [`${NOTE}:foreign`];
      expect(await lookUp(`${NOTE}:s390x`, ...images)).toMatchObject([foreign, foreign]);
      await expect(perform({ kind: "pull", images })).rejects.toThrow("no matching manifest");
      const platforms = { [`${NOTE}:foreign`]: "linux/s390x" };
      expect(await perform({ kind: "look-up", images, platforms })).toMatchObject([{ exposedPorts: [81] }]);
      expect(await perform({ kind: "pull", images, platforms })).toMatchObject([{ platform: "linux/s390x" }]);
    });

    it("reports a missing image", async () => {
      const missing = { state: "missing" };
      expect(await lookUp(`${NOTE}:2`, `${PUBLIC_REGISTRY}/other`)).toMatchObject([missing, missing]);
      await expect(pull(`${NOTE}:2`)).rejects.toThrow(/^Cannot pull .*not found/);
    });

    it("uses Docker's login, certificates and proxy", async () => {
      const image = `${PRIVATE_REGISTRY}/library/note:1`;
      expect(await lookUp(image)).toMatchObject([
        { state: "missing", reason: expect.stringContaining("docker login") },
      ]);
      await shell(`echo secret | docker login --username=anna --password-stdin ${PRIVATE_REGISTRY}`);
      expect(await lookUp(image)).toMatchObject([{ digest: await digestOf(image) }]);
    });

    it("gives up on a silent registry while a pull still waits for it", async () => {
      await shell("systemctl kill --signal=STOP registry-public");
      const id = newId();
      await root().startAppTask({ id, task: { kind: "pull", images: [`${NOTE}:1`] } });
      const silent = { state: "unreachable", reason: expect.stringContaining("in time") };
      expect(await lookUp(`${NOTE}:1`, `${NOTE}:all`)).toMatchObject([silent, silent]);
      expect(await root().readAppTask(id)).toMatchObject({ state: "running" });
      await root().cancelAppTask(id);
    });

    it("reports a registry that is down", async () => {
      await shell("systemctl kill --signal=KILL registry-public");
      expect(await lookUp(`${NOTE}:1`)).toMatchObject([{ state: "unreachable" }]);
      await expect(pull(`${NOTE}:1`)).rejects.toThrow("connection refused");
    });

    it("prunes pulled images under all their names, unless the owner uses or has named them", async () => {
      const prune = async () => {
        await perform({ kind: "prune-images" });
        return shell("docker image ls --quiet | sort --unique | wc --lines");
      };
      await shell(`sed -i 's/"fetchedAtMs":[0-9]*/"fetchedAtMs":0/' /var/lib/pi-controller-apps/.images/*
        docker create --name mine note:1 true; docker tag ${NOTE}:foreign mine:1`);
      expect(await prune()).toBe("3");
      await shell("docker rm mine; docker image rm mine:1");
      expect(await prune()).toBe("1");
    });
  });

  it("resolves relative paths against the app's folder, without writing to that folder", async () => {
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

  async function route(): Promise<void> {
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
  }

  it("serves an app under its name", async () => {
    await route();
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
    await deployWiki();
  });

  it("starts no container after a power cut until the gate is opened", async () => {
    await machine.pullPlug();
    await machine.powerOn();
    expect(await running()).toBe("");
    expect(await root().listAppCopies()).toMatchObject([{ mode: "active", isGateOpen: false }]);
    expect(await root().readAppProxy()).toMatchObject({ isCurrent: true });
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

  it("starts a service only once the one that it depends on is healthy", async () => {
    const common = 'image: "box:1", stop_signal: SIGKILL, volumes: [".:/project"]';
    await deploy("other", {
      "compose.yaml": `services:
  db: { ${common}, command: "sh -c 'sleep 1; touch /project/ready; sleep 999'", healthcheck: { test: "ls /project/ready", interval: 1s } }
  main: { ${common}, command: "cp /project/ready /project/seen", depends_on: { db: { condition: service_healthy } } }`,
    });
    await expect.poll(() => existsSync(machine.path(`${PROJECT}/../../other/project/seen`))).toBe(true);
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

  it("refuses the name of a Compose project that it did not create", async () => {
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

  describe("with an app's data", () => {
    const app = "notes";
    const hold = () => root().setAppMode({ app, copy, mode: "held" });
    const deployNotes = () => deploy(app, { "compose.yaml": NOTES });
    const inContainer = () => shell("docker exec notes-main-1 cat /named/file /data/file");
    let original: string;

    beforeAll(async () => {
      await deployNotes();
      await shell(FILL);
      original = await shell(DESCRIBE);
    });

    it("brings back saved data exactly, and keeps what it replaces until that is discarded", async () => {
      const [kept, setAsideAs] = [newId(), newId()];
      await perform({ kind: "save", app, kept, reason: "update" });
      await shell(inEachPart("echo changed > file; touch new"));
      await hold();
      await perform({ kind: "activate", app, kept, setAsideAs, reason: "update" });
      expect(await shell(DESCRIBE)).toBe(original);
      await deployNotes();
      expect(await inContainer()).toBe("text\ntext");
      expect(await root().listKeptAppData()).toMatchObject([{ app, id: setAsideAs }]);
      await perform({ kind: "discard", app, kept: setAsideAs });
      expect(await root().listKeptAppData()).toEqual([]);
    });

    it("transfers data exactly to a node that has none of its volumes", async () => {
      const host = lan.addHost("relay");
      const source = join(repositoryRoot, "test/support/machines/transfer-relay.ts");
      const [program, ...args] = [...host.wrapper, process.execPath, source];
      const relay = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
      cleanup.add(() => relay.kill());
      const { addresses: _, ...offer } = offerSchema.parse(
        JSON.parse(String(await once(relay.stdout, "data"))),
      );
      const [endpoint, kept] = [{ ...offer, address: host.address }, newId()];
      await hold();
      // This machine plays both nodes, and an app runs one task at a time.
      await Promise.all([
        perform({ kind: "export", app, endpoint }),
        perform({ kind: "import", app: "arrived", endpoint, kept }),
      ]);
      await perform({ kind: "remove", app, deleteData: true });
      await shell("cd /var/lib/pi-controller-apps; mv arrived notes");
      await perform({
        kind: "install",
        ...(await stage(app, { "compose.yaml": NOTES })),
        copy,
        images: {},
        web: null,
        avoidNetworks: [],
      });
      await perform({ kind: "activate", app, kept, setAsideAs: newId(), reason: "move" });
      expect(await shell(DESCRIBE)).toBe(original);
      await deployNotes();
      expect(await inContainer()).toBe("text\ntext");
      await perform({ kind: "remove", app, deleteData: true });
    });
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

  it("removes its units and keeps apps' data when the package is purged", async () => {
    await deployWiki();
    await route();
    const script = (name: string) => readFileSync(join(repositoryRoot, "packaging/maintainer", name), "utf8");
    await machine.run(["sh", "-c", script("prerm"), "prerm", "remove"]);
    await machine.run(["sh", "-c", script("postrm"), "postrm", "remove"]);
    expect(await machine.run(["sh", "-c", script("postrm"), "postrm", "purge"])).toContain(
      "The data of apps stays",
    );
    expect(await shell("find /etc/systemd -name 'pi-controller-apps*' -o -name 'pi-controller-proxy*'")).toBe(
      "",
    );
    expect(
      await shell("systemctl list-units --plain --no-legend 'pi-controller-apps*' 'pi-controller-proxy*'"),
    ).toBe("");
    expect(await page()).toBe("hello");
  });
});

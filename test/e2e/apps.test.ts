// Features: apps, images, backups
// The life of a Compose app with a database, on three machines with real Docker, as its owner sees it from a laptop.
import { hash, randomBytes, X509Certificate } from "node:crypto";
import { cpSync, globSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { AppNode, AppSummary, AppView } from "@pi-controller/apps/contract";
import type { OperationView } from "@pi-controller/operations";
import type { NodePage } from "@pi-controller/schema";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { randomPassword } from "../../scripts/mesh-setup.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { launchBrowser, openLoggedIn } from "../support/browser.ts";
import { askFrom } from "../support/from-host.ts";
import {
  bootLaptop,
  type Laptop,
  REGISTRY,
  ROOT_FILE,
  startDockerMesh,
} from "../support/machines/docker-mesh.ts";
import { PORT } from "../support/machines/installed-peer.ts";
import type { Machine } from "../support/machines/machine.ts";
import type { MachineMesh } from "../support/machines/machine-mesh.ts";
import { type NotesImages, notesImages, writeNotesApp } from "../support/machines/notes-app.ts";
import { endOf } from "../support/operation-end.ts";
import { Cleanup } from "../support/peer-process.ts";
import { encodingsOf } from "../support/secrets.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const HOST = "notes.local";
const APP_URL = `https://${HOST}`;
const FOLDER = "/root/notes";
const UPLOAD_BYTES = 200_000_000;
const PASSWORD = randomPassword();
const SLOWLY = { everyMs: 500 };
/** A release whose migration destroys the data, and which then crashes. */
const BROKEN_SERVER = `import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
execFileSync("valkey-cli", ["-h", "db", "flushall"]);
writeFileSync("/uploads/file", "damaged");
throw new Error("Cannot migrate with " + process.env.VALKEYCLI_AUTH);
`;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let mesh: MachineMesh;
let laptop: Laptop;
let images: NotesImages;
/** What the app must contain: every note that it has acknowledged, and the SHA-256 of the upload. */
const data = { notes: [] as string[], file: "none" };
/** Everything that pictl has printed. */
const printed: string[] = [];

async function pictl(...args: readonly string[]): Promise<string> {
  try {
    const output = await laptop.pictl(...args);
    printed.push(output);
    return output;
  } catch (error) {
    printed.push(String(error));
    throw error;
  }
}

const json = async <T>(...args: readonly string[]) =>
  JSON.parse(await pictl(...args, "--output", "json")) as T;
const up = (...flags: readonly string[]) => pictl("apps", "up", `${FOLDER}/compose.yaml`, "--yes", ...flags);
const view = () => mesh.command<AppView>("GET", "apps/notes");
/** Unlike `view`, it does not have Docker measure the containers, which takes seconds. */
const summary = async () => (await mesh.command<{ items: AppSummary[] }>("GET", "apps")).items[0];
const shell = (machine: Machine, script: string) => machine.run(["sh", "-ec", script]);
const containersOn = (machine: Machine) =>
  shell(
    machine,
    "docker ps --quiet | xargs -r docker inspect --format '{{.Name}} {{.State.StartedAt}}' | sort",
  );

async function nodeOf(id: string | undefined): Promise<{ machine: Machine; state: string }> {
  const { items } = await mesh.command<NodePage>("GET", "nodes");
  const node = items.find((each) => each.id === id);
  return { machine: mesh.machine(node?.name ?? ""), state: node?.membership.state ?? "" };
}

async function addNote(note: string): Promise<void> {
  await laptop.curl("--data", note, `${APP_URL}/notes`);
  data.notes.push(note);
}

/** Expects the mesh to show the app on this machine, mDNS to lead there, and the app to have all of its data. */
async function expectServedBy(machine: Machine): Promise<void> {
  await expect.poll(summary, { interval: 500 }).toMatchObject({ state: "running", problem: null });
  expect((await nodeOf((await summary())?.nodes[0])).machine.name).toBe(machine.name);
  const address = () =>
    laptop.curl("--output", "/dev/null", "--write-out", "%{remote_ip}", `${APP_URL}/notes`);
  await expect.poll(address, { interval: 500 }).toBe(machine.host.address);
  // A note whose request was cut off may have been saved too.
  expect((await laptop.curl(`${APP_URL}/notes`)).split("\n")).toEqual(expect.arrayContaining(data.notes));
  expect(await laptop.curl(`${APP_URL}/file`)).toBe(data.file);
}

/** Keeps sending a note to every machine during `act`, and expects that no two accept one at the same time. */
async function whileWritingToAll(act: () => Promise<void>): Promise<void> {
  const overlaps: string[][] = [];
  let isDone = false;
  const write = async ({ host, name }: Machine): Promise<string[]> => {
    const body = `${name}-${randomBytes(4).toString("hex")}`;
    const request = { method: "POST", headers: { host: HOST }, body, timeoutMs: 1_000 };
    const answer = await askFrom(laptop.machine.host, `https://${host.address}/notes`, request).catch(
      () => undefined,
    );
    return answer?.status === 200 ? [body] : [];
  };
  const round = async (): Promise<boolean> => {
    const accepted = (await Promise.all(mesh.machines.map(write))).flat();
    data.notes.push(...accepted);
    if (accepted.length > 1) overlaps.push(accepted);
    return isDone;
  };
  const writing = waitFor("the last note is sent", round, {
    everyMs: 250,
    withinMs: Number.POSITIVE_INFINITY,
  });
  try {
    await act();
  } finally {
    isDone = true;
    await writing;
  }
  expect(overlaps).toEqual([]);
}

/** Starts Chromium as a user who has installed the mesh's root certificate. */
async function launchTrustingBrowser(): Promise<Browser> {
  const { machine } = laptop;
  const store = "/root/.pki/nssdb";
  await shell(
    machine,
    `mkdir -p ${store}; certutil -d sql:${store} -N --empty-password
    certutil -d sql:${store} -A -n mesh -t C,, -i ${ROOT_FILE}`,
  );
  const home = cleanup.temporaryDirectory();
  cpSync(machine.path(store), join(home, ".pki/nssdb"), { recursive: true });
  const addresses: Record<string, string> = {};
  for (const name of [HOST, "pi-a.local"])
    addresses[name] = await shell(machine, `getent ahostsv4 ${name} | awk '{ print $1; exit }'`);
  return launchBrowser(cleanup, machine.host, { addresses, home });
}

const needs = [capabilities.machines, capabilities.browser, capabilities.objectStores];

// The tests build on each other. pi-a takes the commands, and never fails.
describe.skipIf(needs.some(skipWithout))("a Compose app on three machines", () => {
  let [a, b, c] = [] as unknown as [Machine, Machine, Machine];
  let kit: string;

  beforeAll(async () => {
    [mesh, images] = await Promise.all([startDockerMesh(cleanup, ["pi-a", "pi-b", "pi-c"]), notesImages()]);
    [a, b, c] = [mesh.machine("pi-a"), mesh.machine("pi-b"), mesh.machine("pi-c")];
    laptop = await bootLaptop(cleanup, mesh);
    kit = await pictl("backups", "create-kit");
  });

  /** One image is uploaded, and the other one is pulled from a registry. */
  async function writeApp(title = "Notes"): Promise<void> {
    await writeNotesApp(laptop.machine, FOLDER, { password: PASSWORD, title });
    await laptop.machine.run(["sed", "-i", `s|node-runtime:24|${REGISTRY}/&|`, `${FOLDER}/compose.yaml`]);
  }

  async function pushNode(archive: string): Promise<void> {
    await a.copy(archive, "/root/node.tar");
    await shell(
      a,
      `docker load --input /root/node.tar; docker tag node-runtime:24 ${REGISTRY}/node-runtime:24
      docker push ${REGISTRY}/node-runtime:24; docker image rm node-runtime:24 ${REGISTRY}/node-runtime:24`,
    );
  }

  it("is deployed with one command, and answers to its name by mDNS", async () => {
    await Promise.all([laptop.uploadImage(images.valkey), pushNode(images.node), writeApp()]);
    expect(await up("--node", "pi-b")).toContain(APP_URL);
    await addNote("first");
    await expectServedBy(b);
    expect(await c.run(["docker", "image", "ls", "--quiet"])).toBe("");
  });

  it("adds no address to those that its node advertises", async () => {
    const { items } = await mesh.command<NodePage>("GET", "nodes?name=pi-b");
    expect(items[0]?.addresses).toEqual([expect.stringContaining(b.host.address)]);
  });

  describe("in Chromium", () => {
    const browsing = new Cleanup();
    let browser: Browser;
    let page: Page;
    beforeAll(async () => {
      browser = await launchTrustingBrowser();
      page = await browser.newPage();
      page.setDefaultTimeout(PATIENCE_MS);
    });
    afterAll(async () => {
      await browsing.run();
      await browser.close();
    });

    it("opens with the mesh's root certificate, and takes a note over a WebSocket", async () => {
      await page.goto(`http://${HOST}/`);
      expect(page.url()).toBe(`${APP_URL}/`);
      await page.getByText("Connected").waitFor();
      await page.getByLabel("Note").fill("by-websocket");
      await page.keyboard.press("Enter");
      await page.getByText("Saved by-websocket").waitFor();
      data.notes.push("by-websocket");
    });

    it("takes an upload of 200 MB", async () => {
      const [file, content] = [join(browsing.temporaryDirectory(), "video"), randomBytes(UPLOAD_BYTES)];
      writeFileSync(file, content);
      data.file = hash("sha256", content);
      await page.getByLabel("File").setInputFiles(file);
      await page.getByText(data.file).waitFor();
      await expectServedBy(b);
    });

    it("can neither read nor set the peer's cookies", async () => {
      const peerUrl = `https://pi-a.local:${PORT}/`;
      const { page: tab } = await openLoggedIn(browsing, browser, peerUrl, mesh.access);
      const cookies = await tab.context().cookies(peerUrl);
      expect(cookies).not.toEqual([]);
      await tab.goto(`${APP_URL}/`);
      for (const domain of ["local", "pi-a.local", HOST])
        await tab.evaluate(`document.cookie = "for-${domain}=1; Domain=${domain}; Secure"`);
      expect(await tab.evaluate("fetch('/cookies').then((answer) => answer.text())")).toBe(`for-${HOST}=1`);
      expect(await tab.context().cookies(peerUrl)).toEqual(cookies);
      // Cookies ignore ports, so the peer must not offer its login under the app's name.
      const url = `https://${b.host.address}:${PORT}/api/v2/session`;
      const { status } = await askFrom(laptop.machine.host, url, { headers: { host: `${HOST}:${PORT}` } });
      expect(status).toBe(403);
    });
  });

  it.each(["monitor", "operator"])("can be seen, but not deployed, with the role %s", async (role) => {
    const password = randomPassword();
    await mesh.command("POST", "users", {
      name: role,
      roles: [role],
      newPassword: password,
      password: mesh.access.password,
    });
    const environment = ["env", `PICTL_CONFIG=/root/${role}.json`, `PICTL_PASSWORD=${password}`];
    const asUser = (...args: string[]) => laptop.machine.run([...environment, "pictl", ...args]);
    const { fingerprint256 } = new X509Certificate(readFileSync(laptop.machine.path(ROOT_FILE)));
    await asUser(
      "login",
      `https://${a.host.address}:${PORT}`,
      "--user",
      role,
      "--fingerprint",
      fingerprint256,
    );
    expect(await asUser("apps", "list")).toContain("notes");
    await expect(asUser("apps", "up", `${FOLDER}/compose.yaml`, "--yes")).rejects.toThrow(/ended with 4/);
  });

  it("keeps its containers running while the peer restarts", async () => {
    const before = await containersOn(b);
    await b.run(["systemctl", "stop", "pi-controller"]);
    expect(await laptop.curl("--resolve", `${HOST}:443:${b.host.address}`, `${APP_URL}/title`)).toBe("Notes");
    await b.run(["systemctl", "start", "pi-controller"]);
    await expectServedBy(b);
    expect(await containersOn(b)).toBe(before);
  });

  it("starts again after a power cut", async () => {
    await addNote("before-power-cut");
    await b.pullPlug();
    await b.powerOn();
    await expectServedBy(b);
  });

  it("goes back with its data after an update that destroys the data", async () => {
    await addNote("before-broken-update");
    await laptop.machine.run(["tee", `${FOLDER}/server.ts`], BROKEN_SERVER);
    await expect(up()).rejects.toThrow(/Service web/);
    await expectServedBy(b);
    expect(await view()).toMatchObject({ revision: 1 });
  });

  it("gets its earlier files and data back when an update is undone", async () => {
    await writeApp("Better notes");
    await up();
    await expectServedBy(b);
    expect(await laptop.curl(`${APP_URL}/title`)).toBe("Better notes");
    await laptop.curl("--data", "after-update", `${APP_URL}/notes`);

    await pictl("apps", "undo", "notes", "--yes");
    await expectServedBy(b);
    expect(await laptop.curl(`${APP_URL}/title`)).toBe("Notes");
    expect(await laptop.curl(`${APP_URL}/notes`)).not.toContain("after-update");
    const { keptData } = await json<AppNode>("apps", "node", "pi-b");
    expect(keptData).toContainEqual(expect.objectContaining({ app: "notes", reason: "undo" }));
  });

  it("reports a newer image, and is updated to it", async () => {
    expect(await summary()).toMatchObject({ hasNewerImage: false });
    await laptop.uploadImage(images.newerValkey);
    await expect.poll(view, { interval: 500 }).toMatchObject({ hasNewerImage: true });
    await pushNode(images.newerNode);
    await pictl("apps", "update-images", "notes");
    await expectServedBy(b);
    for (const service of ["web", "db"])
      await b.run(["docker", "exec", `notes-${service}-1`, "ls", "/patched"]);
    await expect.poll(summary, { interval: 500 }).toMatchObject({ hasNewerImage: false });
  });

  it("moves to another node with its data and its name", async () => {
    await whileWritingToAll(async () => {
      await pictl("apps", "move", "notes", "pi-c");
    });
    await expectServedBy(c);
    expect(await containersOn(b)).toBe("");
  });

  it("loses nothing when the destination's power is cut during a move", async () => {
    let ended: OperationView | undefined;
    await whileWritingToAll(async () => {
      const { id } = await json<OperationView>("apps", "move", "notes", "pi-b", "--no-wait");
      const isReceiving = () =>
        globSync("scratch/part-*/first", { cwd: b.path("/var/lib/pi-controller-apps/notes") }).length > 0;
      await waitFor("pi-b receives the data", isReceiving, { everyMs: 20 });
      await b.pullPlug();
      await b.powerOn();
      ended = await endOf(() => mesh.command("GET", `operations/${id}`), 2 * PATIENCE_MS);
    });
    // Finishing the move and going back are both right.
    const [serving, other] = ended?.state === "done" ? [b, c] : [c, b];
    await expectServedBy(serving);
    expect(await containersOn(other)).toBe("");
  });

  it("has a backup that restic and age open with the emergency kit alone", async () => {
    await addNote("before-backup");
    await pictl("apps", "backup", "notes");
    const { machine: keeper } = await nodeOf((await view()).backup?.keeper);
    await laptop.machine.copy(keeper.path("/var/lib/pi-controller-app-backups/apps/notes"), "/root/backup");
    await laptop.machine.run(["tee", "/root/kit.key"], /AGE-SECRET-KEY-1\w+/.exec(kit)?.[0]);
    const restored = await shell(
      laptop.machine,
      `cd /root/backup/*
      restic --quiet -r . --password-command "age -d -i /root/kit.key password.age" restore latest --tag complete --target /root/restored
      find /root/restored -path '*/uploads/file' -exec sha256sum {} +
      grep --recursive --only-matching --no-filename --include '*.aof' before-backup /root/restored`,
    );
    expect(restored).toContain(data.file);
    expect(restored).toContain("before-backup");
  });

  it("is restored on another node after its node is lost, and the old copy never serves again", async () => {
    const [id] = (await view()).nodes;
    const { machine: lost } = await nodeOf(id);
    await lost.pullPlug();
    await waitFor(`${lost.name} is down`, async () => (await nodeOf(id)).state === "dead", SLOWLY);
    await pictl("apps", "restore", "notes", "pi-a", "--yes");
    await expectServedBy(a);

    await whileWritingToAll(async () => {
      await lost.powerOn();
      const containers = () => lost.run(["docker", "ps", "--all", "--quiet"]);
      await expect.poll(containers, { interval: 500 }).toBe("");
    });
    await expectServedBy(a);
    expect(data.notes.slice(data.notes.indexOf("before-backup"))).not.toContainEqual(
      expect.stringContaining(lost.name),
    );
  });

  it("masks its password in its logs", async () => {
    expect(await pictl("apps", "logs", "notes")).toContain("Connecting to valkey://default:***@db");
  });

  it("keeps its data when it is deleted, and finds it when it is deployed again", async () => {
    await pictl("apps", "delete", "notes", "--yes");
    expect(await containersOn(a)).toBe("");
    expect(await pictl("apps", "list")).not.toContain("notes");
    await expect(laptop.curl(`${APP_URL}/title`)).rejects.toThrow();
    await writeApp();
    await up();
    await expectServedBy(a);
  });

  it("leaves its password in no document, journal, event, audit record or answer", async () => {
    const traces = new Map<string, Buffer>([["pictl's output", Buffer.from(printed.join("\n"))]]);
    const { items } = await mesh.command<NodePage>("GET", "nodes");
    const paths = [
      ...["apps", "apps/notes", "apps/notes/files", "apps/notes/logs", "apps/notes/backups"],
      ...["operations", "events?limit=500"],
      ...items.flatMap(({ id }) => [`audit?node=${id}&limit=500`, `nodes/${id}/apps`]),
    ];
    for (const path of paths) traces.set(path, Buffer.from(JSON.stringify(await mesh.command("GET", path))));
    for (const machine of mesh.machines) {
      traces.set(
        `${machine.name}'s journal`,
        Buffer.from(await machine.run(["journalctl", "--output=export"])),
      );
      for (const file of globSync("**/*", { cwd: machine.path("/var/lib/pi-controller") })) {
        const path = machine.path(`/var/lib/pi-controller/${file}`);
        if (statSync(path, { throwIfNoEntry: false })?.isFile())
          traces.set(`${machine.name}: ${file}`, readFileSync(path));
      }
    }
    const forms = encodingsOf(PASSWORD);
    const leaks = [...traces].filter(([, content]) => forms.some((form) => content.includes(form)));
    expect(leaks.map(([place]) => place)).toEqual([]);
  });
});

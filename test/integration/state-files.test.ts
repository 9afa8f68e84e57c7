// Features: all
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { json } from "node:stream/consumers";
import { isManaged } from "@pi-controller/schema";
import { afterAll, beforeAll, expect, it } from "vitest";
import { OWNED_FILES, ownState } from "../../peer/src/storage/data-directory.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";

const cleanup = new Cleanup();
const alerts: string[] = [];
let peer: PeerProcess;
afterAll(() => cleanup.run());

async function startReceiver(): Promise<string> {
  const server = createServer((request, response) => {
    void json(request).then((body) => {
      // Alerts that are close in time share one message.
      const message = body as { alerts: { title: string }[] };
      alerts.push(...message.alerts.map(({ title }) => title));
      response.end();
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  cleanup.add(() => server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`;
}

async function change(method: string, path: string, request: object): Promise<void> {
  const { body, status } = await peer.send(method, `/api/v2/${path}`, request);
  expect(status, JSON.stringify(body)).toBeLessThan(300);
}

async function itemsOf(path: string): Promise<Record<string, unknown>[]> {
  const { body, status } = await peer.request(`/api/v2/${path}`);
  expect(status, JSON.stringify(body)).toBe(200);
  return (body as { items: Record<string, unknown>[] }).items;
}

const fileProblems = async () =>
  (await itemsOf("problems")).map(({ title }) => String(title)).filter((title) => title.includes(" file "));
const pathOf = (name: string) => join(peer.dataDirectory, name);

async function restartAfter(fault: () => void): Promise<void> {
  expect(await peer.kill("SIGTERM"), peer.log).toBe(0);
  fault();
  peer = cleanup.peer(await peer.again());
}

/** Reading it then gives EIO, as a bad block does. */
function makeUnreadable(name: string): void {
  const path = pathOf(name);
  mkdirSync(dirname(path), { recursive: true });
  if (existsSync(path)) renameSync(path, `${path}.intact`);
  symlinkSync("/proc/self/mem", path);
}

function makeReadable(name: string): void {
  const path = pathOf(name);
  if (existsSync(`${path}.intact`)) renameSync(`${path}.intact`, path);
  else rmSync(path);
}

beforeAll(async () => {
  const dataDirectory = cleanup.temporaryDirectory();
  peer = cleanup.peer(await PeerProcess.start({ name: "pi-a", dataDirectory, flags: ["--no-mdns"] }));
  await peer.claim("home");
  const { node } = await peer.session();
  await change("POST", "alert-channels", {
    name: "hook",
    kind: "webhook",
    url: await startReceiver(),
    delaySeconds: 0,
  });
  await change("POST", "devices", { name: "lamp", node, kind: "switch", gpio: 17 });
  await change("POST", "devices", { name: "fan", node, kind: "switch", gpio: 27 });
  await change("PUT", "views/hall", { items: ["lamp"] });
  await change("POST", "rules", {
    name: "tell",
    when: { type: "change", device: "lamp" },
    actions: [{ type: "alert", title: "Switched" }],
  });
});

it("serves while no feature can read its files, and resumes with nothing lost", async () => {
  const own: readonly unknown[] = Object.values(ownState.stateFiles);
  const names = OWNED_FILES.filter((file) => isManaged(file) && !own.includes(file)).map(({ name }) => name);
  await restartAfter(() => names.forEach(makeUnreadable));
  const titles = ["alert-channels", "devices.json", "rules.json"].map(
    (name) => `pi-a cannot read its file ${name}`,
  );
  await expect.poll(fileProblems).toEqual(expect.arrayContaining(titles));
  expect(await itemsOf("nodes")).toHaveLength(1);

  names.forEach(makeReadable);
  // It starts over to release its pins, now that it knows that its identity is not contested.
  await expect.poll(() => peer.log.match(/"Serving /g)).toHaveLength(2);
  await expect.poll(fileProblems).toEqual([]);
  await expect.poll(() => itemsOf("views")).toMatchObject([{ name: "hall", items: ["lamp"] }]);
  await expect.poll(() => itemsOf("rules")).toMatchObject([{ status: "active" }]);
  await change("POST", "devices/lamp/state", { value: "on" });
  await expect.poll(() => alerts).toContain("Switched");
});

it("serves while its own state files are unreadable, and starts over once it can read them", async () => {
  const names = Object.values(ownState.stateFiles).map(({ name }) => name);
  await restartAfter(() => names.forEach(makeUnreadable));
  await expect.poll(fileProblems).toHaveLength(names.length);
  names.forEach(makeReadable);
  await expect.poll(() => peer.log.match(/"Serving /g)).toHaveLength(2);
  expect(await fileProblems()).toEqual([]);
});

it("runs the intact devices of a file that was cut short, and sends an alert", async () => {
  const path = pathOf("devices.json");
  await restartAfter(() => writeFileSync(path, readFileSync(path).subarray(0, -10)));
  await expect.poll(() => alerts).toContain("The file devices.json on pi-a was damaged");
  await change("POST", "devices/lamp/state", { value: "off" });
});

it("keeps a copy of the alert channels after a changed byte, and still says so after a restart", async () => {
  const damaged = readFileSync(pathOf("alert-channels"));
  damaged.writeUInt8(damaged.readUInt8(40) ^ 1, 40);
  await restartAfter(() => writeFileSync(pathOf("alert-channels"), damaged));
  await expect.poll(() => peer.log).toContain("A damaged file was set aside: its spare copy is used");
  await restartAfter(() => {});
  expect(await fileProblems()).toContain("The file alert-channels on pi-a was damaged");
  const copies = readdirSync(peer.dataDirectory).filter((name) => name.startsWith("alert-channels.damaged-"));
  expect(copies.map((name) => readFileSync(pathOf(name)))).toEqual([damaged]);
});

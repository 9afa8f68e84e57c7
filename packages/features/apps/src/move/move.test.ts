import { TEST_PASSWORD } from "@pi-controller/feature/testing";
import { MeshError, MINUTE_MS } from "@pi-controller/schema";
import { expect, it } from "vitest";
import {
  discardAppData,
  inspectAppNode,
  listAppBackups,
  moveApp,
  planAppMove,
  restartApp,
  restoreApp,
  startApp,
  stopApp,
} from "../contract/index.ts";
import { appFile } from "../files/index.ts";
import { AppMesh, idOf, WIKI } from "../testing/app-mesh.ts";

const TO_B = { ...WIKI, node: idOf("b") };

async function keptOn(mesh: AppMesh, name: string): Promise<string> {
  const { keptData } = await mesh.call(inspectAppNode, { node: idOf(name) });
  expect(keptData).toHaveLength(1);
  return keptData[0]?.id ?? "";
}

it("moves an app with its data, name, certificate and backups", async () => {
  const mesh = await AppMesh.withWiki({ password: TEST_PASSWORD });
  await mesh.backUp();
  await mesh.succeed(moveApp, TO_B, { at: "c" });
  expect([mesh.serving(), mesh.data("b")]).toEqual([["b"], mesh.world.writes]);
  expect([...mesh.ports.announcements]).toEqual([{ host: "wiki.local", node: "b" }]);
  expect([mesh.machine("a").routes.size, mesh.kept("b")]).toEqual([0, []]);
  expect(await mesh.view()).toMatchObject({ state: "running", isCertified: true, nodes: [idOf("b")] });
  await mesh.backUp();
  const { items } = await mesh.call(listAppBackups, WIKI);
  expect(items).toMatchObject([{ node: idOf("b"), repository: items[1]?.repository }, { node: idOf("a") }]);
  expect(mesh.problems).toEqual([]);
});

it("runs the same image on the new node, even if its tag has a newer one", async () => {
  const mesh = await AppMesh.withWiki();
  mesh.world.push("wiki:1");
  await mesh.succeed(moveApp, TO_B);
  expect(new Set(mesh.data("b").map(({ image }) => image)).size).toBe(1);
});

it("moves an app back with its newest data", async () => {
  const mesh = await AppMesh.withWiki();
  await mesh.succeed(moveApp, TO_B);
  await mesh.succeed(moveApp, { ...WIKI, node: idOf("a") });
  expect([mesh.serving(), mesh.data("a")]).toEqual([["a"], mesh.world.writes]);
});

it("does not offer a stopped app's data for discarding after its move has failed", async () => {
  const mesh = await AppMesh.withWiki();
  await mesh.call(stopApp, WIKI);
  mesh.machine("b").durations.set("install", MINUTE_MS);
  mesh.machine("b").failures.set("activate", new MeshError("FAILED_PRECONDITION", "It broke"));
  const move = await mesh.call(moveApp, TO_B);
  await mesh.until(() => mesh.machine("a").apps.get("wiki")?.mode?.mode === "fenced");
  expect(await mesh.finish(move)).toMatchObject({ state: "failed" });
  expect((await mesh.call(inspectAppNode, { node: idOf("a") })).keptData).toEqual([]);
});

it("leaves a stopped app stopped", async () => {
  const mesh = await AppMesh.withWiki();
  await mesh.call(stopApp, WIKI);
  await mesh.succeed(moveApp, TO_B);
  expect([mesh.serving(), mesh.data("b")]).toEqual([[], mesh.world.writes]);
});

it("does not stop an app that the destination's plan refuses", async () => {
  const mesh = await AppMesh.withWiki();
  mesh.machine("b").listening = [{ address: "0.0.0.0", port: 8_080, protocol: "tcp", program: "nginx" }];
  await expect(mesh.call(moveApp, TO_B)).rejects.toThrow("8080");
  expect([mesh.serving(), mesh.machine("a").starts]).toEqual([["a"], 1]);
});

it.each(["import", "install", "activate", "up"])(
  "gives the app back if the task %s keeps failing on the destination",
  async (task) => {
    const mesh = await AppMesh.withWiki();
    mesh.machine("b").failures.set(task, new MeshError("RESOURCE_EXHAUSTED", "No space left"));
    expect((await mesh.operate(moveApp, TO_B)).problem?.message).toContain("No space left");
    expect([mesh.serving(), mesh.data("a")]).toEqual([["a"], mesh.world.writes]);
  },
);

it("creates the containers on the destination once, while the app still runs on the source", async () => {
  const mesh = await AppMesh.withWiki();
  const b = mesh.machine("b");
  mesh.machine("a").durations.set("export", 5 * MINUTE_MS);
  const move = await mesh.call(moveApp, TO_B);
  await mesh.clock.advance(4 * MINUTE_MS);
  expect([mesh.serving(), b.containersOf("wiki").length > 0]).toEqual([["a"], true]);
  expect(await mesh.finish(move)).toMatchObject({ state: "done" });
  expect(b.calls.filter((call) => call === "install")).toHaveLength(1);
});

it("creates no containers before the data has arrived if Compose copies a config into them", async () => {
  const compose = `services:
  web: { image: "wiki:1", restart: always, configs: [motto] }
configs: { motto: { content: Hello } }
`;
  const mesh = await AppMesh.withWiki({ files: [appFile("compose.yaml", compose)] });
  mesh.machine("a").durations.set("export", 5 * MINUTE_MS);
  const move = await mesh.call(moveApp, TO_B);
  await mesh.clock.advance(4 * MINUTE_MS);
  expect([mesh.serving(), mesh.machine("b").containersOf("wiki")]).toEqual([["a"], []]);
  expect(await mesh.finish(move)).toMatchObject({ state: "done" });
});

it("leaves nothing on the destination if the copy fails", async () => {
  const mesh = await AppMesh.withWiki();
  mesh.machine("b").failures.set("import", new MeshError("RESOURCE_EXHAUSTED", "No space left"));
  await mesh.operate(moveApp, TO_B);
  expect([mesh.machine("b").calls.includes("install"), mesh.machine("b").apps.size]).toEqual([true, 0]);
});

it("keeps a folder that the owner has prepared on the destination if the copy fails", async () => {
  const mesh = await AppMesh.withWiki();
  const data = mesh.data("a").slice(0, 1);
  mesh.machine("b").folderOf("wiki").data = data;
  mesh.machine("b").failures.set("import", new MeshError("RESOURCE_EXHAUSTED", "No space left"));
  await mesh.operate(moveApp, TO_B);
  expect(mesh.data("b")).toEqual(data);
});

it("does not offer what an early installation has written as kept data", async () => {
  const mesh = await AppMesh.withWiki();
  mesh.machine("b").mounts.set("data", { isEmpty: false });
  await mesh.succeed(moveApp, TO_B);
  expect(mesh.kept("b")).toEqual([]);
});

it("keeps the volumes of a Compose project that the destination had before", async () => {
  const mesh = await AppMesh.withWiki();
  const data = mesh.data("a").slice(0, 1);
  mesh.machine("b").formerProject = { name: "wiki", data };
  await mesh.succeed(moveApp, TO_B);
  expect(mesh.kept("b")).toEqual([data]);
});

it("keeps the destination's volumes even if Docker did not list them during the preparation", async () => {
  const mesh = await AppMesh.withWiki();
  const b = mesh.machine("b");
  const data = mesh.data("a").slice(0, 1);
  b.formerProject = { name: "wiki", data };
  b.mounts.set("data", { isEmpty: false });
  const move = await mesh.call(moveApp, TO_B);
  b.inspectionProblem = "Docker is not running on this node";
  expect(await mesh.finish(move)).toMatchObject({ state: "done" });
  expect(mesh.kept("b")).toEqual([data]);
});

it("can start from the received data if the source is destroyed before it hands over", async () => {
  const mesh = await AppMesh.withWiki();
  const move = await mesh.call(moveApp, TO_B, { at: "c" });
  await mesh.until(() => mesh.kept("b").length > 0, 5);
  mesh.powerOff("a");
  expect(await mesh.finish(move, "c")).toMatchObject({ state: "failed" });
  await mesh.succeed(restoreApp, { ...TO_B, kept: await keptOn(mesh, "b") });
  expect([mesh.serving(), mesh.data("b")]).toEqual([["b"], mesh.world.writes]);
});

it("can start from the source's data if the destination is destroyed after the hand-over", async () => {
  const mesh = await AppMesh.withWiki();
  const move = await mesh.call(moveApp, TO_B, { at: "c" });
  await mesh.reach(move, "apply");
  await mesh.remove("b");
  await mesh.finish(move, "c");
  await mesh.succeed(restoreApp, { ...WIKI, node: idOf("a"), kept: await keptOn(mesh, "a") });
  expect([mesh.serving(), mesh.data("a")]).toEqual([["a"], mesh.world.writes]);
});

it("lets the source's data be discarded only once the move has ended", async () => {
  const mesh = await AppMesh.withWiki();
  mesh.machine("b").durations.set("up", MINUTE_MS);
  const move = await mesh.call(moveApp, TO_B);
  await mesh.clock.advance(20_000);
  const discard = { node: idOf("a"), id: await keptOn(mesh, "a") };
  await expect(mesh.call(discardAppData, discard)).rejects.toMatchObject({ code: "ABORTED" });
  await mesh.finish(move);
  await mesh.call(discardAppData, discard);
  expect([mesh.serving(), mesh.machine("a").apps.size]).toEqual([["b"], 0]);
});

it("is not reverted by a stop and start on a node that has not heard of it", async () => {
  const mesh = await AppMesh.withWiki();
  mesh.partition(["c"]);
  await mesh.succeed(moveApp, TO_B, { at: "a" });
  await expect(mesh.call(stopApp, WIKI, { at: "c" })).rejects.toThrow("Could not complete");
  await expect(mesh.call(startApp, WIKI, { at: "c" })).rejects.toThrow("Could not complete");
  mesh.heal();
  await mesh.clock.advance(MINUTE_MS);
  expect([mesh.serving(), mesh.machine("a").starts]).toEqual([["b"], 1]);
});

it("does not restart an app that was stopped after the move failed, when the destination returns", async () => {
  const mesh = await AppMesh.withWiki();
  const move = await mesh.call(moveApp, TO_B, { at: "c" });
  await mesh.reach(move, "receive");
  mesh.powerOff("b");
  await mesh.finish(move, "c");
  await mesh.call(stopApp, WIKI);
  await mesh.start("b");
  await mesh.clock.advance(MINUTE_MS);
  expect(mesh.serving()).toEqual([]);
});

it("keeps the app running during the first pass of the copy", async () => {
  const mesh = await AppMesh.withWiki();
  mesh.machine("a").durations.set("export", MINUTE_MS);
  const move = await mesh.call(moveApp, TO_B);
  await mesh.reach(move, "copy");
  await mesh.clock.advance(25_000);
  expect(mesh.serving()).toEqual(["a"]);
  await mesh.finish(move);
  expect([mesh.serving(), mesh.data("b")]).toEqual([["b"], mesh.world.writes]);
});

it("finishes a move although the app is restarted during the first pass", async () => {
  const mesh = await AppMesh.withWiki();
  mesh.machine("a").durations.set("export", MINUTE_MS);
  const move = await mesh.call(moveApp, TO_B);
  await mesh.reach(move, "copy");
  await mesh.clock.advance(10_000);
  await mesh.call(restartApp, WIKI);
  expect(await mesh.finish(move)).toMatchObject({ state: "done" });
});

it("tries the copy again if the source loses its connection", async () => {
  const mesh = await AppMesh.withWiki();
  mesh.machine("a").failures.set("export", new MeshError("UNAVAILABLE", "The connection was reset"));
  const move = await mesh.call(moveApp, TO_B);
  await mesh.reach(move, "copy");
  await mesh.clock.advance(12_000);
  mesh.machine("a").failures.clear();
  expect(await mesh.finish(move)).toMatchObject({ state: "done" });
  expect([mesh.serving(), mesh.data("b")]).toEqual([["b"], mesh.world.writes]);
});

it("gives the app back rather than copy everything again while it is down", async () => {
  const mesh = await AppMesh.withWiki();
  const move = await mesh.call(moveApp, TO_B, { at: "c" });
  await mesh.reach(move, "receive");
  mesh.powerOff("b");
  await mesh.start("b");
  expect((await mesh.finish(move, "c")).problem?.message).toContain("was interrupted");
  expect([mesh.serving(), mesh.data("a")]).toEqual([["a"], mesh.world.writes]);
});

it("moves without a folder that the destination lacks only when told to", async () => {
  const mesh = await AppMesh.withWiki();
  mesh.machine("a").mounts.set("data", { uses: [], isReadOnly: true, isEmpty: false });
  const fact = "data stays on a, and does not exist on b.";
  expect((await mesh.call(planAppMove, TO_B)).refusals.join()).toContain(fact);
  await expect(mesh.call(moveApp, TO_B)).rejects.toThrow(fact);
  expect((await mesh.succeed(moveApp, { ...TO_B, withoutHostData: true })).remarks).toContain(fact);
});

it.each([
  ["does not fit", { bytes: 30e9 }, "free disk space"],
  [
    "another container writes to",
    { users: [{ name: "samba", app: null, isRunning: true, isReadOnly: false }] },
    "samba",
  ],
])("refuses to move data that %s", async (_name, mount, message) => {
  const mesh = await AppMesh.withWiki();
  mesh.machine("a").mounts.set("data", mount);
  await expect(mesh.call(moveApp, TO_B)).rejects.toThrow(message);
});

it("names the apps that a move cuts off", async () => {
  const mesh = await AppMesh.withWiki();
  mesh.machine("a").networkUsers = [{ app: "bridge", name: "bridge-1", network: "iot", isRunning: true }];
  const { remarks } = await mesh.call(planAppMove, TO_B);
  expect(remarks).toContain("The app bridge will no longer reach wiki on the network iot.");
});

import { TEST_PASSWORD } from "@pi-controller/feature/testing";
import { MeshError, MINUTE_MS } from "@pi-controller/schema";
import { beforeEach, describe, expect, it } from "vitest";
import { inspectAppNode, moveApp, startApp } from "../contract/index.ts";
import { stepInputs } from "../step-inputs.ts";
import { AppMesh, idOf, WIKI } from "../testing/app-mesh.ts";
import { askFullSource } from "./full-source.ts";

const TO_B = { ...WIKI, node: idOf("b") };
const AT_C = { at: "c" };

let mesh: AppMesh;
let freeSpace: () => void;

beforeEach(async () => {
  mesh = await AppMesh.withWiki({ password: TEST_PASSWORD });
  freeSpace = mesh.fillDisk("a");
});

const expectOnlyOn = (node: string): void =>
  expect([mesh.serving(), mesh.data(node)]).toEqual([[node], mesh.world.writes]);

describe("after a move off a full disk", () => {
  beforeEach(async () => {
    await mesh.succeed(moveApp, TO_B, AT_C);
  });

  it("the app runs on the new node, with its last write", () => expectOnlyOn("b"));

  it("only the new node announces the app's name", () => {
    expect([...mesh.ports.announcements]).toEqual([{ host: "wiki.local", node: "b" }]);
  });

  it("the old copy is listed as kept, so that the owner can discard it", async () => {
    const { keptData } = await mesh.call(inspectAppNode, { node: idOf("a") }, AT_C);
    expect(keptData).toMatchObject([{ app: "wiki", reason: "relocation" }]);
  });

  it("the old node does not start its copy after a power cut, although its record still names it", async () => {
    mesh.powerOff("a");
    await mesh.start("a");
    await mesh.clock.advance(5 * MINUTE_MS);
    await expect(mesh.call(startApp, WIKI, { at: "a" })).rejects.toThrow("was stopped");
    expectOnlyOn("b");
  });

  it("the old node does not announce the app's name after a restart", async () => {
    await mesh.restart("a");
    await mesh.clock.advance(5 * MINUTE_MS);
    expect([...mesh.ports.announcements]).toEqual([{ host: "wiki.local", node: "b" }]);
  });

  it("no other node than the new one can give the app back to a restarted old node", async () => {
    const [first] = mesh.operations("c").plans("apps.move")[0]?.plan.steps ?? [];
    const { fallback, fullSourceVersion = 0, record } = stepInputs["apps.prepare-move"].parse(first?.input);
    const ask = askFullSource(mesh.peer("c").contextOf({ name: "apps" }), {
      ...WIKI,
      version: fullSourceVersion,
    });
    await mesh.restart("a");
    await mesh.clock.advance(MINUTE_MS);
    const renamed = { ...record, instances: record.instances.map((each) => ({ ...each, node: idOf("c") })) };
    for (const each of [record, renamed])
      await expect(mesh.run(ask(idOf("a"), "apps.give-back", { fallback, record: each }))).rejects.toThrow(
        "called off",
      );
  });

  it("the app can move back once there is space", async () => {
    freeSpace();
    await mesh.succeed(moveApp, { ...WIKI, node: idOf("a") }, AT_C);
    expectOnlyOn("a");
  });
});

describe("a move off a full disk", () => {
  it.each(["import", "up"])("gives the app back if the task %s fails on the new node", async (task) => {
    mesh.machine("b").failures.set(task, new MeshError("FAILED_PRECONDITION", "It broke"));
    expect((await mesh.operate(moveApp, TO_B, AT_C)).problem?.message).toContain("It broke");
    await mesh.clock.advance(MINUTE_MS);
    expectOnlyOn("a");
  });

  it("can be repeated after a failure", async () => {
    mesh.machine("b").failures.set("up", new MeshError("FAILED_PRECONDITION", "It broke"));
    await mesh.operate(moveApp, TO_B, AT_C);
    mesh.machine("b").failures.clear();
    await mesh.succeed(moveApp, TO_B, AT_C);
    expectOnlyOn("b");
  });

  it("starts the app again if the new node dies before the hand-over", async () => {
    await mesh.call(moveApp, TO_B, AT_C);
    await mesh.until(() => mesh.serving().length === 0, 5);
    mesh.powerOff("b");
    await mesh.clock.advance(12 * MINUTE_MS);
    expectOnlyOn("a");
  });

  it("is called off if the old node restarts before the hand-over", async () => {
    const move = await mesh.call(moveApp, TO_B, AT_C);
    await mesh.until(() => mesh.kept("b").length > 0, 5);
    mesh.crash("a");
    await mesh.start("a");
    expect(await mesh.finish(move, "c")).toMatchObject({ state: "failed" });
    await mesh.clock.advance(2 * MINUTE_MS);
    expectOnlyOn("a");
  });

  it("gives the app back if the old node restarts just after the hand-over, and the new one fails", async () => {
    mesh.machine("b").durations.set("install", MINUTE_MS);
    mesh.machine("b").failures.set("up", new MeshError("FAILED_PRECONDITION", "It broke"));
    const move = await mesh.call(moveApp, TO_B, AT_C);
    await mesh.until(() => mesh.machine("a").apps.get("wiki")?.mode?.mode === "fenced", 5);
    mesh.crash("a");
    await mesh.start("a");
    expect(await mesh.finish(move, "c")).toMatchObject({ state: "failed" });
    await mesh.clock.advance(2 * MINUTE_MS);
    expectOnlyOn("a");
  });

  it("gives the app back if the old node is off at the moment when the new one fails", async () => {
    mesh.machine("b").durations.set("install", MINUTE_MS);
    mesh.machine("b").failures.set("up", new MeshError("FAILED_PRECONDITION", "It broke"));
    const move = await mesh.call(moveApp, TO_B, AT_C);
    await mesh.until(() => mesh.machine("a").apps.get("wiki")?.mode?.mode === "fenced", 5);
    mesh.crash("a");
    await mesh.finish(move, "c");
    await mesh.start("a");
    await mesh.clock.advance(2 * MINUTE_MS);
    expectOnlyOn("a");
  });

  it("gives the app's files to no other node than the new one", async () => {
    mesh.machine("b").durations.set("pull", 5 * MINUTE_MS);
    await mesh.call(moveApp, TO_B, AT_C);
    const [first] = mesh.operations("c").plans("apps.move")[0]?.plan.steps ?? [];
    const { fullSourceVersion: version = 0 } = stepInputs["apps.prepare-move"].parse(first?.input);
    const askAs = (name: string) => {
      const context = mesh.peer(name).contextOf({ name: "apps" });
      return mesh.run(askFullSource(context, { ...WIKI, version })(idOf("a"), "apps.bundle", null));
    };
    await expect(askAs("c")).rejects.toThrow("called off");
    expect(await askAs("b")).toHaveProperty("bundle");
  });

  it("has to be requested at another node", async () => {
    await expect(mesh.call(moveApp, TO_B, { at: "a" })).rejects.toThrow("Log in to another node, such as b");
  });
});

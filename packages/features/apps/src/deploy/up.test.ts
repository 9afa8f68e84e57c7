import { TEST_PASSWORD } from "@pi-controller/feature/testing";
import { DryRunPassed } from "@pi-controller/procedures";
import { MeshError, type MetricsSample } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import {
  certifyApp,
  deleteApp,
  deployApp,
  getAppFiles,
  listApps,
  listAppVariables,
  planApp,
} from "../contract/index.ts";
import { appFile } from "../files/index.ts";
import { readRevision } from "../node-procedures.ts";
import { AppMesh, DB_PASSWORD, idOf, WIKI, wikiFiles } from "../testing/app-mesh.ts";
import { GIB } from "../testing/plans.ts";

const ON_A = { ...WIKI, files: wikiFiles(), node: idOf("a") };
const GARDEN = { room: "garden" };

/** @param nodes the GiB that each gossips as free */
async function withFreeMemory(nodes: Record<string, number>): Promise<AppMesh> {
  const mesh = await AppMesh.of(Object.keys(nodes));
  for (const [name, free] of Object.entries(nodes))
    mesh.node(name).metrics = {
      memoryTotalBytes: 4 * GIB,
      memoryUsedBytes: (4 - free) * GIB,
    } as MetricsSample;
  return mesh;
}

describe("a dry run", () => {
  const dryRun = { context: { isDryRun: true } } as const;

  it("leaves a new app undeployed", async () => {
    const mesh = await AppMesh.of();
    await expect(mesh.call(deployApp, ON_A, dryRun)).rejects.toThrow(DryRunPassed);
    await mesh.clock.advance(60_000);
    const { apps, images, memory } = mesh.machine("a");
    expect([apps.size, images.size, memory.staged.size, mesh.record()]).toEqual([0, 0, 0, undefined]);
  });

  it("leaves a running app as it is", async () => {
    const mesh = await AppMesh.withWiki();
    const state = () => [mesh.record(), mesh.serving(), mesh.machine("a").starts];
    const before = state();
    const changed = { ...WIKI, files: wikiFiles("broken") };
    await expect(mesh.call(deployApp, changed, dryRun)).rejects.toThrow(DryRunPassed);
    await expect(mesh.call(deleteApp, { ...WIKI, deleteData: true }, dryRun)).rejects.toThrow(DryRunPassed);
    await mesh.clock.advance(60_000);
    expect(state()).toEqual(before);
  });

  it("finds a port that is taken on the app's node", async () => {
    const mesh = await AppMesh.of();
    mesh.machine("a").listening = [{ address: "0.0.0.0", port: 8_080, protocol: "tcp", program: "nginx" }];
    await expect(mesh.call(deployApp, ON_A, { ...dryRun, at: "b" })).rejects.toThrow("8080");
  });
});

describe("a new app", () => {
  it("runs on the named node, under its name", async () => {
    const mesh = await AppMesh.of();
    await mesh.up(ON_A, { at: "b" });
    expect(mesh.serving()).toEqual(["a"]);
    expect(await mesh.view({ at: "c" })).toMatchObject({
      state: "running",
      revision: 1,
      urls: ["https://wiki.local"],
    });
    expect([...mesh.ports.announcements]).toEqual([{ host: "wiki.local", node: "a" }]);
    expect(mesh.record()?.backup?.keeper).not.toBe(idOf("a"));
    expect(mesh.eventTypes()).toEqual(["app.deployed"]);
    expect(mesh.problems).toEqual([]);
  });

  it("runs on each node that has the labels", async () => {
    const mesh = await AppMesh.of([{ name: "a", labels: GARDEN }, "b", { name: "c", labels: GARDEN }]);
    await mesh.up({ files: wikiFiles(), labels: "room=garden" });
    expect(mesh.serving()).toEqual(["a", "c"]);
    expect(mesh.ports.announcements.size).toBe(1);
  });

  it("does not run on a node that labels itself later, until it is deployed again", async () => {
    const mesh = await AppMesh.of([{ name: "a", labels: GARDEN }, "b"]);
    await mesh.up({ files: wikiFiles(), labels: "room=garden" });
    await mesh.describe("b", { labels: GARDEN });
    await mesh.clock.advance(60_000);
    expect(mesh.serving()).toEqual(["a"]);
    await mesh.up({});
    expect(mesh.serving()).toEqual(["a", "b"]);
    expect(mesh.machine("a").starts).toBe(1);
  });

  it("runs on the node with the most free memory among those where it fits", async () => {
    const mesh = await withFreeMemory({ a: 1, b: 2, c: 3 });
    mesh.machine("c").listening = [{ address: "0.0.0.0", port: 8_080, protocol: "tcp", program: "nginx" }];
    await mesh.up({ files: wikiFiles() });
    expect(mesh.serving()).toEqual(["b"]);
  });

  it("is sent only to the roomiest node that allows apps", async () => {
    const mesh = await withFreeMemory({ a: 1, b: 2, c: 3, d: 4 });
    mesh.machine("d").isAllowed = false;
    await mesh.up({ files: wikiFiles() });
    const receivers = mesh.machines.filter(({ calls }) => calls.includes("stageAppFiles"));
    expect(receivers.map(({ name }) => name)).toEqual(["c"]);
  });

  it("changes nothing if its plan has a refusal", async () => {
    const mesh = await AppMesh.of();
    const machine = mesh.machine("a");
    machine.listening = [{ address: "0.0.0.0", port: 8_080, protocol: "tcp", program: "nginx" }];
    expect(await mesh.call(planApp, ON_A)).toMatchObject({ isAccepted: false });
    await expect(mesh.call(deployApp, ON_A)).rejects.toThrow("8080");
    await mesh.clock.advance(1_000);
    expect([machine.apps.size, machine.images.size, machine.memory.staged.size]).toEqual([0, 0, 0]);
    expect(mesh.record()).toBeUndefined();
  });

  it("names a simulated board as the reason why a node does not allow apps", async () => {
    const mesh = await AppMesh.of();
    mesh.hasSimulatedBoards = true;
    mesh.machine("a").isAllowed = false;
    await mesh.restart("a");
    await expect(mesh.call(deployApp, ON_A)).rejects.toThrow("its board is simulated");
  });

  it("is refused on a node whose owner does not allow apps", async () => {
    const mesh = await AppMesh.of();
    mesh.machine("a").isAllowed = false;
    await expect(mesh.call(deployApp, ON_A)).rejects.toThrow("sudo pi-controller allow-apps");
  });

  it.each(["   ports: []", "    prots: []", "    ports: 80"])(
    "has the faulty line %j named although no node allows apps",
    async (line) => {
      const mesh = await AppMesh.of();
      mesh.machine("a").isAllowed = false;
      const files = [appFile("compose.yaml", `services:\n  web:\n    image: a\n${line}\n`)];
      await expect(mesh.call(deployApp, { ...ON_A, files })).rejects.toThrow("compose.yaml, line 4");
    },
  );

  it("stays listed if it does not become healthy, and is repaired by deploying it again", async () => {
    const mesh = await AppMesh.of();
    const failed = await mesh.operate(deployApp, { ...ON_A, files: wikiFiles("broken") });
    expect(failed.problem?.message).toContain("fails its health check");
    expect(await mesh.call(listApps, {})).toMatchObject({ items: [{ state: "unhealthy" }] });
    await mesh.up(ON_A);
    expect(mesh.imageOn("a")).toBe("wiki:1");
  });
});

describe("deploying an app again", () => {
  it.each([
    ["nothing has changed", { files: wikiFiles() }],
    ["only a setting has changed", { backup: { keep: 3 } }],
  ])("restarts nothing if %s", async (_what, request) => {
    const mesh = await AppMesh.withWiki();
    await mesh.up(request);
    expect(mesh.machine("a").starts).toBe(1);
    expect(mesh.machine("a").calls).not.toContain("save");
    expect(mesh.record()).toMatchObject({ revision: { number: 1 }, backup: { keeper: idOf("c") } });
  });

  it("reuses the files named in keepFiles", async () => {
    const mesh = await AppMesh.withWiki();
    await mesh.up({ files: wikiFiles("2").slice(0, 1), keepFiles: [".env"] }, { at: "b" });
    expect(mesh.imageOn("a")).toBe("wiki:2");
    const { files, secretFiles } = await mesh.call(getAppFiles, WIKI, { at: "b" });
    expect({ files, secretFiles }).toEqual({ files: wikiFiles("2").slice(0, 1), secretFiles: [".env"] });
  });

  it("keeps a variable that was set, and restarts nothing for it", async () => {
    const files = wikiFiles("1", "an-older-password");
    const mesh = await AppMesh.withWiki({ files, variables: [{ name: "DB_PASSWORD", value: DB_PASSWORD }] });
    const { remarks } = await mesh.up({ files }, { at: "b" });
    const { bundle } = await mesh.call(readRevision, { ...WIKI, node: idOf("a") });
    expect(bundle.files).toEqual(expect.arrayContaining(wikiFiles()));
    expect(mesh.machine("a").starts).toBe(1);
    expect(remarks).toContainEqual(expect.stringMatching(/stay as they were set.*DB_PASSWORD/));
  });

  it("keeps a secret file that is not sent", async () => {
    const mesh = await AppMesh.withWiki();
    await mesh.up({ files: wikiFiles("2").slice(0, 1) });
    expect(await mesh.call(listAppVariables, WIKI, { at: "b" })).toEqual({
      items: [{ name: "DB_PASSWORD", file: ".env", isEmpty: false }],
    });
  });

  it("refuses another node, which would leave the data behind", async () => {
    const mesh = await AppMesh.withWiki();
    await expect(mesh.call(deployApp, { ...WIKI, node: idOf("b") })).rejects.toThrow("pictl apps move");
  });

  it("does not stop the app if the new image cannot be downloaded", async () => {
    const mesh = await AppMesh.withWiki();
    mesh.machine("a").failures.set("pull", new MeshError("UNAVAILABLE", "Cannot pull wiki:2"));
    expect(await mesh.operate(deployApp, { ...WIKI, files: wikiFiles("2") })).toMatchObject({
      state: "failed",
    });
    expect([mesh.serving(), mesh.machine("a").starts]).toEqual([["a"], 1]);
  });

  it("keeps the app running if there is no room to save its data", async () => {
    const mesh = await AppMesh.withWiki();
    mesh.machine("a").failures.set("save", new MeshError("RESOURCE_EXHAUSTED", "No free disk space"));
    const { problem } = await mesh.operate(deployApp, { ...WIKI, files: wikiFiles("2") });
    expect(problem?.message).toContain("No free disk space");
    expect([mesh.serving(), mesh.imageOn("a")]).toEqual([["a"], "wiki:1"]);
    expect(mesh.data("a")).toEqual(mesh.world.writes);
  });
});

describe("certifying an app's name", () => {
  const chainLength = (mesh: AppMesh) =>
    mesh
      .machine("a")
      .routes.get("wiki")
      ?.hosts[0]?.certificate.match(/BEGIN CERTIFICATE/g)?.length;

  it("replaces the self-signed certificate without restarting the app", async () => {
    const mesh = await AppMesh.withWiki();
    expect(chainLength(mesh)).toBe(1);
    await mesh.succeed(certifyApp, { ...WIKI, password: TEST_PASSWORD }, { at: "b" });
    expect(await mesh.view()).toMatchObject({ isCertified: true });
    expect([chainLength(mesh), mesh.machine("a").starts]).toEqual([2, 1]);
  });

  const recertify = async (mesh: AppMesh) =>
    mesh.peer("b").features.apps.recertify(TEST_PASSWORD, mesh.caller({ at: "b" }));

  it("gives a new certificate when all apps are certified again", async () => {
    const mesh = await AppMesh.withWiki({ password: TEST_PASSWORD });
    const served = () => mesh.machine("a").routes.get("wiki")?.hosts[0]?.certificate;
    const before = served();
    expect(await mesh.run(recertify(mesh))).toEqual([]);
    await mesh.clock.advance(60_000);
    expect(chainLength(mesh)).toBe(2);
    expect(served()).not.toBe(before);
  });

  it("names an app whose node is off when all apps are certified again", async () => {
    const mesh = await AppMesh.withWiki({ password: TEST_PASSWORD });
    mesh.powerOff("a");
    expect(await mesh.run(recertify(mesh))).toEqual([expect.stringContaining("Could not certify app wiki")]);
  });

  it("is not needed again after an update", async () => {
    const mesh = await AppMesh.withWiki({ password: TEST_PASSWORD });
    await mesh.up({ files: wikiFiles("2") });
    expect(chainLength(mesh)).toBe(2);
  });
});

import { rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterEach, beforeAll, describe, expect, it } from "vitest";
import { builtFrom } from "../../scripts/build-if-changed.ts";
import { buildDemo, demoPeerProgram } from "../../scripts/demo/build.ts";
import { DemoRun } from "../support/demo-run.ts";
import { Cleanup } from "../support/peer-process.ts";

const SMALLEST = ["--peers", "1", "--empty"];
const PEER = /peer\.mjs/;
const BOOTSTRAP = /^node scripts\/bootstrap/;
const START = /\/scripts\/start\.ts/;

const cleanup = new Cleanup();
beforeAll(buildDemo);
afterEach(() => cleanup.run());

function npmStart(...flags: readonly string[]): DemoRun {
  return new DemoRun(cleanup, ["npm", "start", "--silent", "--", ...flags]);
}

async function firstNodeOf(demo: DemoRun): Promise<string> {
  return ((await demo.api("session")).body as { node: string }).node;
}

function kill(pattern: RegExp): (demo: DemoRun) => Promise<unknown> {
  return async (demo) => process.kill(await demo.pidOf(pattern), "SIGKILL");
}

describe("npm start leaves nothing behind", () => {
  const endings: Readonly<Record<string, (demo: DemoRun) => unknown>> = {
    "Ctrl-C": (demo) => demo.signalGroup("SIGINT"),
    "a hang-up": (demo) => demo.signalGroup("SIGHUP"),
    "SIGTERM to npm": (demo) => demo.child.kill("SIGTERM"),
    "SIGKILL to npm": (demo) => demo.child.kill("SIGKILL"),
    "SIGKILL to bootstrap.mjs": kill(BOOTSTRAP),
    "SIGKILL to start.ts": kill(START),
    "SIGKILL to keeper.ts": kill(/demo\/keeper\.ts/),
    "SIGKILL to main.ts": kill(/demo\/main\.ts/),
    "closing its output": (demo) => demo.child.stdout.destroy(),
  };

  it.each(Object.entries(endings))("after %s, with a peer that is suspended as it starts", async (_, end) => {
    const demo = npmStart(...SMALLEST);
    process.kill(await demo.pidOf(PEER), "SIGSTOP");
    await end(demo);
    expect(await demo.leftovers()).toEqual([]);
  });

  it("if npm is killed before start.ts has loaded", async () => {
    const demo = npmStart(...SMALLEST);
    await demo.pidOf(BOOTSTRAP);
    demo.child.kill("SIGKILL");
    expect(await demo.leftovers()).toEqual([]);
  });

  it("if the gate's check of it is killed", async () => {
    const demo = new DemoRun(cleanup, [process.execPath, ".ci/try-start.mjs"]);
    await demo.pidOf(PEER);
    demo.child.kill("SIGKILL");
    expect(await demo.leftovers()).toEqual([]);
  });

  it("if it is killed with a cluster, a suspended peer, and a job that ignores SIGTERM", async () => {
    const demo = npmStart("--peers", "1");
    const command = ["sh", "-c", "trap '' TERM; setsid sleep infinity & wait"];
    expect(await demo.api("jobs", { name: "stubborn", command, placement: { kind: "all" } })).toMatchObject({
      status: 202,
    });
    await demo.pidOf(/^sleep infinity/);
    await demo.pidOf(/k3s server/);
    process.kill(await demo.pidOf(PEER), "SIGSTOP");
    await kill(START)(demo);
    expect(await demo.leftovers()).toEqual([]);
  });

  it("if it is killed during a build", async () => {
    const bundle = dirname(demoPeerProgram);
    rmSync(bundle, { recursive: true });
    const demo = npmStart(...SMALLEST);
    process.kill(await demo.pidOf(/esbuild --service/), "SIGSTOP");
    await kill(START)(demo);
    expect(await demo.leftovers()).toEqual([]);
    expect(builtFrom(bundle)).toBeUndefined();
  });
});

describe("a new mesh of npm start", () => {
  const read = async (demo: DemoRun, path: string): Promise<unknown> => (await demo.api(path)).body;

  it("has held pins, and a cluster that answers for its workloads, quotas and jobs", async () => {
    const demo = npmStart("--peers", "1");
    await expect.poll(() => read(demo, "clusters/lab")).toMatchObject({ state: "ready" });
    expect(await read(demo, "pins")).toMatchObject({
      items: expect.arrayContaining([expect.objectContaining({ name: "status-led", state: "granted" })]),
    });
    expect(await read(demo, "workloads?cluster=lab")).toMatchObject({ items: [] });
    expect(await read(demo, "quotas?cluster=lab")).toMatchObject({ items: [] });
    expect(await read(demo, "jobs")).toMatchObject({ unreachable: [] });
    expect(demo.output).not.toMatch(/simulated machine|Cannot create/);
  });

  it("passes the trial of a backup", async () => {
    const demo = npmStart(...SMALLEST);
    await demo.api("backups", {});
    await expect.poll(() => read(demo, "backups")).toMatchObject({ items: [{ trial: { state: "passed" } }] });
  });
});

describe("npm start", () => {
  it("serves the manual from two demos that start at the same time", async () => {
    const urls = await Promise.all([npmStart(...SMALLEST).ready(), npmStart(...SMALLEST).ready()]);
    expect(new Set(urls.flat()).size).toBe(2);
    for (const [url] of urls)
      expect(await (await fetch(`${url}/manual/tutorial.html`)).text()).toContain("Start a mesh");
  });

  it("refuses a data directory that another demo is using", async () => {
    const flags = [...SMALLEST, "--data-dir", cleanup.temporaryDirectory()];
    await npmStart(...flags).pidOf(PEER);
    const second = npmStart(...flags);
    await expect.poll(() => second.child.exitCode).toBe(1);
    await expect.poll(() => second.output).toContain("--data-dir: another demo is running");
  });

  it("resumes the mesh in its data directory", async () => {
    const flags = ["--peers", "1", "--data-dir", cleanup.temporaryDirectory()];
    const first = npmStart(...flags);
    const fan = { name: "fan", node: await firstNodeOf(first), kind: "switch", gpio: 22 };
    expect(await first.api("devices", fan)).toMatchObject({ status: 201 });
    first.signalGroup("SIGINT");
    expect(await first.leftovers()).toEqual([]);
    expect(await npmStart(...flags).api("devices/fan")).toMatchObject({ status: 200 });
  });

  it("switches a peer off and on through its power file", async () => {
    const demo = npmStart(...SMALLEST);
    await demo.ready();
    const status = (): Promise<unknown> =>
      demo.api("nodes").then(
        (answer) => answer.status,
        () => "no answer",
      );
    writeFileSync(join(demo.directory, "pi-a", "power"), "off");
    await expect.poll(status).toBe("no answer");
    writeFileSync(join(demo.directory, "pi-a", "power"), "on");
    await expect.poll(status).toBe(200);
  });

  it("ends a peer's output guard, jobs and K3s too when its power is cut", async () => {
    const demo = npmStart("--peers", "1");
    await demo.api("jobs", { name: "long", command: ["sleep", "infinity"], placement: { kind: "all" } });
    const programs = [/output-guard/, /^sleep infinity/, /k3s server/];
    const pids = await Promise.all(programs.map((pattern) => demo.pidOf(pattern)));
    writeFileSync(join(demo.directory, "pi-a", "power"), "off");
    await expect.poll(() => demo.processes().filter(({ pid }) => pids.includes(pid))).toEqual([]);
  });

  it("fails with the error of a peer that cannot start", async () => {
    const demo = npmStart(...SMALLEST, "--log-level", "loud");
    await expect.poll(() => demo.child.exitCode).toBe(1);
    await expect.poll(() => demo.output).toMatch(/log-level.*pi-a has stopped \(exit code 2\)/s);
  });
});

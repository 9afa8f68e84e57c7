import type { StateListener } from "@pi-controller/device-model";
import { describe, expect, it, vi } from "vitest";
import { Home } from "./home.ts";

const LAMP = 18;
const DOOR = 24;

async function homeWithRule(): Promise<Home> {
  const home = await Home.start(1, { isGuarded: true });
  await home.add("lamp", { kind: "switch", gpio: LAMP });
  await home.add("door", { kind: "contact", gpio: DOOR });
  await home.addRule("light", {
    when: { type: "change", device: "door", to: "on" },
    actions: [{ type: "set", device: "lamp", value: "on" }],
  });
  await home.run(100);
  return home;
}

describe("A rule that an edge fires", () => {
  it("writes its output before local watchers hear of the edge", async () => {
    const home = await homeWithRule();
    const seen: string[] = [];
    home.directory().watchLocal((name) => seen.push(`${name}: ${home.pins().level(LAMP)}`));
    await home.setContact(DOOR, "closed");
    expect(seen.slice(0, 2)).toEqual(["door: high", "lamp: high"]);
  });

  it("leaves one memo between its output's write and that output's memo", async () => {
    const home = await homeWithRule();
    const memos: string[] = [];
    vi.spyOn(home.directory().snapshots, "changed").mockImplementation(() => {
      memos.push(`rule: ${home.pins().level(LAMP)}`);
    });
    vi.spyOn(home.mesh.peer(0).parts.pins.outputs, "setTerms").mockImplementation((_id, { memo }) => {
      if (memo !== undefined) memos.push("output");
    });
    await home.setContact(DOOR, "closed");
    expect(memos.slice(0, 2)).toEqual(["rule: high", "output"]);
  });
});

describe("A rule that a time fires", () => {
  it("saves its firing and its pending switch-off in one write", async () => {
    const home = await Home.start();
    await home.add("lamp", { kind: "switch", gpio: LAMP, afterRestart: "last" });
    await home.addRule("hourly", {
      when: { type: "time", at: "00:00", timeZone: "UTC", everySeconds: 3_600 },
      actions: [
        { type: "set", device: "lamp", value: "on" },
        { type: "wait", forSeconds: 600 },
        { type: "set", device: "lamp", value: "off" },
      ],
    });
    const write = vi.spyOn(home.machine().rulesFile, "write");
    await home.run(3_601_000);
    expect(write.mock.calls.map(([text]): unknown => JSON.parse(text ?? ""))).toMatchObject([
      { rules: [{ lastFiredAtMs: expect.any(Number), snapshot: { data: { pendingOff: ["lamp"] } } }] },
    ]);
  });
});

describe("A value that a rule corrects at once", () => {
  it.each<[string, (home: Home, listener: StateListener) => unknown]>([
    ["history and MQTT", (home, listener) => home.directory().watchLocal(listener)],
    ["a later watcher", (home, listener) => home.directory().watch(["target"], listener)],
    ["another node", (home, listener) => home.directory(1).watch(["target"], listener)],
  ])("reaches %s before its correction", async (_, watch) => {
    const home = await Home.start(2);
    await home.add("target", { kind: "number", min: 0, max: 100 });
    await home.addRule("limit", {
      when: { type: "reading", device: "target", above: 50 },
      actions: [{ type: "set", device: "target", value: 50 }],
    });
    const seen: unknown[] = [];
    watch(home, (_name, { values }) => seen.push(...Object.values(values)));
    await home.set("target", 10);
    await home.until(() => seen.includes(10));
    await home.set("target", 80);
    await home.run(2_000);
    expect(seen.slice(seen.lastIndexOf(10))).toEqual([10, 80, 50]);
  });
});

describe("A local watcher", () => {
  it("does not get the change during which it subscribed", async () => {
    const home = await homeWithRule();
    const seen: string[] = [];
    home.directory().watch(["door"], (_name, { values }) => {
      if (values["closed"] === 1) home.directory().watchLocal((name) => seen.push(name));
    });
    await home.setContact(DOOR, "closed");
    expect(seen).toEqual(["lamp"]);
  });
});

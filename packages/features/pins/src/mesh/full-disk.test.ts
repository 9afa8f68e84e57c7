import { reservationRequestSchema } from "@pi-controller/hardware/schemas";
import { afterEach, describe, expect, it, vi } from "vitest";
import { stopKey } from "../settings/setting.ts";
import { refusalOf } from "../testing/exchange.fixture.ts";
import { type GpioMesh, nodeIdOf, startGpioMesh } from "../testing/gpio-mesh.ts";
import { contextOf } from "../testing/test-users.ts";

const OWNER = nodeIdOf(0);
let mesh: GpioMesh;
let pump: { readonly id: string; readonly token: string };
afterEach(() => mesh.dispose());

/** Starts a mesh whose first node keeps an output high, and then fills that node's disk. */
async function startAndFill(nodes = 1): Promise<void> {
  mesh = await startGpioMesh({ nodes });
  const terms = { mode: { kind: "output" }, ttlMs: null, keep: true, onExpire: "low" };
  const request = reservationRequestSchema.parse({ ...terms, node: OWNER, resource: "GPIO18" });
  const { id, token } = await mesh.finish(gpio().reserve(request, contextOf()));
  pump = { id, token: token ?? "" };
  await write("high");
  await mesh.run(1_000);
  mesh.diskOf(0).isFull = true;
}

const gpio = (index = 0) => mesh.peer(index).gpio;
const level = () => mesh.peer(0).simulation.pins.level(18);
const write = (to: "high" | "low") =>
  mesh.finish(refusalOf(gpio().write(pump.id, { token: pump.token, value: { level: to } }, contextOf())));
const stop = (node: string | null, via = 0) => mesh.finish(gpio(via).stop(node, { reason: "" }, contextOf()));
const clear = (node: string | null, via = 0) => mesh.finish(gpio(via).clear(node, contextOf()));

function countStops(via = 0): number {
  const list = gpio(via).stops(contextOf());
  return list.mesh.length + list.nodes.length;
}

async function restartWithSpace(): Promise<void> {
  mesh.kill(0);
  mesh.diskOf(0).cutPower();
  mesh.diskOf(0).isFull = false;
  await mesh.begin(0);
  await mesh.run(1_000);
}

/** The simulated disk cannot be opened while it is full, so it fills just after that. */
async function restartWhileFull(): Promise<void> {
  const disk = mesh.diskOf(0);
  const open = disk.open.bind(disk);
  const spy = vi.spyOn(disk, "open").mockImplementation((store) => {
    open(store);
    disk.isFull = true;
  });
  await restartWithSpace();
  spy.mockRestore();
}

async function stopAndThenFill(scope: string | null, nodes = 1): Promise<void> {
  await startAndFill(nodes);
  mesh.diskOf(0).isFull = false;
  await stop(scope);
  await mesh.run(1_000);
  mesh.diskOf(0).isFull = true;
}

describe.each([
  ["node", OWNER],
  ["mesh", null],
])("a %s stop", (_, scope) => {
  it("is confirmed and listed on a full disk", async () => {
    await startAndFill();
    expect((await stop(scope)).summary).toBe("The outputs of gpio-0000 are in their safe state.");
    expect(countStops()).toBe(1);
  });

  it("survives a power cut on a full disk", async () => {
    await startAndFill();
    await stop(scope);
    await restartWithSpace();
    expect([level(), countStops()]).toEqual(["low", 1]);
  });

  it("can be cleared on a full disk without reviving the kept value", async () => {
    await startAndFill();
    await stop(scope);
    await clear(scope);
    await restartWithSpace();
    expect([level(), countStops()]).toEqual(["low", 0]);
  });

  it.each([
    ["its only node", 1, 0],
    ["that node", 2, 0],
    ["another node", 2, 1],
  ])("from before a disk was full is cleared for good through %s", async (_via, nodes, via) => {
    await stopAndThenFill(scope, nodes);
    await clear(scope, via);
    await write("high");
    expect([countStops(), level()]).toEqual([0, "high"]);
    mesh.diskOf(0).isFull = false;
    await mesh.run(60_000);
    await restartWithSpace();
    expect([countStops(), countStops(via)]).toEqual([0, 0]);
  });

  it("reports the outputs before it reports a read-only disk", async () => {
    await startAndFill();
    mesh.diskOf(0).isBroken = true;
    const { summary, unsaved } = await stop(scope);
    expect(summary).toMatch(/^The outputs of gpio-0000 are in their safe state\. The stop is not saved yet/);
    expect(unsaved).toEqual([OWNER]);
  });

  it("is answered after a second on a slow disk", async () => {
    await startAndFill();
    mesh.diskOf(0).isFull = false;
    mesh.diskOf(0).stall(10_000);
    const answers: unknown[] = [];
    void gpio()
      .stop(scope, { reason: "" }, contextOf())
      .then((answer) => answers.push(answer));
    await mesh.run(1);
    await mesh.run(1_100);
    expect(answers).toMatchObject([{ unconfirmed: [] }]);
    await mesh.run(10_000);
  });
});

it.each([
  ["a node's stop", OWNER, 1, 0],
  ["a mesh-wide stop", null, 1, 0],
  ["a mesh-wide stop with two nodes", null, 2, 1],
])("keeps %s cleared through power cuts while the disk is full", async (_stop, scope, nodes, via) => {
  await stopAndThenFill(scope, nodes);
  await clear(scope, via);
  await restartWhileFull();
  await restartWhileFull();
  expect(countStops()).toBe(0);
});

it("publishes a clearing from before a power cut once the disk has room", async () => {
  await stopAndThenFill(null, 2);
  mesh.kill(1);
  await clear(null);
  await restartWithSpace();
  await mesh.begin(1);
  await mesh.connectAll();
  await mesh.run(60_000);
  expect(countStops(1)).toBe(0);
});

it("keeps a stop that follows a clearing through a power cut while the disk is full", async () => {
  await stopAndThenFill(null);
  await clear(null);
  await stop(null);
  await restartWhileFull();
  expect(countStops()).toBe(1);
});

it.each([
  ["before", () => stopAndThenFill(null, 2)],
  ["while", () => startAndFill(2).then(() => stop(null))],
])("clears a mesh-wide stop from %s its disk was full on the other nodes too", async (_when, arrange) => {
  await arrange();
  expect(countStops(1)).toBe(1);
  await clear(null);
  expect([countStops(0), countStops(1)]).toEqual([0, 0]);
});

it("ignores a clearing that nobody has signed", async () => {
  await stopAndThenFill(null, 2);
  const { settings } = mesh.peer(0);
  const forged = settings.stops().map((each) => ({
    id: stopKey(each.id),
    version: Number.MAX_SAFE_INTEGER,
    value: { ...each, clearedBy: "admin" },
    signature: null,
    witness: null,
  }));
  await mesh.finish(settings.takeCleared({ settings: forged, isPublished: true }));
  expect(countStops()).toBe(1);
});

it("lists a stop that it forwarded to a node with a full disk until it is cleared there", async () => {
  await startAndFill(2);
  await stop(OWNER, 1);
  expect(countStops(1)).toBe(1);
  await clear(OWNER);
  await mesh.until(() => countStops(1) === 0);
});

describe("a restart after a full disk", () => {
  it("does not undo a write that has reached the pin", async () => {
    await startAndFill();
    await write("low");
    await restartWithSpace();
    expect(level()).toBe("low");
  });

  it("prefers a later write that was saved", async () => {
    await startAndFill();
    await write("low");
    mesh.diskOf(0).isFull = false;
    expect(await write("high")).toBe("done");
    await restartWithSpace();
    expect(level()).toBe("high");
  });

  it("says that a write has reached the pin", async () => {
    await startAndFill();
    expect(await write("low")).toMatch(
      /^RESOURCE_EXHAUSTED GPIO18 has the new value, but that is not saved yet/,
    );
  });

  it("says that a release has taken effect", async () => {
    await startAndFill();
    const release = refusalOf(gpio().release(pump.id, { token: pump.token }, contextOf()));
    expect(await mesh.finish(release)).toMatch(
      /^RESOURCE_EXHAUSTED GPIO18 is released, but that is not saved yet/,
    );
  });

  it("does not revive a released output", async () => {
    await startAndFill();
    await mesh.finish(refusalOf(gpio().release(pump.id, { token: pump.token }, contextOf())));
    await restartWithSpace();
    expect(level()).toBe("low");
  });
});

// What the tests of moves share.
import { type Device, listDevices, updateDevice } from "@pi-controller/devices/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { listRules } from "@pi-controller/rules/contract";
import { expect } from "vitest";
import { Home } from "./home.ts";

export const GONE_MS = 30_000;
export const WATER = { kind: "counter", gpio: 16, meter: "water", unit: "L", unitsPerPulse: 2 } as const;

export function move(home: Home, name: string, to: number): Promise<Device> {
  return home.call(updateDevice, { name, node: nodeIdOf(to) });
}

export async function pulse(home: Home, node: number, count: number): Promise<void> {
  for (let step = 0; step < 2 * count; step++) {
    home.pins(node).set(16, step % 2 === 0 ? "low" : null);
    await home.run(200);
  }
  await home.run(2_000);
}

/** Records whether a pump was ever on, or ever neither blocked nor tripped. */
export function watchExposure(home: Home, node: number): string[] {
  const lapses: string[] = [];
  home.directory(node).watchLocal((name, { protection, status, values }) => {
    const isHeld = protection?.trip !== undefined || (protection?.blocks.length ?? 0) > 0;
    if (name.includes("pump") && status === "ok" && (values["on"] === 1 || !isHeld))
      lapses.push(`${name} ${values["on"]}`);
  });
  return lapses;
}

/** A rule wants the pump on, and another blocks it. Their inputs are on the first node. */
export async function homeWithBlockedPump(node: number): Promise<Home> {
  const home = await Home.start(3);
  await home.add("pump", { kind: "switch", gpio: 17 }, node);
  for (const name of ["dry", "wanted"]) {
    await home.add(name, { kind: "switch", virtual: true });
    await home.set(name, "on");
  }
  await home.addRule("dry-run", { while: { device: "dry", is: "on" }, block: ["pump"] });
  await home.addRule("water", {
    while: { device: "wanted", is: "on" },
    keep: [{ device: "pump", value: "on" }],
  });
  await home.run(2_000);
  return home;
}

export async function expectToRunOnceUnblocked(home: Home, name: string): Promise<void> {
  await home.run(2_000);
  expect((await home.state(name)).protection).toEqual({ rules: ["dry-run"], blocks: [expect.anything()] });
  await home.set("dry", "off");
  await home.run(2_000);
  expect((await home.state(name)).values).toEqual({ on: 1 });
}

/** Brings the node back. @returns the lapses of its pumps, as `watchExposure` records them */
export type Return = () => Promise<string[]>;

export async function switchOff(home: Home, node: number): Promise<Return> {
  home.kill(node);
  await home.run(GONE_MS);
  return async () => {
    const caughtUp = Promise.withResolvers<void>();
    home.machine(node).bootId = "second";
    home.caughtUp = caughtUp.promise;
    await home.begin(node);
    const lapses = watchExposure(home, node);
    await home.mesh.connectAll();
    await home.run(20);
    caughtUp.resolve();
    await home.run(GONE_MS);
    return lapses;
  };
}

/** For a home of three nodes. */
export async function cutOff(home: Home, node: number): Promise<Return> {
  const lapses = watchExposure(home, node);
  home.mesh.hub.partition([[nodeIdOf(node)], [0, 1, 2].filter((each) => each !== node).map(nodeIdOf)]);
  await home.run(GONE_MS);
  return async () => {
    home.mesh.hub.healAll();
    await home.mesh.connectAll();
    await home.run(GONE_MS);
    return lapses;
  };
}

export async function expectNothingPending(home: Home): Promise<void> {
  const { items, unlisted = [] } = await home.call(listDevices, {});
  const all = [...items, ...unlisted, ...(await home.call(listRules, {})).items];
  expect([all.flatMap(({ pending }) => pending ?? []), await home.problems()]).toEqual([[], []]);
}

export const OUTAGES = [
  ["off", switchOff],
  ["cut off", cutOff],
] as const;

// What the tests of moves share.
import { type Device, updateDevice } from "@pi-controller/devices/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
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

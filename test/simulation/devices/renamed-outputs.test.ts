// What a rename does to an output's pin.
import { reservationsCollection } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";
import { rename } from "./moves.ts";

async function homeWithLamp(): Promise<Home> {
  const home = await Home.start(1, { isGuarded: true });
  await home.add("lamp", { kind: "switch", gpio: 17, interlock: "lights", maxOnSeconds: 100 });
  await home.add("dark", { kind: "switch", virtual: true });
  return home;
}

async function keepOnByRule(home: Home): Promise<void> {
  await home.addRule("night", {
    while: { device: "dark", is: "on" },
    keep: [{ device: "lamp", value: "on" }],
  });
  await home.set("dark", "on");
}

/** Renames the lamp ten seconds from now. */
async function edgesFromRename(home: Home, withinMs = 120_000): Promise<string[]> {
  await home.run(10_000);
  const edges = home.board.record();
  await rename(home, "lamp", "porch");
  await home.run(withinMs);
  return edges();
}

describe("a renamed output", () => {
  it.each<[string, (home: Home) => Promise<unknown>]>([
    ["a person", (home) => home.set("lamp", "on")],
    ["a standing rule", keepOnByRule],
  ])("that %s has switched on makes no edge before its time limit", async (_who, switchOn) => {
    const home = await homeWithLamp();
    await switchOn(home);
    expect(await edgesFromRename(home)).toEqual(["17 off at 90 s"]);
  });

  it("goes on when its pause ends", async () => {
    const home = await homeWithLamp();
    await keepOnByRule(home);
    await home.set("lamp", "off", 60);
    expect(await edgesFromRename(home)).toEqual(["17 on at 50 s"]);
  });

  it("is not left on by a rule that was waiting to switch it off", async () => {
    const home = await homeWithLamp();
    await home.addRule("stairs", {
      when: { type: "change", device: "dark", to: "on" },
      actions: [
        { type: "set", device: "lamp", value: "on" },
        { type: "wait", forSeconds: 30 },
        { type: "set", device: "lamp", value: "off" },
      ],
    });
    await home.set("dark", "on");
    expect(await edgesFromRename(home, 30_000)).toEqual([expect.stringContaining("17 off")]);
  });

  it("has its new name on its pin's reservation", async () => {
    const home = await homeWithLamp();
    await rename(home, "lamp", "porch");
    const reservations = home.mesh.peer(0).documents.own.collection(reservationsCollection).all();
    expect(reservations.map(({ name }) => name)).toEqual(["porch"]);
  });
});

describe.each([
  ["the same", 0],
  ["another", 1],
])("renaming a rule's input on %s node", (_where, node) => {
  it.each([
    [
      "warns of a pump that the fallback has switched off",
      "off",
      "on",
      [expect.stringContaining("pump went off")],
    ],
    ["leaves a pump off whose fallback is on", "on", "off", undefined],
  ] as const)("%s", async (_claim, onStale, before, expected) => {
    const home = await Home.start(2);
    await home.add("pump", { kind: "switch", gpio: 17 });
    await home.add("float", { kind: "contact", gpio: 5 }, node);
    await home.addRule("level", {
      when: { type: "change", device: "float", to: "closed" },
      actions: [{ type: "set", device: "pump", value: onStale }],
      onStale,
    });
    await home.set("pump", before);
    await home.run(2_000);
    const { warnings } = await rename(home, "float", "tank");
    await home.run(60_000);
    expect([(await home.state("pump")).values, warnings]).toEqual([{ on: 0 }, expected]);
  });
});

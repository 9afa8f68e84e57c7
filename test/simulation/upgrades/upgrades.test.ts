import { type GpioView, reservationRequestSchema } from "@pi-controller/pins/contract";
import { contextOf } from "@pi-controller/pins/testing";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { afterEach, expect, it } from "vitest";
import { pinsOf } from "../gpio/pin-asker.ts";
import { DocumentWrites } from "../workload/document-writes.ts";
import { UpgradeWorld } from "./upgrade-world.ts";

const SEED = 7;
let mesh: UpgradeWorld;
afterEach(() => mesh.end());

/** A program that holds a pin and writes it on demand, through any peer that answers. */
class PinHolder {
  /** In seconds, if it writes every second. */
  longestRefusal = 0;
  writes = 0;
  isLost = false;
  #refusal = 0;
  #held: GpioView | undefined;

  async reserve(owner: NodeId): Promise<void> {
    const wanted = { node: owner, resource: "GPIO17", mode: { kind: "output" }, ttlMs: null };
    const reserved = this.#gpio()?.reserve(reservationRequestSchema.parse(wanted));
    void reserved?.then((view) => {
      this.#held = view;
    });
    await mesh.until("the pin is held", () => this.#held !== undefined, 10_000);
  }

  async write(): Promise<void> {
    const { id = "", token } = this.#held ?? {};
    const value = { level: this.writes % 2 === 0 ? "high" : "low" } as const;
    try {
      await this.#gpio()?.write(id, { token: token ?? "", value });
      this.writes++;
      this.#refusal = 0;
    } catch (error) {
      if (error instanceof MeshError && error.code === "ABORTED") this.isLost = true;
      this.#refusal++;
      this.longestRefusal = Math.max(this.longestRefusal, this.#refusal);
    }
  }

  #gpio() {
    const peer = mesh.machines.find(({ isRunning }) => isRunning)?.peer;
    return peer && pinsOf(peer, contextOf());
  }
}

it("upgrades five nodes under load, one of which loses power midway", async () => {
  mesh = await UpgradeWorld.start(5, SEED);
  const [first] = mesh.machines;
  if (first === undefined) throw new Error("There are five");
  const writes = new DocumentWrites({ intervalMs: 500 });
  writes.begin(mesh.world);
  const program = new PinHolder();
  await program.reserve(mesh.machines[2]?.id ?? "");
  let fewest = 5;
  const seen = new Set<string>();
  mesh.onSecond = () => {
    void program.write();
    fewest = Math.min(fewest, mesh.machines.filter(({ isRunning }) => isRunning).length);
    seen.add(mesh.versions.join(" "));
  };
  const id = await mesh.upgradeTo("2.0.0", first);
  await mesh.until(
    "two have the new version",
    () => mesh.versions.filter((it) => it === "2.0.0").length === 2,
  );
  const [victim, root] = [...mesh.roots].find(([, { version }]) => version === "1.0.0") ?? [];
  await mesh.until(
    "the third one is being upgraded",
    () =>
      mesh
        .view(id)
        ?.steps.some(
          ({ node, state, title }) =>
            node === victim?.id && state === "running" && title.startsWith("Upgrade"),
        ) === true,
  );
  root?.powerOff();
  await mesh.pass(20_000);
  root?.powerOn();
  await mesh.until("it is over", () => mesh.view(id)?.endedAt !== null);
  expect(mesh.view(id)).toMatchObject({ state: "done", problem: null });
  expect(mesh.versions).toEqual(Array(5).fill("2.0.0"));
  // Old and new versions formed one mesh throughout, and most nodes were always up.
  expect(seen.size).toBeGreaterThanOrEqual(5);
  expect(fewest).toBeGreaterThanOrEqual(3);
  expect(program).toMatchObject({ isLost: false });
  expect(program.writes).toBeGreaterThan(30);
  expect(program.longestRefusal).toBeLessThan(10);
  writes.end();
  expect(mesh.world.violations).toEqual([]);
});

it("continues without a node that is down, and upgrades it when it is back", async () => {
  mesh = await UpgradeWorld.start(5, SEED);
  const [first, , , off] = mesh.machines;
  const root = off && mesh.roots.get(off);
  if (first === undefined || root === undefined) throw new Error("There are five");
  const id = await mesh.upgradeTo("2.0.0", first);
  root.powerOff();
  await mesh.until("it is over", () => mesh.view(id)?.endedAt !== null);
  expect(mesh.view(id)).toMatchObject({ state: "done", problem: null });
  expect(mesh.versions.toSorted()).toEqual(["1.0.0", ...Array(4).fill("2.0.0")]);
  await mesh.pass(60_000);
  root.powerOn();
  await mesh.pass(30_000);
  const next = await mesh.upgradeTo("2.0.0", first);
  expect(new Set(mesh.view(next)?.steps.map(({ node }) => node))).toEqual(new Set([off?.id]));
  await mesh.until("it is over, too", () => mesh.view(next)?.endedAt !== null);
  expect(mesh.versions).toEqual(Array(5).fill("2.0.0"));
});

it.each([
  ["does not start", "does not start"],
  ["does not rejoin", "not back in the mesh"],
] as const)(
  "rolls back everywhere when the new version %s on one node, even if the coordinator dies",
  async (defect, reason) => {
    mesh = await UpgradeWorld.start(5, SEED);
    const [first, , , broken] = mesh.machines;
    if (first === undefined || broken === undefined) throw new Error("There are five");
    mesh.defects.set(`2.0.0 on ${broken.name}`, defect);
    const id = await mesh.upgradeTo("2.0.0", first);
    await mesh.until("the broken one is tried", () => mesh.roots.get(broken)?.version === "2.0.0");
    expect(mesh.versions.filter((version) => version === "2.0.0").length).toBeGreaterThan(1);
    const coordinator = mesh.world.machine(mesh.view(id)?.coordinator ?? "");
    if (coordinator !== broken) {
      coordinator?.kill();
      await mesh.pass(5_000);
      coordinator?.start();
    }
    await mesh.until("it is over", () => (mesh.view(id)?.endedAt ?? null) !== null);
    expect(mesh.view(id)).toMatchObject({
      state: "failed",
      problem: { message: expect.stringMatching(reason) },
    });
    await mesh.until("all are back", () => mesh.versions.every((version) => version === "1.0.0"));
    await mesh.until("all run", () => mesh.machines.every(({ isRunning }) => isRunning));
  },
);

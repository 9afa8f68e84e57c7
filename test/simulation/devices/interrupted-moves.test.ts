// The user's node is killed at each step of a move, and the user then repeats the command.
import { cancelDeviceChange, type Device, getDevice, updateDevice } from "@pi-controller/devices/contract";
import { contextOf, nodeIdOf } from "@pi-controller/pins/testing";
import type { CallContext } from "@pi-controller/procedures";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";
import { expectToRunOnceUnblocked, GONE_MS, homeWithBlockedPump, switchOff, watchExposure } from "./moves.ts";

type Command = (home: Home, context: CallContext) => Promise<Device>;

const move: Command = (home, context) =>
  home.mesh
    .peer(0)
    .procedures.call(updateDevice, { name: "pump", node: nodeIdOf(2), allowPending: true }, context);

/** A move first asks its two nodes, and then signs. */
const AFTER_SIGNING = 3;

async function homeWithDependents(): Promise<Home> {
  const home = await homeWithBlockedPump(1);
  await home.add("air", { kind: "sensor", chip: "ds18b20", serial: "28-0316a279b1ff" }, 1);
  await home.add(
    "room",
    { kind: "thermostat", sensor: "air", heat: "pump", target: 25, minOffSeconds: 0 },
    1,
  );
  await home.add("load", { kind: "sensor", formula: "pump * 800" }, 2);
  return home;
}

/** A step is a signature, or a request to another node. @returns false if the command has ended before that step */
async function killAtStep(home: Home, command: Command, step: number): Promise<boolean> {
  const reached = Promise.withResolvers<boolean>();
  let steps = 0;
  async function unlessKilled(proof: string): Promise<string> {
    if (steps++ < step) return proof;
    reached.resolve(true);
    return new Promise(() => {});
  }
  const context = contextOf("ada", {
    evidence: () => unlessKilled("proof-of-ada"),
    signIntent: (digest) => unlessKilled(`ada/${digest}`),
  });
  if (!(await home.finish(Promise.race([reached.promise, command(home, context).then(() => false)]))))
    return false;
  await home.crash();
  await home.mesh.connectAll();
  await home.run(GONE_MS);
  return true;
}

async function runsOnceUnblocked(home: Home, name: string): Promise<unknown> {
  await home.set("dry", "off");
  await home.run(GONE_MS);
  const { node, state } = await home.call(getDevice, { name });
  return { node, protection: state.protection, load: (await home.state("load")).values };
}

it("repeating a move finishes it, at whichever step it was interrupted", async () => {
  const [name, node, remedy] = ["pump", 2, "pictl devices update pump --node"];
  let step = 1;
  for (; ; step++) {
    const home = await homeWithDependents();
    const lapses = [watchExposure(home, 1), watchExposure(home, 2)];
    if (!(await killAtStep(home, move, step))) break;
    const isListed = (await home.problems()).some((problem) => problem.remedy?.includes(remedy));
    const last = await home.rule("water");
    const isDone = last.runsOn === nodeIdOf(node) && last.keep?.[0]?.device === name;
    const { duplicates, node: holder } = await home.call(getDevice, { name });
    const isHalfDone = holder === nodeIdOf(node) && !isDone;
    const { warnings } = await home.finish(move(home, contextOf()));
    expect([isListed, duplicates, warnings, lapses.flat()], `step ${step}`).toEqual([
      isHalfDone,
      undefined,
      undefined,
      [],
    ]);
    expect(await runsOnceUnblocked(home, name), `step ${step}`).toEqual({
      node: nodeIdOf(node),
      protection: { rules: ["dry-run"], blocks: [] },
      load: { value: 800 },
    });
    for (const each of [0, 1, 2]) expect(await home.problems(each), `step ${step}`).toEqual([]);
  }
  expect(step).toBeGreaterThan(6);
});

it("warns that a plug is off when it finishes the plug's move", async () => {
  const home = await Home.start(3);
  const plug = home.broker.addPlug("plug", home.clock);
  await home.add("pump", { kind: "switch", mqtt: { tasmota: "plug" } }, 1);
  await home.add("dry", { kind: "switch", virtual: true }, 1);
  await home.addRule("dry-run", { while: { device: "dry", is: "on" }, block: ["pump"] });
  await home.set("pump", "on");
  await killAtStep(home, move, AFTER_SIGNING);
  const { warnings } = await home.finish(move(home, contextOf()));
  await home.run(GONE_MS);
  expect([plug.isOn, warnings]).toEqual([false, [expect.stringContaining("Switch it on")]]);
});

describe("a move that its new node refuses while the user's node is dead", () => {
  async function refusedMove(): Promise<Home> {
    const home = await homeWithBlockedPump(1);
    await home.call(updateDevice, { name: "pump", maxOnSeconds: 5, afterMaxOn: "trip" });
    home.machine(2).definitionsFile.isFull = true;
    await killAtStep(home, move, AFTER_SIGNING);
    return home;
  }

  it("leaves the device running on its old node, and is listed", async () => {
    const home = await refusedMove();
    await expectToRunOnceUnblocked(home, "pump");
    expect(await home.problems()).toMatchObject([{ title: "The device pump has a change that failed" }]);
  });

  it("leaves it there through a restart of that node", async () => {
    const home = await refusedMove();
    await (await switchOff(home, 1))();
    await expectToRunOnceUnblocked(home, "pump");
  });

  it("can be cancelled", async () => {
    const home = await refusedMove();
    await home.call(cancelDeviceChange, { name: "pump" });
    home.machine(2).definitionsFile.isFull = false;
    await home.run(GONE_MS);
    const { duplicates, node } = await home.call(getDevice, { name: "pump" });
    expect([node, duplicates, await home.problems()]).toEqual([nodeIdOf(1), undefined, []]);
  });

  it("does not later delete a copy that has tripped since", async () => {
    const home = await refusedMove();
    await home.set("dry", "off");
    await home.run(GONE_MS);
    home.machine(2).definitionsFile.isFull = false;
    await home.run(GONE_MS);
    const { pending, state } = await home.call(getDevice, { name: "pump", node: nodeIdOf(1) });
    expect([state.protection?.trip?.cause, pending?.problem]).toEqual([
      "time-limit",
      expect.stringContaining("reset it there first"),
    ]);
    expect((await home.problems()).map(({ remedy }) => remedy)).toContainEqual(
      expect.stringContaining("Remove the cause"),
    );
  });
});

it("repeating a pending move finishes it, at whichever step it was interrupted", async () => {
  const [name, node] = ["pump", 2];
  let step = 0;
  for (; ; step++) {
    const home = await homeWithDependents();
    home.kill(node);
    await home.run(GONE_MS);
    if (!(await killAtStep(home, move, step))) break;
    const { warnings } = await home.finish(move(home, contextOf()));
    await home.begin(node);
    const lapses = watchExposure(home, node);
    await home.mesh.connectAll();
    await home.run(GONE_MS);
    expect([warnings, lapses], `step ${step}`).toEqual([undefined, []]);
    expect(await runsOnceUnblocked(home, name), `step ${step}`).toMatchObject({
      node: nodeIdOf(node),
      load: { value: 800 },
    });
    expect(await home.problems(), `step ${step}`).toEqual([]);
  }
  expect(step).toBeGreaterThan(6);
});

it("brings the rules of a stranded device along, at whichever step its move was interrupted", async () => {
  const moveBack: Command = (home, context) =>
    home.mesh.peer(0).procedures.call(updateDevice, { name: "pump", node: nodeIdOf(1) }, context);
  let step = 1;
  for (; ; step++) {
    const home = await homeWithBlockedPump(1);
    home.kill(2);
    await home.run(GONE_MS);
    await home.finish(move(home, contextOf()));
    home.removeNode(2);
    if (!(await killAtStep(home, moveBack, step))) break;
    await home.finish(moveBack(home, contextOf()));
    await expectToRunOnceUnblocked(home, "pump");
  }
  expect(step).toBeGreaterThan(3);
});

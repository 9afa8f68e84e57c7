// Node templates with whole peers: what a node does when it returns, and what it does to its owner's devices and rules.
import { seededRandom } from "@pi-controller/runtime";
import { expect, it, vi } from "vitest";
import { Wires } from "../../../packages/core/hardware/src/gpio/simulated/wires.ts";
import { createOwn, expectNodes, home, inLab, label, labels, save } from "./template-lab.ts";

const pump = { name: "pump", kind: "switch", gpio: 17, afterRestart: "on" };
const lamp = { name: "lamp", kind: "switch", gpio: 22, afterRestart: "on" };
const heating = [
  { name: "air", kind: "sensor", chip: "bme280" },
  { name: "heater", kind: "switch", gpio: 23 },
  { name: "heating", kind: "thermostat", sensor: "air", output: "heater", target: 35, minOffSeconds: 1 },
];
const guard = { name: "guard", kind: "switch", virtual: true };
const wish = { ...guard, name: "wish" };
const lock = { name: "lock", while: { device: "guard", is: "off" }, block: ["pump"] };

/** @returns the pins that went high at any moment of `work` */
async function highDuring(work: () => Promise<unknown>): Promise<number[]> {
  const setPad = vi.spyOn(Wires.prototype, "setPad");
  try {
    await work();
    const high = setPad.mock.calls.filter(([, pad]) => pad.direction === "output" && pad.level === "high");
    return [...new Set(high.map(([line]) => line))].toSorted((one, other) => one - other);
  } finally {
    setPad.mockRestore();
  }
}

/** @returns the pins that were high at any moment after the node's return */
async function highAfter(changeWhileOff: () => Promise<unknown>): Promise<number[]> {
  await expectNodes({ state: "applied" });
  await home.shed.powerOff();
  await changeWhileOff();
  return highDuring(async () => {
    await home.shed.boot();
    await home.wait(40_000);
  });
}

const stateOf = async (name: string) =>
  (await home.send<{ state: { values: { on?: number } } }>(`GET devices/${name}`)).state.values.on;

/** @param paths such as `devices/lamp` */
async function expectGone(...paths: string[]): Promise<void> {
  for (const path of paths) await home.until(() => expect(home.send(`GET ${path}`)).rejects.toThrow("404"));
}

const OUTPUTS = [pump, lamp, { name: "fan", kind: "switch", gpio: 24 }];

/** A template whose outputs are all wanted on, with random blocks. The switches that they read are always off. */
function randomTemplate(pick: <Item>(items: readonly Item[]) => Item) {
  const input = pick(["guard", "door"]);
  const names = OUTPUTS.map(({ name }) => name);
  const output = pick(names);
  const blocks = ["a", "b", "c", "d"]
    .filter(() => pick([true, true, true, false]))
    .map((name) => ({
      name,
      while: { device: input, is: pick(["off", "off", "on"]) },
      block: [pick([...names, "heating"])],
    }));
  const blocked = blocks.flatMap((rule) => (rule.while.is === "off" ? rule.block : []));
  const keep = names.map((device) => ({ device, value: "on" }));
  return {
    entries: {
      devices: [...OUTPUTS, wish, { ...guard, name: input }, heating[0], { ...heating[2], output }],
      rules: [...blocks, { name: "run", while: { device: "wish", is: "off" }, keep }],
    },
    isBlocked: (name: string) => blocked.includes(name) || (name === output && blocked.includes("heating")),
  };
}

const SEED = Number(process.env["SEED"] ?? 1);

it(`no edit frees an output that is blocked before and after it, or holds one that is not (seed ${SEED})`, () =>
  inLab(async () => {
    const random = seededRandom(SEED);
    const pick = <Item>(items: readonly Item[]) => items[Math.floor(random.next() * items.length)] as Item;
    let before = randomTemplate(pick);
    await save(before.entries);
    await expectNodes({ state: "applied" });
    for (let edit = 0; edit < 25; edit++) {
      const after = randomTemplate(pick);
      const high = await highDuring(async () => {
        await save(after.entries);
        await expectNodes({ state: "applied" });
      });
      const freed = OUTPUTS.filter(
        ({ gpio, name }) => before.isBlocked(name) && after.isBlocked(name) && high.includes(gpio),
      );
      expect(freed, `edit ${edit}`).toEqual([]);
      for (const { name } of OUTPUTS)
        await home.until(async () =>
          expect(await stateOf(`pi-b-${name}`), name).toBe(Number(!after.isBlocked(name))),
        );
      before = after;
    }
  }));

it("an output whose next block cannot be saved stays off, also after a restart, until the template is corrected", () =>
  inLab(async () => {
    const run = { name: "run", while: lock.while, keep: [{ device: "pump", value: "on" }] };
    const devices = [pump, lamp, guard];
    await save({ devices, rules: [lock, run] });
    await expectNodes({ state: "applied" });
    const own = { name: "pi-b-dry", while: { device: "pi-b-guard", is: "on" }, block: ["pi-b-lamp"] };
    await home.send("POST rules", own);
    const moved = { ...lock, block: ["lamp"] };
    const high = await highDuring(async () => {
      await save({ devices, rules: [moved, { ...lock, name: "dry" }, run] });
      await expectNodes({ state: "failed" });
      await home.shed.powerOff();
      await home.shed.boot();
      await home.wait(40_000);
    });
    expect(high).not.toContain(pump.gpio);
    await save({ devices, rules: [moved, run] });
    await home.until(async () => expect(await stateOf("pi-b-pump")).toBe(1));
  }));

it("an edit of a block does not interrupt an output that it leaves free", () =>
  inLab(async () => {
    const clear = { ...lock, while: { device: "guard", is: "on" } };
    await save({ devices: [pump, guard], rules: [clear] });
    await home.until(() => home.send("POST devices/pi-b-pump/state", { value: "on" }));
    const edited = { devices: [pump, guard], rules: [{ ...clear, offDelaySeconds: 5 }] };
    expect(await highDuring(() => save(edited).then(() => home.wait(10_000)))).toEqual([]);
    expect(await stateOf("pi-b-pump")).toBe(1);
  }));

it("a returning node switches on only the outputs that its template still has", () =>
  inLab(async () => {
    await save({ devices: [lamp, pump, ...heating] });
    expect(await highAfter(() => save({ devices: [lamp] }))).toEqual([lamp.gpio]);
    await expectNodes({ state: "applied" });
  }));

it("a returning node switches nothing on if it has lost its label", () =>
  inLab(async () => {
    await save({ devices: [lamp, pump, ...heating] });
    expect(await highAfter(() => label({}))).toEqual([]);
    await expectNodes();
  }));

it("a returning node obeys a new block that needs a new device", () =>
  inLab(async () => {
    await save({ devices: [lamp, pump, ...heating] });
    const blocked = { devices: [lamp, pump, ...heating, guard], rules: [lock] };
    expect(await highAfter(() => save(blocked))).toEqual([lamp.gpio, 23]);
    await expectNodes({ state: "applied" });
  }));

it("a returning node obeys such a block although its output was edited too", () =>
  inLab(async () => {
    await save({ devices: [lamp, pump] });
    // A new name alone would not start it again.
    const blocked = { devices: [lamp, { ...pump, maxOnSeconds: 600 }, guard], rules: [lock] };
    expect(await highAfter(() => save(blocked))).toEqual([lamp.gpio]);
    await expectNodes({ state: "applied" });
  }));

it("a template does not replace a block that another one has left behind", () =>
  inLab(async () => {
    await save({ devices: [pump, guard], rules: [lock] });
    await expectNodes({ state: "applied" });
    await label({});
    await expectNodes();
    const other = { labels: { room: "hall" }, devices: [lamp, guard], rules: [{ ...lock, block: ["lamp"] }] };
    await home.send("PUT node-templates/hall", other);
    await label(other.labels);
    await expectNodes({ problem: expect.stringContaining("already has a different pi-b-lock") });
  }));

it("a node takes its devices and rules back when its label returns", () =>
  inLab(async () => {
    const light = { name: "light", while: lock.while, keep: [{ device: "lamp", value: "on" }] };
    await save({ devices: [lamp, pump, ...heating, guard], rules: [lock, light] });
    await expectNodes({ state: "applied" });
    await label({});
    await expectNodes();
    await label(labels);
    await expectNodes({ state: "applied" });
  }));

it("a replacement carries on with the old node's devices and rules", () =>
  inLab(async () => {
    const valves = [5, 6].map((gpio) => ({
      name: `valve-${gpio}`,
      kind: "switch",
      gpio,
      activeLow: true,
      interlock: "valves",
    }));
    await save({ devices: [pump, ...heating, guard, ...valves], rules: [lock] });
    await home.send(`PATCH nodes/${home.shed.id}`, { name: "seat" });
    await expectNodes({ state: "applied" });
    await home.shed.powerOff();
    await home.wait(60_000);
    const newNode = home.pis[2]?.id;
    await home.send("POST replacements", { oldNode: home.shed.id, newNode, password: home.password });
    await expectNodes({ node: newNode, state: "applied", rules: ["pi-b-lock"] });
    await home.send("DELETE node-templates/bench");
    await expectGone("rules/pi-b-lock");
  }));

it.each([
  ["takes no setting away from", { activeLow: true }, {}],
  ["changes no setting of", { afterRestart: "off" }, {}],
  ["does not invert", {}, { activeLow: true }],
])("a template %s the owner's device of the same name", (_, own, wanted) =>
  inLab(async () => {
    await createOwn({ ...pump, name: "pi-b-pump", ...own });
    await save({ devices: [{ ...pump, ...wanted }] });
    await expectNodes({ problem: expect.stringContaining("already has a different pi-b-pump") });
  }),
);

it.each([
  ["adopts the owner's rule of the same name if it is the same", "off", { state: "applied" }],
  ["does not replace a different rule of the owner", "on", { problem: expect.stringContaining("different") }],
])("a template %s", (_, is, outcome) =>
  inLab(async () => {
    for (const device of [guard, pump]) await createOwn({ ...device, name: `pi-b-${device.name}` });
    const own = { name: "pi-b-lock", while: { device: "pi-b-guard", is }, block: ["pi-b-pump"] };
    await home.send("POST rules", { ...own, node: home.shed.id });
    await save({ devices: [guard, pump], rules: [lock] });
    await expectNodes(outcome);
  }),
);

it("a template does not adopt a device whose name only ends like its one entry", () =>
  inLab(async () => {
    await createOwn({ ...guard, name: "door-guard" });
    await save({ devices: [guard] });
    await expectNodes({ state: "applied", devices: ["pi-b-guard"] });
  }));

it("a deleted template leaves the devices and rules that it has adopted", () =>
  inLab(async () => {
    for (const device of [guard, pump]) await createOwn({ ...device, name: `pi-b-${device.name}` });
    const own = { name: "pi-b-lock", while: { device: "pi-b-guard", is: "off" }, block: ["pi-b-pump"] };
    await home.send("POST rules", own);
    await save({ devices: [guard, pump, lamp], rules: [lock, { ...lock, name: "dark", block: ["lamp"] }] });
    await expectNodes({ state: "applied" });
    await home.send("DELETE node-templates/bench");
    await expectNodes();
    await expectGone("devices/pi-b-lamp", "rules/pi-b-dark");
    for (const path of ["devices/pi-b-guard", "devices/pi-b-pump", "rules/pi-b-lock"])
      await expect(home.send(`GET ${path}`), path).resolves.toBeDefined();
  }));

it("the owner's rule for a template's devices outlasts an entry that has adopted it", () =>
  inLab(async () => {
    await save({ devices: [guard, pump] });
    await expectNodes({ state: "applied" });
    const own = { name: "pi-b-lock", while: { device: "pi-b-guard", is: "off" }, block: ["pi-b-pump"] };
    await home.send("POST rules", own);
    await save({ devices: [guard, pump], rules: [lock] });
    await expectNodes({ state: "applied", rules: ["pi-b-lock"] });
    await save({ devices: [guard, pump] });
    await expectNodes({ state: "applied", rules: [] });
    await home.wait(5_000);
    await expect(home.send("GET rules/pi-b-lock")).resolves.toBeDefined();
  }));

it("a template follows its renamed devices, until it deletes them", () =>
  inLab(async () => {
    const rules = [lock, { name: "run", while: lock.while, keep: [{ device: "pump", value: "on" }] }];
    await save({ devices: [guard, pump], rules });
    await expectNodes({ state: "applied" });
    const high = await highDuring(async () => {
      // The second new name is that of another entry.
      for (const [name, newName] of Object.entries({ "pi-b-pump": "well", "pi-b-guard": "pump" }))
        expect(await home.send(`POST devices/${name}/rename`, { newName })).not.toHaveProperty("warnings");
      await expectNodes({ state: "applied", devices: ["pump", "well"] });
      await save({ devices: [guard, { ...pump, room: "Lab" }], rules });
      await label({});
      await expectNodes();
      await label(labels);
      await expectNodes({ state: "applied", devices: ["pump", "well"] });
    });
    expect(high).toEqual([]);
    expect(await home.send("GET devices/well")).toMatchObject({ settings: { room: "Lab" } });
    expect(await home.send("GET rules/pi-b-lock")).toMatchObject({
      status: "active",
      while: { device: "pump" },
    });
    await home.send("DELETE node-templates/bench");
    await expectGone("devices/well", "devices/pump", "devices/pi-b-guard");
  }));

it("a node shows as edited while its block is disabled, or its device differs", () =>
  inLab(async () => {
    await save({ devices: [guard, { ...pump, displayName: "Pump" }], rules: [lock] });
    await expectNodes({ state: "applied" });
    await home.send("POST rules/pi-b-lock/disable", {});
    await expectNodes({ state: "edited", edited: ["pi-b-lock"] });
    await home.send("POST rules/pi-b-lock/enable", {});
    await expectNodes({ state: "applied" });
    await home.send("PATCH devices/pi-b-pump", { ...pump, name: undefined, displayName: "Well" });
    await expectNodes({ state: "edited", edited: ["pi-b-pump"] });
  }));

it("a rename does not undo the owner's edit of a template's rule", () =>
  inLab(async () => {
    await save({ devices: [guard, pump], rules: [lock] });
    await expectNodes({ state: "applied" });
    const edited = { while: { device: "pi-b-guard", is: "on" }, block: ["pi-b-pump"] };
    await home.send("PUT rules/pi-b-lock", edited);
    await home.send("POST devices/pi-b-guard/rename", { newName: "door" });
    await expectNodes({ state: "edited", edited: ["pi-b-lock"], devices: ["door", "pi-b-pump"] });
    expect(await home.send("GET rules/pi-b-lock")).toMatchObject({ while: { device: "door", is: "on" } });
  }));

it("a node whose label returns takes an edit of the block that the template has left behind", () =>
  inLab(async () => {
    await save({ devices: [pump, lamp, guard], rules: [lock] });
    await expectNodes({ state: "applied" });
    await label({});
    await expectNodes();
    await save({ devices: [pump, lamp, guard], rules: [{ ...lock, block: ["lamp"] }] });
    await label(labels);
    await expectNodes({ state: "applied" });
  }));

const setting = (device: string, value: string | number) => ({ type: "set", device, value });
const whenWished = { type: "change", device: "wish", to: "on" };

it("a template can correct a rule whose input has been deleted", () =>
  inLab(async () => {
    const reading = (device: string) => ({ ...lock, while: { device, is: "off" } });
    await createOwn({ ...guard, name: "gone" });
    await save({ devices: [pump, guard], rules: [reading("gone")] });
    await expectNodes({ state: "applied" });
    await home.send("DELETE devices/gone");
    await save({ devices: [pump, guard], rules: [reading("guard")] });
    await expectNodes({ state: "applied" });
  }));

it("a template's rule runs its sequences, whatever their order", () =>
  inLab(async () => {
    const rules = [
      { name: "start", when: whenWished, actions: [setting("morning", "on")] },
      { name: "morning", kind: "sequence", actions: [setting("light", "on")] },
      { name: "light", kind: "sequence", actions: [setting("lamp", "on")] },
    ];
    await save({ devices: [lamp, wish], rules });
    await expectNodes({ state: "applied" });
    await home.send("POST devices/pi-b-wish/state", { value: "on" });
    await home.until(async () => expect(await stateOf("pi-b-lamp")).toBe(1));
    await home.send("DELETE node-templates/bench");
    await expectGone("devices/pi-b-morning", "devices/pi-b-light");
  }));

it("a template's thermostat rule heats until its label goes", () =>
  inLab(async () => {
    const thermostat = { sensor: "air", output: "heater", mode: "heat", target: 35, hysteresis: 1 };
    await save({ devices: heating.slice(0, 2), rules: [{ name: "frost", thermostat }] });
    await home.until(async () => expect(await stateOf("pi-b-heater")).toBe(1));
    await label({});
    await expectNodes();
    expect(await stateOf("pi-b-heater")).toBe(0);
  }));

it("a template's rule sets its thermostat", () =>
  inLab(async () => {
    const away = { name: "away", while: lock.while, keep: [{ device: "heating", value: 12 }] };
    await save({ devices: [...heating, guard], rules: [away] });
    await home.until(async () =>
      expect(await home.send("GET devices/pi-b-heating")).toMatchObject({
        state: { values: { target: 12 } },
      }),
    );
  }));

const plug = { name: "plug", kind: "switch", mqtt: { tasmota: "{node}_plug" } };

it("a template gives each node its own output on MQTT, and all of them one input", () =>
  inLab(async () => {
    await home.send(`PATCH nodes/${home.first.id}?shallow=true`, { labels });
    await save({ devices: [plug, { name: "hall", kind: "contact", mqtt: { zigbee2mqtt: "hall" } }] });
    await expectNodes({ state: "applied" }, { state: "applied" });
    for (const node of ["pi-a", "pi-b"]) {
      expect(await home.send(`GET devices/${node}-plug`)).toHaveProperty(
        "settings.mqtt.tasmota",
        `${node}_plug`,
      );
      expect(await home.send(`GET devices/${node}-hall`)).toHaveProperty("settings.mqtt.zigbee2mqtt", "hall");
    }
  }));

it.each([
  ["block[0]", { name: "r", while: { device: "wish", is: "off" }, block: ["plug"] }],
  ["thermostat.output", { name: "r", thermostat: { sensor: "air", output: "plug", target: 20 } }],
])("a template is not saved if %s of its rule is an output on MQTT without a timer", (field, rule) =>
  inLab(async () => {
    const devices = [wish, heating[0], { ...plug, mqtt: { zigbee2mqtt: "{node}_plug" } }];
    await expect(save({ devices, rules: [rule] })).rejects.toThrow(`rules[0].${field}: plug has no timer`);
    await expectNodes();
  }),
);

const copying = { name: "copy", when: whenWished, actions: [{ type: "job", job: "copy" }] };

it("a template's rule runs a job from a node among its jobNodes only, also after another save", () =>
  inLab(async () => {
    await expect(save({ devices: [wish], rules: [copying] })).rejects.toThrow("rules[0].actions[0].job");
    const placement = { kind: "nodes", nodes: [home.first.id] };
    await home.send("POST jobs", {
      name: "copy",
      command: ["true"],
      schedule: { cron: "@yearly" },
      placement,
    });
    const press = async () => {
      for (const value of ["on", "off"]) await home.send("POST devices/pi-b-wish/state", { value });
    };
    await save({ devices: [wish], rules: [copying] });
    await expectNodes({ state: "applied", problem: expect.stringContaining("jobNodes") });
    await press();
    await home.until(async () =>
      expect(JSON.stringify(await home.send("GET rules/pi-b-copy"))).toContain(
        "pi-b is not among the jobNodes",
      ),
    );
    const run = { node: home.first.id, state: "succeeded" };
    for (const [devices, items] of [
      [[wish], [run]],
      [
        [wish, guard],
        [run, run],
      ],
    ]) {
      await save({ devices, rules: [copying], jobNodes: [home.shed.id] });
      await expectNodes({ state: "applied" });
      await press();
      await home.slowly(
        home.until(async () => expect(await home.send("GET jobs/copy/runs")).toMatchObject({ items })),
      );
    }
  }));

it("a replacement gives the new node the old one's place in a template's jobNodes", () =>
  inLab(async () => {
    await home.send("POST jobs", { name: "copy", command: ["true"], schedule: { cron: "@yearly" } });
    await save({ devices: [wish], rules: [copying], jobNodes: [home.shed.id] });
    await expectNodes({ state: "applied" });
    await home.shed.powerOff();
    await home.wait(60_000);
    const newNode = home.pis[2]?.id;
    await home.send("POST replacements", { oldNode: home.shed.id, newNode, password: home.password });
    await expectNodes({ node: newNode, state: "applied" });
    await home.send("POST devices/pi-b-wish/state", { value: "on" });
    const items = [{ state: "succeeded" }];
    await home.slowly(
      home.until(async () => expect(await home.send("GET jobs/copy/runs")).toMatchObject({ items })),
    );
  }));

import type { Terminal } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import type { Client } from "@pi-controller/client";
import { familyRules } from "@pi-controller/devices/contract";
import { MeshError } from "@pi-controller/schema";
import { expect, it, vi } from "vitest";
import { confirmClearing } from "./clearing-stops.ts";

const held = { source: "stop", text: "outputs are stopped" };
const wanted = { ...held, overruled: { text: "thermostat frost wants it on", value: 1 } };
const output = (name: string, node: string, state: object) => ({
  name,
  node,
  nodeName: node,
  kind: "switch",
  state,
});
const heater = output("heater", "pi-a", { status: "stopped", reason: wanted });
const lamp = output("lamp", "pi-a", { status: "stopped", reason: held });

interface Situation {
  readonly devices?: readonly object[] | MeshError;
  readonly programs?: readonly object[];
  readonly stops?: object;
  readonly names?: readonly string[];
  readonly node?: string;
  readonly named?: readonly string[];
  readonly answer?: string;
  readonly yes?: boolean;
  readonly isInteractive?: boolean;
}

function clear(situation: Situation) {
  return confirm(situation).then(({ ids, text }) => ({ isCleared: ids !== undefined, text }));
}

async function confirm({
  answer = "n",
  named,
  devices = [heater, lamp],
  isInteractive = true,
  names,
  node,
  programs,
  stops,
  yes = false,
}: Situation) {
  const client = {
    async call({ name }: { name: string }) {
      if (name === "nodes.list") return { items: [{ id: "pi-a", name: "pi-a" }] };
      if (name === "pins.show") return { stoppedPrograms: programs };
      if (name !== "devices.list") return { mesh: [], nodes: [], ...stops };
      if (devices instanceof MeshError) throw devices;
      return { items: devices };
    },
    session: {
      status: async () => ({
        principal: {
          userName: "ada",
          rules: [...familyRules(names), { verbs: ["get"], resources: ["gpio"] }],
        },
      }),
    },
  } as unknown as Client;
  const ask = vi.fn<Terminal["ask"]>(async () => answer);
  const { notes, terminal } = testTerminal({ ask, isInteractive });
  const ids = await confirmClearing({ client, terminal }, { named, node, yes });
  return { ids, text: notes.join("") };
}

const LIST = "These outputs will turn on again:\n  heater on pi-a: thermostat frost wants it on\n";

it("lists the outputs that will turn on, and keeps the stop if the user declines", async () => {
  expect(await clear({})).toEqual({ isCleared: false, text: expect.stringContaining(LIST) });
});

it.each([{ isInteractive: false }, { yes: true }])(
  "lists the outputs without asking for confirmation with %j",
  async (situation) => {
    expect(await clear(situation)).toEqual({ isCleared: true, text: LIST });
  },
);

it.each<[string, Situation]>([
  ["no rule wants an output on", { devices: [lamp] }],
  ["the node has a stop of its own", { stops: { nodes: [{ node: "pi-a", stops: [{}] }] } }],
])("clears the stop without a warning if %s", async (_, situation) => {
  expect(await clear(situation)).toEqual({ isCleared: true, text: "" });
});

it.each<[Situation, string]>([
  [{ devices: [output("fan", "pi-b", { status: "unknown" })] }, "Outputs of pi-b may switch on"],
  [{ devices: [lamp], names: ["lamp"] }, "devices that you are not allowed to see"],
  [{ devices: new MeshError("PERMISSION_DENIED", "No right") }, "Could not check which outputs will turn on"],
])("warns about outputs that it cannot check, without blocking a script (%#)", async (situation, text) => {
  expect(await clear({ ...situation, isInteractive: false })).toEqual({
    isCleared: true,
    text: expect.stringContaining(text),
  });
});

it("names a program that waits for an output", async () => {
  const { text } = await clear({ devices: [], programs: [{ resource: "GPIO18", who: "job blink (ada)" }] });
  expect(text).toContain("GPIO18 on pi-a: job blink (ada)");
});

const mesh = [
  { id: "one", cause: "user", by: "ada", reason: "smoke" },
  { id: "two", cause: "user", by: "bob", reason: "" },
];

it("names exactly the stops that the user has seen and confirmed", async () => {
  expect(await confirm({ answer: "y", devices: [], stops: { mesh } })).toMatchObject({
    ids: ["one", "two"],
    text: expect.stringContaining("This ends the stop by ada: smoke\nThis ends the stop by bob\n"),
  });
});

it.each([
  ["several stops", mesh],
  ["another user's stop", mesh.slice(1)],
])("asks before it ends %s", async (_, stops) => {
  expect(await clear({ devices: [], stops: { mesh: stops } })).toMatchObject({ isCleared: false });
});

it.each([{ isInteractive: false }, { yes: true }])("names no stop with %j", async (situation) => {
  expect(await confirm({ ...situation, stops: { mesh } })).toEqual({
    ids: [],
    text: "This ends the stop by ada: smoke\nOutputs stay stopped by bob (end that with --stops two)\n",
  });
});

it("says that a stop of all nodes still holds a node whose own stop is cleared", async () => {
  expect(await clear({ node: "pi-a", stops: { mesh: mesh.slice(1) } })).toEqual({
    isCleared: true,
    text: "Outputs stay stopped by bob (end that with clear-stop-all)\n",
  });
});

it("ends another user's stop without a question if its id is given", async () => {
  expect(await confirm({ devices: [], named: ["two"], stops: { mesh } })).toMatchObject({ ids: ["two"] });
});

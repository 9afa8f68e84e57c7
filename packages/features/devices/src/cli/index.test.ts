import type { CommandOptions } from "@pi-controller/cli-kit";
import type { DeviceState } from "@pi-controller/device-model";
import { expect, it } from "vitest";
import { cli } from "./index.ts";

const until = new Date(2020, 0, 2, 14, 30).toISOString();
const overruled = { text: "thermostat frost wants it on", value: 1 };

async function printedBySet(state: DeviceState): Promise<unknown[]> {
  const entries = cli.commands?.filter(({ procedures }) => procedures.includes("devices.set")) ?? [];
  const options: CommandOptions = Object.assign({}, ...entries.map((entry) => entry.options));
  return [await options.text?.(state, undefined), options.note?.(state)];
}

it("prints an output's value, with its reason as a note", async () => {
  const reason = { source: "command", text: "set by ann", until, overruled };
  expect(await printedBySet({ status: "ok", values: { on: 0 }, reason })).toEqual([
    "off\n",
    "Off: set by ann until 2020-01-02 14:30:00; thermostat frost wants it on",
  ]);
});

it("prints only the value for a node that gives no reason", async () => {
  expect(await printedBySet({ status: "ok", values: { on: 1 } })).toEqual(["on\n", null]);
});

it("does not print off for an output that waits for a dead time", async () => {
  const reason = { source: "interlock", text: "its interlock's dead time", until, overruled };
  const [text] = await printedBySet({ status: "ok", values: { on: 0 }, reason });
  expect(text).toBe(`switching on at ${until}\n`);
});

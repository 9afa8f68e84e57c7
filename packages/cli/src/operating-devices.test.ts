import type { Caller, Terminal } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { expect, it } from "vitest";
import { withDeviceValues } from "./input/device-values.ts";
import { confirmOperating } from "./operating-devices.ts";

it.each([
  [true, "n", "open", false],
  [true, "y", "open", true],
  [undefined, "n", "open", true],
  [true, "n", "stop", true],
])("with confirm %s and the answer %s, sending %s is %s", async (confirm, answer, value, isSent) => {
  const device = { displayName: "Gate", confirm, channels: [], state: { status: "unknown" } };
  const client = { call: async () => device } as unknown as Caller;
  const ask: Terminal["ask"] = async () => answer;
  const { terminal } = testTerminal({ ask, isInteractive: true });
  expect(await confirmOperating({ client, terminal }, { name: "gate", value })).toBe(isSent);
});

const block = { rule: "storm", text: "blocked by rule storm" };

function confirmProtected(kind: string, protection: object, value: unknown): Promise<boolean> {
  const state = { status: "ok", values: {}, protection };
  const device = { name: "gate", displayName: "Gate", kind, confirm: true, channels: [], state };
  const client = { call: async () => device } as unknown as Caller;
  const { terminal } = testTerminal({ ask: async () => "n", isInteractive: true });
  return confirmOperating({ client, terminal }, { name: "gate", value });
}

it.each([
  ["switch", "on", { blocks: [block] }, "gate is blocked by rule storm"],
  ["dimmer", 40, { blocks: [], trip: { text: "tripped by rule storm" } }, "reset it"],
  ["cover", "close", { blocks: [{ ...block, position: 100 }] }, "blocked"],
])("refuses to set a protected %s to %s without asking", async (kind, value, protection, refusal) => {
  await expect(confirmProtected(kind, protection, value)).rejects.toThrow(refusal);
});

it.each([
  ["switch", "off", block],
  ["switch", "on", { ...block, lifted: { by: "ada" } }],
  ["thermostat", 21, block],
  ["cover", "open", { ...block, position: 100 }],
])("asks before setting a %s to %s if its block allows that", async (kind, value, each) => {
  expect(await confirmProtected(kind, { blocks: [each] }, value)).toBe(false);
});

it.each([
  ["binary-sensor", "contact, with a class: door"],
  ["Motion Sensor", "contact, with class: motion"],
  ["light", "switch or dimmer, with class: light"],
  ["door", "contact or cover, with class: door"],
])("says what to write instead of the kind %s", async (kind, advice) => {
  await expect(withDeviceValues({ kind }, async () => [])).rejects.toThrow(advice);
});

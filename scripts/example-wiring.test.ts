// Readers copy the examples, so none may wire an output to a pin that switches it on during a boot.
import { expect, it } from "vitest";
import { parse } from "yaml";
import { parseCommandLine } from "../packages/cli/src/command-line.ts";
import { Problems } from "../packages/cli/src/home/problems.ts";
import { readHome } from "../packages/cli/src/home/read-home.ts";
import type { Item } from "../packages/cli/src/home/section.ts";
import { devices, isSequence } from "../packages/cli/src/home/sections.ts";
import { fieldsOf } from "../packages/cli/src/input/fields.ts";
import { readInput } from "../packages/cli/src/input/read-input.ts";
import { testTerminal } from "../packages/core/cli-kit/src/testing/test-terminal.ts";
import { headerOf } from "../packages/core/hardware/src/header/header-of.ts";
import {
  createDevice,
  type NewDevice,
  updateDevice,
} from "../packages/features/devices/src/contract/index.ts";
import { bootWarningOf } from "../packages/features/devices/src/kinds/boot.ts";
import { examplesOfManual } from "../test/support/examples.ts";
import { type DemoDevice, greenhouseDevices, houseDevices } from "./demo/home.ts";

const NODE = "12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN";
const names = {
  id: async (kind: string, text: string) => (kind === "node" ? NODE : text),
  reservation: () => expect.unreachable(),
};
const { places } = headerOf({ family: "pi-4", gpioChips: [] });
const examples = examplesOfManual();

function expectOffAtBoot(device: DemoDevice, place: string): void {
  expect.soft(bootWarningOf(device, places), `${device.name} in ${place}`).toBeUndefined();
}

async function readCommand(verb: string, args: string): Promise<NewDevice> {
  const fields = fieldsOf(verb === "create" ? createDevice : updateDevice);
  const argv = (args.match(/"[^"]*"|'[^']*'|\S+/g) ?? []).map((word) => word.replaceAll(/^["']|["']$/g, ""));
  const { flags, words } = parseCommandLine(argv, [...fields.positional, ...fields.flags]);
  const helpers = { terminal: testTerminal().terminal, names, env: {} };
  return (await readInput(fields, { words, flags, file: undefined }, helpers)) as NewDevice;
}

it("keeps every output that the manual's commands create or change off during a boot", async () => {
  const known = new Map<string, NewDevice>();
  for (const { file, line, text } of examples) {
    const commands = text.replaceAll("\\\n", " ").matchAll(/pictl devices (create|update) ([^#\n]*)/g);
    for (const [, verb = "", args = ""] of commands) {
      const given = await readCommand(verb, args);
      const key = `${file} ${given.name}`;
      const device = { ...known.get(key), ...given };
      known.set(key, device);
      expectOffAtBoot(device, `${file}:${line}`);
    }
  }
  expect(known.size).toBeGreaterThan(10);
});

it("keeps every output in the manual's home files off during a boot", async () => {
  const sections = examples.flatMap(({ file, line, text }) => {
    const section = /^devices:\n(?: .*\n?)+/m.exec(text)?.[0];
    // Jobs and apps have a key of the same name.
    return section?.includes("kind:") ? { place: `${file}:${line}`, section } : [];
  });
  for (const { place, section } of sections) {
    const home = await readHome(section, { lookup: names, channelsOf: async () => [] }, new Problems(place));
    const items = home.sections.get(devices) ?? [];
    // Sequences have no pins, and are read as rules.
    const listed: Item[] = parse(section).devices;
    expect(items, place).toHaveLength(listed.filter((item) => !isSequence(item)).length);
    for (const { spec } of items) expectOffAtBoot(spec as NewDevice, place);
  }
  expect(sections.length).toBeGreaterThan(10);
});

it("keeps every pin that the manual's examples drive directly low during a boot", () => {
  const drivesPin = /\b(output|pwm|pins (set|toggle)|LED)\b/;
  const pins = examples.flatMap(({ file, text }) =>
    text
      .split("\n")
      .filter((line) => drivesPin.test(line))
      .flatMap((line) => [...line.matchAll(/(?:GPIO|LED\()(\d+)/g)])
      .map(([name, gpio]) => ({ file, name, gpio: Number(gpio) })),
  );
  for (const { file, ...pin } of pins) expectOffAtBoot({ kind: "switch", ...pin }, file);
  expect(pins.length).toBeGreaterThan(5);
});

it("keeps every output of the demo off during a boot", () => {
  for (const device of [...houseDevices, ...greenhouseDevices]) expectOffAtBoot(device, "the demo");
});

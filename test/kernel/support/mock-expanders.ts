// The chips of mocks/expander-mock.c.
import { closeSync, existsSync, openSync, readFileSync, writeFileSync, writeSync } from "node:fs";
import { type Expander, expanderModels } from "@pi-controller/hardware/schemas";
import type { ExpanderControl } from "@pi-controller/hardware/testing";

export const EXPANDER_BUS = 6;
const DIRECTORY = "/sys/kernel/debug/expander-mock";
/** Offsets of the 16-bit words in `struct chip`. The first holds two bytes: whether it is unplugged, and its delay. */
const AT = {
  bus: 0,
  pulledLow: 2,
  pulledHigh: 4,
  low: 6,
  high: 8,
  inputs: 10,
  pullUps: 22,
  latch: 30,
} as const;
const REGISTER_BYTES = 22;

export interface MockExpander extends ExpanderControl {
  /** Makes each message on the bus take this long, up to 2,550 ms. */
  delay(durationMs: number): void;
}

/** Powers the chip up. */
export function mockExpander({ address, chip }: Expander): MockExpander {
  if (!existsSync(`/sys/bus/i2c/devices/i2c-${EXPANDER_BUS}`)) writeFileSync(`${DIRECTORY}/start`, "1");
  const { family, pins } = expanderModels[chip];
  const path = `${DIRECTORY}/${address.toString(16)}`;
  const get = (at: number) => readFileSync(path).readUInt16LE(at);
  const put = (at: number, bytes: Uint8Array) => {
    const file = openSync(path, "r+");
    try {
      writeSync(file, bytes, 0, bytes.length, at);
    } finally {
      closeSync(file);
    }
  };
  const set = (at: number, word: number) => put(at, Uint8Array.of(word, word >> 8));
  const setBit = (at: number, pin: number, isSet: boolean) =>
    set(at, isSet ? get(at) | (1 << pin) : get(at) & ~(1 << pin));
  const outputs = () => ~get(family === "mcp" ? AT.inputs : AT.latch);

  const control: MockExpander = {
    plug: (isPlugged) => set(AT.bus, isPlugged ? 0 : 1),
    delay: (durationMs) => set(AT.bus, (durationMs / 10) << 8),
    brownOut() {
      const registers = Buffer.alloc(REGISTER_BYTES);
      registers.writeUInt16LE(0xffff, family === "mcp" ? 0 : AT.latch - AT.inputs);
      put(AT.inputs, registers);
    },
    drive(pin, level) {
      setBit(AT.pulledLow, pin, level === "low");
      setBit(AT.pulledHigh, pin, level === "high");
    },
    level(pin) {
      const pulledUp = family === "mcp" ? get(AT.pullUps) | get(AT.pulledHigh) : 0xffff;
      const levels = (outputs() >> pin) & 1 ? get(AT.latch) : pulledUp & ~get(AT.pulledLow);
      return (levels >> pin) & 1 ? "high" : "low";
    },
    takeDriven(level) {
      const driven = get(AT[level]) | (outputs() & (level === "high" ? get(AT.latch) : ~get(AT.latch)));
      set(AT[level], 0);
      return Array.from({ length: pins }, (_, pin) => pin).filter((pin) => (driven >> pin) & 1);
    },
  };
  put(0, new Uint8Array(AT.inputs));
  control.brownOut();
  return control;
}

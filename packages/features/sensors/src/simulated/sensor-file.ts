// The file through which people and tests act on simulated sensors. Each line is a sensor's location or chip, followed by
// values or a state: `i2c-1:0x76 temperature=30 humidity=80`, `ds18b20 unplugged`.
import { readFile } from "node:fs/promises";
import { decodeTyped, ifThere } from "@pi-controller/runtime";

export interface Override {
  readonly unplugged: boolean;
  readonly values: Readonly<Record<string, number>>;
  /** The words that were not understood. */
  readonly mistakes: readonly string[];
}

/** @returns overrides by location or chip, in lower case; of two lines for the same sensor, the later one */
export async function readOverrides(file: string): Promise<ReadonlyMap<string, Override>> {
  const text = decodeTyped((await ifThere(readFile(file))) ?? Buffer.alloc(0));
  const overrides = new Map<string, Override>();
  for (const line of text.toLowerCase().split(/[\r\n]+/)) {
    const [key = "", ...words] = line
      .replace(/#.*/, "")
      .replaceAll(/\s*=\s*/g, "=")
      .trim()
      .split(/\s+/);
    if (key !== "") overrides.set(key, parseWords(words));
  }
  return overrides;
}

function parseWords(words: readonly string[]): Override {
  const values: [string, number][] = [];
  const mistakes: string[] = [];
  for (const word of words.filter((word) => word !== "unplugged")) {
    const [, channel, number] = /^(\w+)=(-?\d+(?:\.\d+)?)$/.exec(word) ?? [];
    if (channel === undefined) mistakes.push(word);
    else values.push([channel, Number(number)]);
  }
  return { unplugged: words.includes("unplugged"), values: Object.fromEntries(values), mistakes };
}

// Writes numbers for people, without rounding: each gets the largest unit that divides it.

type Units = readonly (readonly [name: string, size: number])[];

const SIZES: Units = [
  ["GiB", 2 ** 30],
  ["MiB", 2 ** 20],
  ["MB", 1e6],
  ["KiB", 2 ** 10],
  ["bytes", 1],
];
const TIMES: Units = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
  ["second", 1_000],
  ["millisecond", 1],
];

export function count(value: number): string {
  return value.toLocaleString("en-US", { maximumFractionDigits: 9 });
}

export function characters(value: number): string {
  return `${count(value)} characters`;
}

export function bytes(value: number): string {
  return inLargestUnit(value, SIZES);
}

export function duration(ms: number): string {
  const text = inLargestUnit(ms, TIMES);
  return text.startsWith("1 ") ? text : `${text}s`;
}

export function rate(perSecond: number, burst?: number): string {
  return `${count(perSecond)} a second${burst === undefined ? "" : `, in bursts of ${count(burst)}`}`;
}

function inLargestUnit(value: number, units: Units): string {
  const [name, size] = units.find(([, each]) => value % each === 0) ?? [];
  if (size === undefined) throw new RangeError(`${value} is not a whole number`);
  return `${count(value / size)} ${name}`;
}

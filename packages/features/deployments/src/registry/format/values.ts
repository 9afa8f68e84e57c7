// The kinds of values in package and deployment files. A reader returns undefined for a missing field.
import { matchKey } from "@pi-controller/runtime/yaml";
import { nameOf } from "../names.ts";
import type { Field } from "./field.ts";

type Reader<T> = (field: Field) => T;

/** Applies a reader to a field that may be missing. */
export function read<T>(field: Field | undefined, reader: Reader<T>): T | undefined {
  return field === undefined ? undefined : reader(field);
}

/** Reads each entry of a list that may be missing. */
export function readList<T>(field: Field | undefined, maxCount: number, reader: Reader<T>): T[] {
  return field?.items(maxCount).map(reader) ?? [];
}

/** Like `readList`, but refuses two entries with the same identity. */
export function readUnique<T>(
  field: Field | undefined,
  maxCount: number,
  reader: Reader<T>,
  identityOf: (value: T) => string,
): T[] {
  const seen = new Set<string>();
  return readList(field, maxCount, (item) => {
    const value = reader(item);
    const identity = identityOf(value);
    if (seen.has(identity)) item.fail(`repeats ${identity}`);
    seen.add(identity);
    return value;
  });
}

/** @param expected completes "must be" */
export function matching(pattern: RegExp, expected: string): Reader<string> {
  return (field) => (pattern.test(field.text()) ? field.text() : field.fail(`must be ${expected}`));
}

export const description: Reader<string> = (field) => field.text(2_000).trim();

/** The key of a class, function or deployment, or the name of a binding. */
export const key = matching(
  /^[A-Za-z][\w.-]{0,127}$/,
  "1 to 128 ASCII letters, digits, dots, hyphens and underscores, starting with a letter",
);
export const packageName = matching(
  /^[A-Za-z0-9][\w.-]{0,62}$/,
  "1 to 63 ASCII letters, digits, dots, hyphens and underscores",
);
export const version = matching(/^[A-Za-z0-9][\w.+-]{0,39}$/, "a version such as 1.0 or 2.1.0-beta");
export const clusterName = matching(
  /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/,
  "the name of a cluster: lower-case letters, digits and hyphens",
);

export const deploymentName: Reader<string> = (field) => nameOf(key(field));

export function integer(min: number, max: number): Reader<number> {
  return (field) => {
    const value = /^\d+$/.test(field.text()) ? Number(field.text()) : Number.NaN;
    return value >= min && value <= max ? value : field.fail(`must be a whole number from ${min} to ${max}`);
  };
}

/** Takes a choice in any case, with hyphens or underscores. @param choices by the name that users type */
export function choice<const T>(choices: Readonly<Record<string, T>>, shown?: string): Reader<T> {
  const names = Object.keys(choices);
  return (field) => {
    const name = matchKey(field.text(), names);
    return name === undefined
      ? field.fail(`must be ${shown ?? `one of ${names.join(", ")}`}`)
      : (choices[name] as T);
  };
}

export const boolean = choice(
  { true: true, yes: true, on: true, false: false, no: false, off: false },
  "true or false",
);

/** Reads a number with a unit. @param units their factors, by suffix */
function quantity(min: number, max: number, units: Record<string, number>, expected: string): Reader<number> {
  const factors = new Map(Object.entries(units));
  return (field) => {
    const [, digits, unit = ""] = /^(\d+\.?\d*|\.\d+)\s*(\S*)$/.exec(field.text()) ?? [];
    // Rounded, so that 99.9% is exactly 0.999.
    const value = Number((Number(digits) * (factors.get(unit) ?? Number.NaN)).toPrecision(15));
    return value >= min && value <= max ? value : field.fail(`must be ${expected}`);
  };
}

const PERCENT = { "": 1, "%": 0.01 };
const BYTES = {
  "": 1,
  ...{ k: 1e3, M: 1e6, G: 1e9, T: 1e12, kB: 1e3, MB: 1e6, GB: 1e9, TB: 1e12 },
  ...{ Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30, Ti: 2 ** 40 },
  ...{ KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30, TiB: 2 ** 40 },
};

export const availability = quantity(
  0.01,
  1,
  PERCENT,
  "a fraction such as 0.999, or a percentage such as 99.9%",
);
export const utilization = quantity(0.01, 1, PERCENT, "a fraction such as 0.7, or a percentage such as 70%");
export const rate = quantity(
  0.001,
  1e7,
  { "": 1, rps: 1, "/s": 1 },
  "a number of requests a second, such as 200",
);
export const milliseconds = quantity(0.1, 3.6e6, { "": 1, ms: 1, s: 1_000 }, "a time such as 250 or 250ms");

const cpu = quantity(1, 1e6, { "": 1_000, m: 1 }, "an amount of CPU such as 250m or 1.5");
export const millicores: Reader<number> = (field) => Math.round(cpu(field));

/** The minimum catches a forgotten unit. */
const size = quantity(1e6, 2 ** 50, BYTES, "a size of at least 1M, such as 64Mi or 2Gi");
export const bytes: Reader<number> = (field) => Math.round(size(field));

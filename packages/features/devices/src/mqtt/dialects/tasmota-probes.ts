// Tasmota numbers its 1-Wire probes anew at each start (`Ds18x20Name`), so only the id tells which probe a value is from.
import type { PayloadFields } from "@pi-controller/schema/payload";

const NUMBERED_PROBE = /^\w+[-_]\d{1,2}\.Temperature$/;

/** Turns a path such as `DS18B20-2.Temperature` into `0316A279B1FF.Temperature`. Undefined for anything but a numbered probe. */
export function probePathOf(path: string, fields: PayloadFields): string | undefined {
  return NUMBERED_PROBE.test(path) ? pathById(path, fields) : undefined;
}

/** Adds each probe's temperature under its id. That includes a probe that has lost its number, because it is the last one. */
export function withProbeIds(fields: PayloadFields): PayloadFields {
  const aliases = Object.entries(fields).flatMap(([path, value]) => {
    const alias = pathById(path, fields);
    return alias === undefined ? [] : [[alias, value] as const];
  });
  return { ...fields, ...Object.fromEntries(aliases) };
}

function pathById(path: string, fields: PayloadFields): string | undefined {
  const [chip, quantity] = path.split(".");
  const id = fields[`${chip}.Id`];
  return quantity === "Temperature" && typeof id === "string" ? `${id}.${quantity}` : undefined;
}

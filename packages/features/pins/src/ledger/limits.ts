import type { ReservationRecord } from "@pi-controller/hardware/schemas";
import { MeshError } from "@pi-controller/schema";
import { type Entry, holdersInTheWay, type Ledger, type Limits, type Usage } from "./ledger.ts";

export const noUsage: Usage = { pins: 0, pwm: 0, i2cDevices: 0, spiDevices: 0, powerMilliwatts: 0 };

/** The usage of one granted reservation. A PWM output also counts as a pin. */
function usageOfOne({ mode, powerMilliwatts }: ReservationRecord): Usage {
  switch (mode.kind) {
    case "input":
    case "output":
      return { ...noUsage, pins: 1, powerMilliwatts };
    case "pwm":
      return { ...noUsage, pins: 1, pwm: 1, powerMilliwatts };
    case "i2c":
      return { ...noUsage, i2cDevices: 1, powerMilliwatts };
    case "spi":
      return { ...noUsage, spiDevices: 1, powerMilliwatts };
  }
}

export function addUsage(one: Usage, other: Usage): Usage {
  return {
    pins: one.pins + other.pins,
    pwm: one.pwm + other.pwm,
    i2cDevices: one.i2cDevices + other.i2cDevices,
    spiDevices: one.spiDevices + other.spiDevices,
    powerMilliwatts: one.powerMilliwatts + other.powerMilliwatts,
  };
}

/**
 * Sums the usage of granted reservations; queued ones do not count.
 *
 * @param namespace null for all tenants
 */
export function usageOf(records: Iterable<ReservationRecord>, namespace: string | null): Usage {
  let sum = noUsage;
  for (const record of records) {
    if (record.state !== "granted") continue;
    if (namespace === null || record.namespace === namespace) sum = addUsage(sum, usageOfOne(record));
  }
  return sum;
}

/** Tolerance for floating-point error in sums of milliwatts. */
const ROUNDING = 1e-6;

const quotaNames = ["pins", "pwm", "i2cDevices", "spiDevices", "powerMilliwatts"] as const;

/**
 * Checks a grant against its tenant's quotas and the board's power budget. Only limits that the request uses are
 * checked, so a tenant that is over a lowered quota can still reserve other things.
 *
 * @param held this node's grants, excluding those that this one would replace
 * @returns RESOURCE_EXHAUSTED with the quota, limit, usage and requested amount; undefined if it fits
 */
function limitRefusal(
  held: readonly ReservationRecord[],
  asked: ReservationRecord,
  limits: Limits,
): MeshError | undefined {
  const { namespace } = asked;
  const cost = usageOfOne(asked);
  const quota = limits.quotaOf(namespace);
  if (quota !== undefined) {
    const concerned = quotaNames.filter((name) => quota[name] !== undefined && cost[name] > 0);
    const here = usageOf(held, namespace);
    const used = concerned.length === 0 ? here : addUsage(here, limits.usedElsewhere(namespace));
    for (const name of concerned) {
      const limit = quota[name];
      if (limit === undefined || fits(used[name], cost[name], limit)) continue;
      return exhausted(`The ${name} quota of namespace ${namespace}`, name, used, cost, limit);
    }
  }
  const limit = limits.boardMilliwatts;
  if (limit === null || cost.powerMilliwatts === 0) return undefined;
  const used = usageOf(held, null);
  if (fits(used.powerMilliwatts, cost.powerMilliwatts, limit)) return undefined;
  return exhausted("The power budget of this board", "powerMilliwatts", used, cost, limit);
}

function fits(used: number, asked: number, limit: number): boolean {
  return used + asked <= limit + ROUNDING;
}

function exhausted(what: string, name: keyof Usage, used: Usage, cost: Usage, limit: number): MeshError {
  const unit = name === "powerMilliwatts" ? " mW" : "";
  const numbers = [
    `limit ${limit}${unit}`,
    `used ${rounded(used[name])}${unit}`,
    `requested ${rounded(cost[name])}${unit}`,
  ];
  const message = `${what} is exceeded: ${numbers.join(", ")}`;
  // Power is the only amount that the request could lower.
  const fields = name === "powerMilliwatts" ? { fields: [{ field: name, message }] } : {};
  return new MeshError("RESOURCE_EXHAUSTED", message, fields);
}

function rounded(value: number): number {
  return Math.round(value * 1_000) / 1_000;
}

/**
 * The quota or power budget that would block a request even after the conflicting holders have released. Their usage is
 * excluded, since it is gone by the time the request is granted. A request blocked by a limit keeps its queue position
 * but blocks nobody; otherwise a tenant could withhold free pins from others by queuing for more than its quota.
 */
export function heldUpBy(ledger: Ledger, asked: Pick<Entry, "record" | "claims">, limits: Limits) {
  const goes = new Set(holdersInTheWay(ledger, asked.claims));
  const stays = [...ledger.entries.values()].filter((entry) => !goes.has(entry)).map(({ record }) => record);
  return limitRefusal(stays, asked.record, limits);
}

/**
 * Memoises each tenant's remote usage for one decision: it is summed from the documents of all nodes, and a decision
 * examines every queued request.
 */
export function limitsOnce(limits: Limits): Limits {
  const known = new Map<string, Usage>();
  return {
    quotaOf: (namespace) => limits.quotaOf(namespace),
    usedElsewhere(namespace) {
      const usage = known.get(namespace) ?? limits.usedElsewhere(namespace);
      known.set(namespace, usage);
      return usage;
    },
    boardMilliwatts: limits.boardMilliwatts,
  };
}

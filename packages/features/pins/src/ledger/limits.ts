import type { ReservationRecord } from "@pi-controller/hardware/schemas";
import { MeshError } from "@pi-controller/schema";
import { type Entry, holdersInTheWay, type Ledger, type Limits, type Usage } from "./ledger.ts";

export const noUsage: Usage = { pins: 0, pwm: 0, i2cDevices: 0, spiDevices: 0, powerMilliwatts: 0 };

/** What one reservation counts while it is granted. A PWM output is a pin too, and counts as both. */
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
 * What is held; a request in line holds nothing.
 *
 * @param namespace of one tenant; null: of all together
 */
export function usageOf(records: Iterable<ReservationRecord>, namespace: string | null): Usage {
  let sum = noUsage;
  for (const record of records) {
    if (record.state !== "granted") continue;
    if (namespace === null || record.namespace === namespace) sum = addUsage(sum, usageOfOne(record));
  }
  return sum;
}

/** Sums of fractions of a milliwatt come out a little off. */
const ROUNDING = 1e-6;

const quotaNames = ["pins", "pwm", "i2cDevices", "spiDevices", "powerMilliwatts"] as const;

/**
 * Whether a grant would go over a quota of its tenant or over the board's power budget. What is asked for none of is
 * not looked at: a tenant whose quota was lowered below what it holds can still have what it does not concern.
 *
 * @param held what is held at this node, without what would go for this grant
 * @returns RESOURCE_EXHAUSTED that names quota, limit, what is used and what is asked; undefined when all fits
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
  // Only of the power can the request say less.
  const fields = name === "powerMilliwatts" ? { fields: [{ field: name, message }] } : {};
  return new MeshError("RESOURCE_EXHAUSTED", message, fields);
}

function rounded(value: number): number {
  return Math.round(value * 1_000) / 1_000;
}

/**
 * Why one could not have what it asks for even if those who hold it let go of it: a quota or the power budget.
 * What those in the way use does not count, as it is theirs no more when the turn comes.
 *
 * A request that a limit holds back keeps its place in line, and holds nobody up: else a tenant could keep free
 * pins from all others by standing in line for more than it may have.
 */
export function heldUpBy(ledger: Ledger, asked: Pick<Entry, "record" | "claims">, limits: Limits) {
  const goes = new Set(holdersInTheWay(ledger, asked.claims));
  const stays = [...ledger.entries.values()].filter((entry) => !goes.has(entry)).map(({ record }) => record);
  return limitRefusal(stays, asked.record, limits);
}

/**
 * The same limits for the length of one decision, in which what a tenant holds elsewhere is asked once: it is summed
 * up from the documents of all nodes, and a decision looks at everyone in line.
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

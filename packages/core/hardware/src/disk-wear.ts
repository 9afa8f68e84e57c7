import { type Clock, type Logger, repeat, type Service, type Timer } from "@pi-controller/runtime";
import {
  type CoreEvents,
  diskLife,
  diskNames,
  formatDiskBytes,
  formatYears,
  type NodeWear,
} from "@pi-controller/schema";
import type { DiskCounters, Machine } from "./machine.ts";

export interface WearWatchComponents {
  readonly machine: Pick<Machine, "diskCounters">;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Reports that the disk may fail soon. Called at most once per reason per process. */
  readonly emit: (data: CoreEvents["storage.wear.high"]) => void;
}

export interface WearWatch extends Service {
  start(): Promise<void>;
  current(): Promise<DiskWear>;
}

const INTERVAL_MS = 3_600_000;
/** One day of hourly readings. */
const READINGS = 24;

/**
 * Monitors disk wear without writing to the disk: the kernel counts writes since boot, the file system counts lifetime
 * writes, and the last day's readings are kept in memory.
 */
export function wearWatch({ machine, clock, logger, emit }: WearWatchComponents): WearWatch {
  /** Hourly, oldest first. */
  let readings: DiskCounters[] = [];
  const told = new Set<DiskWear["state"]>();
  let timer: Timer | undefined;
  const dayAgo = () => (readings.length < READINGS ? undefined : readings[0]);

  async function look(): Promise<void> {
    const counters = await machine.diskCounters();
    if (counters === null || timer === undefined) return;
    const { state, summary } = diskWear(counters, dayAgo());
    readings = [...readings, counters].slice(-READINGS);
    if ((state !== "near-end" && state !== "wears-fast") || told.has(state)) return;
    told.add(state);
    logger.warn({ disk: counters.disk.name }, summary);
    emit({ disk: counters.disk.name, problem: summary });
  }

  return {
    name: "wear-watch",
    current: async () => diskWear(await machine.diskCounters(), dayAgo()),
    /** The first reading is taken an hour later, after the peer's startup writes. */
    async start() {
      const onError = (error: unknown) => logger.warn({ error }, "Could not read the disk's write counters.");
      timer?.cancel();
      timer = repeat(clock, INTERVAL_MS, look, onError);
    },
    async stop() {
      timer?.cancel();
      timer = undefined;
      readings = [];
    },
  };
}

export type DiskWear = Omit<NodeWear, "node">;

export const DAY_SECONDS = 86_400;
/** Startup writes heavily, so an average over a shorter period cannot be extrapolated to a day. */
const LEAST_SECONDS = 3_600;
/** Reported life usage at or above which a disk is near end of life. */
const NEAR_END_PERCENT = 100;

/**
 * Estimates disk wear from its counters.
 *
 * @param dayAgo the counters from a day ago; undefined if the process is younger than that, in which case averages
 *   cover the time since boot and since process start
 */
export function diskWear(now: DiskCounters | null, dayAgo: DiskCounters | undefined): DiskWear {
  if (now === null) return { ...UNKNOWN, summary: "The system disk could not be identified." };
  const { disk, usedPercent } = now;
  const dailyBytes = averages(now, dayAgo);
  const isWholeDay = now.uptimeSeconds >= DAY_SECONDS;
  const used = (usedPercent ?? 0) / 100;
  const years = dailyBytes === null || !isWholeDay ? null : diskLife(disk, dailyBytes.total, used);
  const known = { disk, dailyBytes, writtenBytes: now.lifetimeBytes, usedPercent, years };
  const name = `${formatDiskBytes(disk.bytes)} ${diskNames[disk.type]}`;
  const ending = endOf(now);
  if (ending !== null)
    return { ...known, state: "near-end", summary: `The ${name} ${ending}. Replace it soon.` };
  if (dailyBytes === null || !isWholeDay) {
    return {
      ...known,
      state: "unknown",
      summary: "Monitored for less than a day: too early for an estimate.",
    };
  }
  const rate = `${formatDiskBytes(dailyBytes.total)} a day`;
  if (years === null) return { ...known, state: "unknown", summary: `${rate} is written to the ${name}.` };
  const lasts = `a rough estimate is ${formatYears(years)}`;
  return years.least < 1
    ? { ...known, state: "wears-fast", summary: `At ${rate}, the ${name} may not last a year: ${lasts}.` }
    : { ...known, state: "good", summary: `At ${rate}, the ${name} is not wearing out quickly: ${lasts}.` };
}

const UNKNOWN = {
  state: "unknown",
  disk: null,
  dailyBytes: null,
  writtenBytes: null,
  usedPercent: null,
  years: null,
} as const;

function endOf({ lacksSpares, usedPercent }: DiskCounters): string | null {
  if (usedPercent !== null && usedPercent > NEAR_END_PERCENT)
    return "reports that it has reached the end of its life";
  if (usedPercent === NEAR_END_PERCENT) return "reports that over 90 % of its life is used";
  return lacksSpares ? "reports that it has few spare blocks left" : null;
}

function averages(now: DiskCounters, dayAgo: DiskCounters | undefined): DiskWear["dailyBytes"] {
  const seconds = now.uptimeSeconds - (dayAgo?.uptimeSeconds ?? 0);
  if (seconds < LEAST_SECONDS) return null;
  const peerSeconds = now.peerSeconds - (dayAgo?.peerSeconds ?? 0);
  const daily = (bytes: number, overSeconds: number) => Math.round((bytes * DAY_SECONDS) / overSeconds);
  const total = daily(now.writtenBytes - (dayAgo?.writtenBytes ?? 0), seconds);
  const peer =
    now.peerBytes === null || peerSeconds < LEAST_SECONDS
      ? null
      : daily(now.peerBytes - (dayAgo?.peerBytes ?? 0), peerSeconds);
  const k3s = now.k3sBytes === null ? null : daily(since(now.k3sBytes, dayAgo?.k3sBytes ?? 0), seconds);
  return { total, peer, k3s, others: Math.max(0, total - (peer ?? 0) - (k3s ?? 0)) };
}

/** The K3s counter resets to 0 on restart. */
function since(now: number, before: number): number {
  return now >= before ? now - before : now;
}

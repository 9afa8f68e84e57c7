import { join } from "node:path";
import type { DeviceInfo, DeviceState } from "@pi-controller/device-model";
import { silentLogger } from "@pi-controller/runtime";
import { HOUR_MS, MINUTE_MS } from "@pi-controller/schema";
import { type Buckets, type Column, type MinuteRecord } from "../bucket.ts";
import { ChangeStore } from "../changes/change-store.ts";
import { type Entry, snapshotOf } from "../changes/entry.ts";
import { manifest } from "../manifest.ts";
import { Recorder } from "../recording/recorder.ts";
import { HistoryStore } from "../store/history-store.ts";
import { pageFile } from "../store/page-file.ts";

/** Few enough that none is skipped. */
const ENTRIES_PER_PAGE = 100;

export interface Seed {
  /** The columns of one series. */
  readonly columns: readonly Column[];
  /** Unix time in ms. */
  readonly fromMs: number;
  readonly toMs: number;
  /** Undefined leaves a gap. @param hour hours since 1970 */
  readonly valueAt: (hour: number, column: Column) => { min: number; value: number; max: number } | undefined;
}

/** Writes past hours into a history file that no peer has open. */
export async function seedHours(path: string, { columns, fromMs, toMs, valueAt }: Seed): Promise<void> {
  const hoursOf = (column: Column): Buckets => {
    const hours: Buckets = new Map();
    for (let hour = Math.ceil(fromMs / HOUR_MS); hour < Math.floor(toMs / HOUR_MS); hour++) {
      const values = valueAt(hour, column);
      if (values !== undefined) hours.set(hour, { ...values, seconds: 3_600 });
    }
    return hours;
  };
  const file = pageFile(path);
  try {
    const store = await HistoryStore.open(file, silentLogger);
    await store.putHours(new Map(columns.map((column) => [column, hoursOf(column)])));
  } finally {
    await file.close();
  }
}

export interface DeviceSeed {
  readonly device: DeviceInfo;
  /** Oldest first. Each state holds until the next. `atMs` is Unix time in ms. */
  readonly states: readonly { readonly atMs: number; readonly state: DeviceState }[];
}

/**
 * Gives a data directory that no peer has open the minutes and the changes that its node would have recorded from these
 * states, ending with a clean stop.
 *
 * @param toMs the end, in Unix time in ms. The first state may be at most two days earlier
 */
export async function seedDevices(
  directory: string,
  seeds: readonly DeviceSeed[],
  toMs: number,
): Promise<void> {
  const { changes, history } = manifest.stateFiles;
  const [historyFile, changesFile] = [
    pageFile(join(directory, history.name)),
    pageFile(join(directory, changes.name)),
  ];
  try {
    const minutes = await HistoryStore.open(historyFile, silentLogger);
    const changeStore = await ChangeStore.open(changesFile);
    for (const seed of seeds) {
      await seedMinutes(minutes, seed, toMs);
      const entries = entriesOf(seed, toMs);
      for (let first = 0; first < entries.length; first += ENTRIES_PER_PAGE)
        await changeStore.append(
          new Map([[seed.device.name, entries.slice(first, first + ENTRIES_PER_PAGE)]]),
        );
    }
  } finally {
    await historyFile.close();
    await changesFile.close();
  }
}

async function seedMinutes(store: HistoryStore, { device, states }: DeviceSeed, toMs: number): Promise<void> {
  let nowMs = states[0]?.atMs ?? toMs;
  const recorder = new Recorder({ clock: { monotonic: () => nowMs } });
  recorder.define(device.name, device.channels);
  const unsaved: MinuteRecord[] = [];
  // The recorder goes through all its records at each minute, so they are taken from it at once.
  const closeMinute = (): void => {
    recorder.closeMinute(nowMs);
    const records = recorder.dated();
    unsaved.push(...records);
    recorder.release(records);
  };
  const save = async () => {
    const refused = await store.stage(unsaved.splice(0));
    if (refused !== undefined) throw refused.error;
    await store.commit();
  };
  const advanceTo = async (atMs: number) => {
    for (let endMs = (Math.floor(nowMs / MINUTE_MS) + 1) * MINUTE_MS; endMs <= atMs; endMs += MINUTE_MS) {
      nowMs = endMs;
      closeMinute();
      // A node never saves more than a day at once.
      if (nowMs % (12 * HOUR_MS) === 0) await save();
    }
    nowMs = atMs;
  };
  for (const { atMs, state } of states) {
    await advanceTo(atMs);
    recorder.add(device.name, state.values, Number.POSITIVE_INFINITY);
  }
  await advanceTo(toMs);
  closeMinute();
  await save();
}

function entriesOf({ device, states }: DeviceSeed, toMs: number): Entry[] {
  let before: DeviceState | undefined;
  const entries = states.flatMap(({ atMs, state: given }) => {
    const state = { changedAt: new Date(atMs).toISOString(), ...given };
    const snapshot = snapshotOf(device, state, before);
    if (snapshot === undefined) return [];
    before = state;
    return [{ atMs, snapshot }];
  });
  return [...entries, { atMs: toMs, snapshot: { status: "offline", values: {} } }];
}

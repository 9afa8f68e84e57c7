import { silentLogger } from "@pi-controller/runtime";
import { type Buckets, type Column, HOUR_MS } from "../bucket.ts";
import { HistoryStore } from "../store/history-store.ts";
import { pageFile } from "../store/page-file.ts";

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

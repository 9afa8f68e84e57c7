import { median } from "../../support/statistics.ts";
import type { Sample } from "./samples.ts";

const QUARTERS = [0, 1, 2, 3];
/** Parts of the data directory that stay smaller get no row of their own. */
const LEAST_SHOWN_MB = 0.1;
/** The parts that grow by design, with the limit at which they stop. */
const CAPS: Readonly<Record<string, string>> = {
  "audit.db": "50,000 records or 64 MB",
  "events.db": "50,000 events or 64 MB",
};

type Measure = (sample: Sample) => number;

const diskMb = (isCounted: (part: string) => boolean): Measure => {
  return (sample) =>
    Object.entries(sample.diskMb).reduce((sum, [part, mb]) => sum + (isCounted(part) ? mb : 0), 0);
};

/** By their keys in the last line. */
const MEASURES: Readonly<Record<string, Measure>> = {
  heap_mb: (sample) => sample.codeMb + sample.dataMb,
  code_mb: (sample) => sample.codeMb,
  data_mb: (sample) => sample.dataMb,
  anon_mb: (sample) => sample.anonymousMb,
  pss_mb: (sample) => sample.pssMb,
  fds: (sample) => sample.descriptors,
  disk_mb: diskMb((part) => !(part in CAPS)),
  logs_mb: diskMb((part) => part in CAPS),
};

/** The range of each measure over the peers, from one sample of each. */
export function progressOf(samples: readonly Sample[]): string {
  const ranges = Object.entries(MEASURES).map(([key, measure]) => {
    const values = samples.map(measure);
    return `${key} ${Math.min(...values).toFixed(1)} to ${Math.max(...values).toFixed(1)}`;
  });
  return ranges.join(", ");
}

/** One row for each measure and each large part of the data directory, as means over the peers. */
export function tableOf(samples: readonly Sample[]): string {
  const line = (label: string, cells: readonly string[]) =>
    label.padEnd(24) + cells.map((cell) => cell.padStart(9)).join("");
  const row = (label: string, measure: Measure) => {
    const peers = quartersByPeer(samples, measure);
    const means = QUARTERS.map((quarter) => mean(peers.map((values) => values[quarter] ?? Number.NaN)));
    return line(
      label,
      means.map((value) => value.toFixed(2)),
    );
  };
  const largeParts = samples.flatMap((sample) =>
    Object.entries(sample.diskMb).flatMap(([part, mb]) => (mb >= LEAST_SHOWN_MB ? [part] : [])),
  );
  return [
    line(
      "quarter",
      QUARTERS.map((quarter) => String(quarter + 1)),
    ),
    ...Object.entries(MEASURES).map(([key, measure]) => row(key, measure)),
    ...[...new Set(largeParts)].toSorted().map((part) => {
      const cap = part in CAPS ? `  grows up to ${CAPS[part]}` : "";
      return row(`  ${part}`, (sample) => sample.diskMb[part] ?? 0) + cap;
    }),
  ].join("\n");
}

/** For each measure, the highest value in the last quarter, and the largest rise of a peer since the third quarter. */
export function figuresOf(samples: readonly Sample[]): Record<string, string> {
  const figures = Object.entries(MEASURES).flatMap(([key, measure]) => {
    const peers = quartersByPeer(samples, measure);
    const last = Math.max(...peers.map(([, , , fourth = Number.NaN]) => fourth));
    const rise = Math.max(...peers.map(([, , third = Number.NaN, fourth = Number.NaN]) => fourth - third));
    return [
      [key, last.toFixed(1)],
      [`${key}_rise`, rise.toFixed(1)],
    ] as const;
  });
  return { ...Object.fromEntries(figures), cpu_percent: cpuPercent(samples).toFixed(1) };
}

/** Medians, because garbage collection and compaction make single samples jump. */
function quartersByPeer(samples: readonly Sample[], measure: Measure): number[][] {
  return byPeer(samples).map((ofPeer) =>
    QUARTERS.map((quarter) => {
      const length = ofPeer.length / QUARTERS.length;
      return median(ofPeer.slice(quarter * length, (quarter + 1) * length).map(measure));
    }),
  );
}

/** The mean share of one core that a peer has used. */
function cpuPercent(samples: readonly Sample[]): number {
  const shares = byPeer(samples).map((ofPeer) => {
    const change = (measure: Measure) => measure(ofPeer.at(-1) as Sample) - measure(ofPeer[0] as Sample);
    return change(({ cpuSeconds }) => cpuSeconds) / change(({ minute }) => minute * 60);
  });
  return 100 * mean(shares);
}

function byPeer(samples: readonly Sample[]): Sample[][] {
  return [...Map.groupBy(samples, ({ peer }) => peer).values()];
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

// Copies one device's history from its former node or name. A former node keeps its copy, as the history of a former device.
import { deviceNameSchema } from "@pi-controller/device-model";
import { answerRequest, askPeer, type PeerOutput, peerMethod } from "@pi-controller/mesh";
import { isGone, whileAlive } from "@pi-controller/procedures";
import { attemptEach } from "@pi-controller/runtime";
import { DAY_MS, HOUR_MS, MeshError, MINUTE_MS } from "@pi-controller/schema";
import * as z from "zod";
import { withoutDoubledDays } from "../backup/days.ts";
import { savedChangeSchema } from "../backup/saved.ts";
import { type Buckets, type Column, decodeBuckets, downsample, encodeBuckets } from "../bucket.ts";
import { channelInfoSchema, MAX_CHANNELS } from "../contract/index.ts";
import { DAYS_KEPT } from "../period.ts";
import type { Span } from "../store/history-store.ts";
import { HOURS, MINUTES, type Tier } from "../store/layout.ts";
import {
  ANSWER_WITHIN_MS,
  type FormerPlace,
  type FormerPlaces,
  type MovesComponents,
  SERIES_METHOD,
} from "./ports.ts";
import { fillFromReplica } from "./replicas.ts";

const MAX_CHANGES = 2_000;

/** Less than the rings hold, so that no copied page takes the place of a newer one. */
const KEPT_MS = new Map([
  [MINUTES, 48 * HOUR_MS],
  [HOURS, DAYS_KEPT * DAY_MS],
]);

const bucketsSchema = z.object({ first: z.int().nonnegative(), cells: z.base64() });

const seriesMethod = peerMethod({
  name: SERIES_METHOD,
  input: z.object({ name: deviceNameSchema, untilMs: z.number() }),
  output: z.object({
    channels: z
      .array(channelInfoSchema.extend({ minutes: bucketsSchema, hours: bucketsSchema }))
      .max(MAX_CHANNELS),
    /** Oldest first. */
    changes: z.array(savedChangeSchema).max(MAX_CHANGES),
  }),
  maxResponseBytes: 8 * 1024 ** 2,
});
type Series = PeerOutput<typeof seriesMethod>;

/**
 * A node that is down, or too old, keeps its place on the list. Its replica supplies the daily values meanwhile.
 *
 * @param filled remembers between calls which replicas have been used
 * @throws the first failure, after trying all places
 */
export function fetchAll(
  components: MovesComponents,
  formerPlaces: FormerPlaces,
  filled: Set<string>,
): Promise<void> {
  const { membership, network } = components;
  return attemptEach(formerPlaces.list(), async ({ device, place }) => {
    const { node } = place;
    const isMember = membership.all().includes(node);
    if (!isMember || isGone(membership, node)) {
      const key = JSON.stringify(place);
      if (!filled.has(key) && (await fillFromReplica(components, device, place))) filled.add(key);
      const mayBeOnDownNode = !filled.has(key) && membership.all().some((each) => isGone(membership, each));
      if (isMember || mayBeOnDownNode) return;
    } else if (node === network.self) await renameSeries(components, device, place);
    else await store(components, device, await fetchSeries(components, place));
    await formerPlaces.forget(device, place);
  });
}

export function answerSeries(components: MovesComponents, payload: Uint8Array): Promise<Uint8Array> {
  return answerRequest(seriesMethod, payload, (place) => readSeries(components, place));
}

function fetchSeries(components: MovesComponents, { name, node, untilMs }: FormerPlace): Promise<Series> {
  const { membership, network } = components;
  return whileAlive(membership, node, (signal) =>
    askPeer(network, node, seriesMethod, { name, untilMs }, { timeoutMs: ANSWER_WITHIN_MS, signal }),
  );
}

async function readSeries(
  { changes, history }: MovesComponents,
  { name, untilMs }: Omit<FormerPlace, "node">,
): Promise<Series> {
  const columns = (await history.columns()).filter(({ series }) => series === name).slice(0, MAX_CHANNELS);
  const read = (tier: Tier, toMs: number) =>
    history.read(columns, spanOf(tier, toMs), (_, buckets) => buckets);
  const lastHour = Math.floor(untilMs / HOUR_MS);
  const [allMinutes, allHours] = [await read(MINUTES, untilMs), await read(HOURS, lastHour * HOUR_MS)];
  const channels = columns.map((column) => {
    const [minutes, hours] = [allMinutes.get(column) ?? new Map(), allHours.get(column) ?? new Map()];
    // The stored hour may also cover the time after the device had left.
    const last = downsample(column.type, minutes, HOUR_MS / MINUTE_MS).get(lastHour);
    if (last !== undefined) hours.set(lastHour, last);
    return { ...column, minutes: encodeBuckets(minutes), hours: encodeBuckets(hours) };
  });
  const found = await changes.find(name, { fromMs: 0, toMs: untilMs, limit: MAX_CHANGES });
  return { channels, changes: (found?.entries ?? []).toReversed() };
}

async function store(
  { changes, history, timeZone }: MovesComponents,
  device: string,
  series: Series,
): Promise<void> {
  const nowMs = requireTime(history);
  const byColumn = (tier: Tier, field: "hours" | "minutes") =>
    new Map(
      series.channels.map(({ decimals, name, type, unit, ...stored }): [Column, Buckets] => [
        { series: device, name, type, unit, decimals },
        within(spanOf(tier, nowMs), decodeBuckets(stored[field])),
      ]),
    );
  const hours = await withoutDoubledDays(history, byColumn(HOURS, "hours"), nowMs, timeZone());
  await history.takeIn({ minutes: byColumn(MINUTES, "minutes"), hours });
  await changes.takeIn(device, series.changes);
}

/** The original goes if the copy is whole. Otherwise the next device of the former name would continue this one's history. */
async function renameSeries(components: MovesComponents, device: string, place: FormerPlace): Promise<void> {
  const { changes, devices, history } = components;
  const { name } = place;
  const isUnused = () => devices.get(name) === undefined || devices.get(name)?.isNode === true;
  const nowMs = requireTime(history);
  // The clock may not have been set at the time of the rename.
  const untilMs = isUnused() ? nowMs : place.untilMs;
  const series = await readSeries(components, { name, untilMs });
  const existing = await readSeries(components, { name: device, untilMs });
  await store(components, device, series);
  if (!isUnused() || overlaps(series, existing)) return;
  if (series.channels.length < MAX_CHANNELS) await history.erase(name);
  if (series.changes.length < MAX_CHANGES) await changes.erase(name);
}

/** Whether an earlier device has filled some of the copy's hours. Its first and last hour are shared with the device's other names. */
function overlaps(copy: Series, existing: Series): boolean {
  const hoursOf = ({ channels }: Series) => channels.flatMap(({ hours }) => [...decodeBuckets(hours).keys()]);
  const taken = new Set(hoursOf(existing));
  const copied = [...new Set(hoursOf(copy))].sort((one, other) => one - other);
  return copied.slice(1, -1).some((hour) => taken.has(hour));
}

function requireTime(history: MovesComponents["history"]): number {
  const nowMs = history.knownTime();
  if (nowMs === undefined) throw new MeshError("FAILED_PRECONDITION", "The node's clock is not set yet");
  return nowMs;
}

function spanOf(tier: Tier, untilMs: number): Span {
  const toMs = Math.ceil(untilMs / tier.intervalMs) * tier.intervalMs;
  return { tier, fromMs: toMs - (KEPT_MS.get(tier) ?? 0), toMs };
}

function within({ fromMs, tier: { intervalMs }, toMs }: Span, buckets: Buckets): Buckets {
  return new Map(
    [...buckets].filter(([interval]) => interval * intervalMs >= fromMs && interval * intervalMs < toMs),
  );
}

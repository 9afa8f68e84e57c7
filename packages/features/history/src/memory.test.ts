// Objects that a request keeps for a while reach the heap's old generation, and the full collection that frees them stalls the peer.
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { csvDialect } from "@pi-controller/runtime/csv";
import { DAY_MS } from "@pi-controller/schema";
import { expect, it } from "vitest";
import type { ReadableBuckets } from "./bucket.ts";
import { changesTable } from "./changes/table.ts";
import { csvFile } from "./csv-file.ts";
import { HOURS } from "./store/layout.ts";
import { seedHours } from "./testing/seed.ts";
import { LEVEL, START_MS, TestNode } from "./testing/test-node.ts";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

function liveHeapBytes() {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

/** Makes no map, which could stay alive and be measured in place of the buckets. */
function sizeOf(buckets: ReadableBuckets) {
  let count = 0;
  buckets.forEach(() => {
    count++;
  });
  return count;
}

it("a CSV file is formatted only as far as it is read", async () => {
  let formatted = 0;
  function* rows() {
    while (formatted < 50_000) yield [formatted++];
  }
  const { content } = csvFile("numbers.csv", { headings: ["number"], rows: rows() }, csvDialect(undefined));
  const first = await content[Symbol.asyncIterator]().next();
  expect(String(first.value)).toContain('"number"\r\n0\r\n1\r\n');
  expect(formatted).toBeLessThan(1_000);
});

it("an export of endless changes has the newest 100,000, and keeps no object for each on the heap", async () => {
  const changeAt = (atMs: number) => ({
    at: new Date(atMs).toISOString(),
    seconds: 0.001,
    status: "ok",
    values: { open: atMs % 2 },
    text: "Changed",
  });
  const before = liveHeapBytes();
  const { rows } = await changesTable("door", async ({ cursor = String(START_MS), limit = 0 }) => ({
    items: Array.from({ length: limit }, (_, index) => changeAt(Number(cursor) - index - 1)),
    nextCursor: String(Number(cursor) - limit),
  }));
  expect(liveHeapBytes() - before).toBeLessThan(100_000 * 30);
  const agesMs = Array.from(rows, ([time]) => START_MS - Number(time));
  expect(agesMs).toEqual(Array.from({ length: 100_000 }, (_, index) => 100_000 - index));
});

it("a scan of a year keeps no object for each hour on the heap", async () => {
  const node = new TestNode();
  const columns = [{ ...LEVEL, series: "tank" }];
  const span = { tier: HOURS, fromMs: START_MS - 365 * DAY_MS, toMs: START_MS };
  await seedHours(node.path, { ...span, columns, valueAt: () => ({ min: 0.5, value: 1.5, max: 2.5 }) });
  await node.start();
  async function keptBytes() {
    const kept = await node.history.scan(columns, span, (_, hours) => hours);
    expect([...kept.values()].map(sizeOf)).toEqual([8_760]);
    const withYear = liveHeapBytes();
    kept.clear();
    return withYear - liveHeapBytes();
  }
  // A collection can also free what earlier tests have left in this worker.
  const [, median] = [await keptBytes(), await keptBytes(), await keptBytes()].sort(
    (one, other) => one - other,
  );
  expect(median).toBeLessThan(8_760 * 50);
});

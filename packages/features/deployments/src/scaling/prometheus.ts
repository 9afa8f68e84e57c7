import { readPayload } from "@pi-controller/mesh";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { type CallFigures, figuresKey, LATENCY_BOUNDS_MS, noCalls } from "../gateway/call-figures.ts";
import { RATE_RANGE_MS } from "./load.ts";

const TIMEOUT_MS = 5_000;
const MAX_ANSWER_BYTES = 8 * 1024 * 1024;

const seriesSchema = z.object({
  metric: z.object({ deployment: z.string(), function: z.string(), le: z.string().optional() }),
  value: z.tuple([z.number(), z.string()]),
});
type Series = z.infer<typeof seriesSchema>;
const answerSchema = z.object({ data: z.object({ result: z.array(seriesSchema) }) });

export interface PrometheusQuery {
  /** The server's base URL. A user name and password in it are sent as basic authentication. */
  readonly url: string;
  readonly cluster: string;
  /** The period that the counts should cover. */
  readonly durationMs: number;
  readonly signal: AbortSignal;
}

/**
 * Reads a cluster's calls from a Prometheus that scrapes the nodes' `/metrics`.
 *
 * @returns the calls that the last minute's rates give in `durationMs`, so counts can be fractions. A function that Prometheus
 *   has no data for is missing
 * @throws MeshError UNAVAILABLE, whose message never contains the URL
 */
export async function queryCalls(query: PrometheusQuery): Promise<readonly CallFigures[]> {
  const [buckets, sums, errors] = await Promise.all([
    rates("picontroller_function_duration_seconds_bucket", query),
    rates("picontroller_function_duration_seconds_sum", query),
    rates("picontroller_function_errors_total", query),
  ]);
  const count = (series: Series | undefined): number => {
    const rate = Number(series?.value[1]);
    return Number.isFinite(rate) ? (Math.max(0, rate) * query.durationMs) / 1_000 : 0;
  };
  return [...buckets].flatMap(([key, histogram]) => {
    const total = histogram.find(({ metric }) => metric.le === "+Inf");
    if (total === undefined) return [];
    const atMost = (boundMs: number): number =>
      count(histogram.find(({ metric }) => Math.abs(Number(metric.le) * 1_000 - boundMs) < 1e-6));
    const cumulative = [...LATENCY_BOUNDS_MS.map(atMost), count(total)];
    return {
      ...noCalls(total.metric.deployment, total.metric.function),
      requests: count(total),
      errors: count(errors.get(key)?.[0]),
      latencySumMs: count(sums.get(key)?.[0]) * 1_000,
      buckets: cumulative.map((value, index) => Math.max(0, value - (cumulative[index - 1] ?? 0))),
    };
  });
}

/** @returns a counter's rates a second, summed over the nodes, by `figuresKey` */
async function rates(
  counter: string,
  query: PrometheusQuery,
): Promise<ReadonlyMap<string, readonly Series[]>> {
  const selector = `${counter}{cluster=${JSON.stringify(query.cluster)},deployment!="",function!=""}`;
  const expression = `sum by (deployment, function, le) (rate(${selector}[${RATE_RANGE_MS / 1_000}s]))`;
  const answer = readPayload(answerSchema, await get(expression, query));
  if (answer === undefined) throw unavailable("its response is not a query result");
  return Map.groupBy(answer.data.result, ({ metric }) => figuresKey(metric));
}

async function get(expression: string, { signal, url: base }: PrometheusQuery): Promise<Uint8Array> {
  const { origin, password, pathname, username } = new URL(base);
  const url = `${origin}${pathname.replace(/\/$/, "")}/api/v1/query?query=${encodeURIComponent(expression)}`;
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  try {
    const credentials = Buffer.from(decodeURIComponent(`${username}:${password}`)).toString("base64");
    const response = await fetch(url, {
      headers: username === "" ? {} : { authorization: `Basic ${credentials}` },
      redirect: "manual",
      signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]),
    });
    for await (const chunk of response.body ?? []) {
      bytes += chunk.byteLength;
      if (bytes > MAX_ANSWER_BYTES) throw unavailable("its response is too large");
      chunks.push(chunk);
    }
    if (!response.ok) throw unavailable(`it responded with status ${response.status}`);
  } catch (error) {
    throw error instanceof MeshError ? error : unavailable("it did not respond");
  }
  return Buffer.concat(chunks);
}

function unavailable(reason: string): MeshError {
  return new MeshError("UNAVAILABLE", `Could not query Prometheus: ${reason}`);
}

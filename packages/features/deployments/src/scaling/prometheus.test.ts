import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, expect, it, onTestFinished } from "vitest";
import { LATENCY_BOUNDS_MS, latencyQuantileMs } from "../gateway/call-figures.ts";
import { queryCalls } from "./prometheus.ts";

async function query(listener: RequestListener, credentials = "") {
  const server = createServer(listener).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  const url = `http://${credentials}127.0.0.1:${(server.address() as AddressInfo).port}/prometheus/`;
  return await queryCalls({ url, cluster: "home", durationMs: 10_000, signal: new AbortController().signal });
}

function series(rate: string, le?: string): object {
  return { metric: { deployment: "app", function: "web", le }, value: [1_798_000_000.5, rate] };
}

function vector(result: readonly object[]): string {
  return JSON.stringify({ status: "success", data: { resultType: "vector", result } });
}

describe("querying Prometheus", () => {
  it("converts rates into call counts for the interval", async () => {
    // Prometheus 3 writes the bound 1 as "1.0".
    const buckets = LATENCY_BOUNDS_MS.map((ms) => series(ms < 1_000 ? "0" : "4", (ms / 1_000).toFixed(4)));
    const [figures] = await query(({ url = "" }, response) => {
      const others = [series(url.includes("_sum") ? "3.2" : "0.5")];
      response.end(vector(url.includes("_bucket") ? [...buckets, series("4", "+Inf")] : others));
    });
    expect(figures).toMatchObject({
      deployment: "app",
      function: "web",
      requests: 40,
      errors: 5,
      latencySumMs: 32_000,
    });
    expect(latencyQuantileMs(figures?.buckets ?? [], 0.5)).toBe(875);
  });

  it("queries only this cluster, using the URL's path and credentials", async () => {
    const requests: string[] = [];
    await query(({ headers, url = "" }, response) => {
      requests.push(`${headers.authorization} ${decodeURIComponent(url)}`);
      response.end(vector([]));
    }, "pi:p%40ss@");
    expect(requests).toHaveLength(3);
    for (const request of requests) {
      expect(request).toContain(`Basic ${btoa("pi:p@ss")} /prometheus/api/v1/query?query=`);
      expect(request).toContain('{cluster="home",');
    }
  });

  it("treats a NaN rate as zero", async () => {
    const figures = await query((_request, response) => response.end(vector([series("NaN", "+Inf")])));
    expect(figures).toMatchObject([{ requests: 0, errors: 0, latencySumMs: 0 }]);
  });

  it.each<[string, RequestListener]>([
    ["it responded with status 401", (_request, response) => response.writeHead(401).end()],
    [
      "it responded with status 302",
      (_request, response) => response.writeHead(302, { location: "/" }).end(),
    ],
    ["its response is not a query result", (_request, response) => response.end("<html>")],
    ["its response is too large", (_request, response) => response.end(Buffer.alloc(9 * 1024 * 1024))],
    ["it did not respond", (request) => request.socket.destroy()],
  ])("fails without revealing the URL if %s", async (reason, listener) => {
    const message = `Could not query Prometheus: ${reason}`;
    await expect(query(listener, "pi:secret@")).rejects.toMatchObject({ code: "UNAVAILABLE", message });
  });
});

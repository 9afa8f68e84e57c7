import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { KubeError } from "./kube-client.ts";
import { KubeWatch } from "./kube-watch.ts";

it.each([
  ["refuses connections", () => Promise.reject(new KubeError(0, "The Kubernetes API is unreachable"))],
  ["ends each watch at once", () => Promise.resolve()],
])("backs off from a server that returns its list and then %s", async (_what, watch) => {
  const clock = new VirtualClock();
  let lists = 0;
  const askedMs: number[] = [];
  const kube = {
    async get<T>(): Promise<T> {
      lists++;
      return { items: [], metadata: { resourceVersion: "7" } } as T;
    },
    watch() {
      askedMs.push(clock.monotonic());
      return watch();
    },
  };
  const lines: string[] = [];
  const logger = { ...silentLogger, info: (_fields: object, text: string) => void lines.push(text) };
  const components = { kube, clock, logger, random: seededRandom(1) };
  const watching = new KubeWatch(components, { path: "/api/v1/pods", onChange: () => undefined });
  await watching.start();
  await clock.advance(60_000);
  await watching.stop();
  expect(lists).toBe(1);
  expect(askedMs.length).toBeLessThan(30);
  // The watch reconnects soon after the server is back.
  const pauses = askedMs.slice(1).map((atMs, index) => atMs - (askedMs[index] ?? 0));
  expect(Math.max(...pauses)).toBeLessThan(6_000);
  expect(lines.length).toBeLessThanOrEqual(1);
});

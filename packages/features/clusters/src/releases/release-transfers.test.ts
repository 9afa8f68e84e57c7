import { silentLogger } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { type NewTransfer, ReleaseTransfers } from "./release-transfers.ts";

const fileOf = (index: number, source: NewTransfer["source"] = "download"): NewTransfer => ({
  version: `v1.37.${index}+k3s1`,
  fileName: "k3s-arm64",
  source,
  totalBytes: null,
});

function start(count: number) {
  const transfers = new ReleaseTransfers({ logger: silentLogger });
  const files = Array.from({ length: count }, (_, index) => ({
    transfer: fileOf(index),
    ...Promise.withResolvers<void>(),
  }));
  transfers.begin(files.map(({ transfer, promise }) => ({ transfer, work: () => promise })));
  const states = () => {
    const {
      done = [],
      failed = [],
      running = [],
      waiting = [],
    } = Object.groupBy(transfers.list(), ({ state }) => state);
    return [done, failed, running, waiting].map(({ length }) => length);
  };
  return { files, states, transfers };
}

describe("release file transfers", () => {
  it("run eight at a time and queue the rest", async () => {
    const { files, states, transfers } = start(30);
    expect(states()).toEqual([0, 0, 8, 22]);
    files[0]?.resolve();
    files[1]?.reject(new MeshError("UNAVAILABLE", "The website is down"));
    await expect.poll(states).toEqual([1, 1, 8, 20]);
    await expect(transfers.run(fileOf(50, "upload"), async () => {})).rejects.toMatchObject({
      code: "RESOURCE_EXHAUSTED",
    });
    for (const { resolve } of files) resolve();
    await expect.poll(() => states().slice(2)).toEqual([0, 0]);
    expect(transfers.list()).toHaveLength(20);
    expect(await transfers.run(fileOf(50, "upload"), async () => "taken")).toBe("taken");
  });

  it("are rejected as a batch when the queue is full, not counting duplicates", () => {
    const { files, states, transfers } = start(30);
    const work = () => new Promise(() => {});
    transfers.begin(files.map(({ transfer }) => ({ transfer, work })));
    expect(states()).toEqual([0, 0, 8, 22]);
    const more = Array.from({ length: 11 }, (_, index) => ({ transfer: fileOf(100 + index), work }));
    expect(() => transfers.begin(more)).toThrow("Too many transfers");
    expect(states()).toEqual([0, 0, 8, 22]);
    transfers.begin(more.slice(1));
    expect(states()).toEqual([0, 0, 8, 32]);
  });
});

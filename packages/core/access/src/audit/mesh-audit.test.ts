import { sleep } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { type AuditRecord, MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import type { MeshAuditQuery } from "../contract/audit.ts";
import { MAX_PARALLEL_READS, type MeshAuditComponents, readMeshAudit } from "./mesh-audit.ts";

/** @param secondsByNode the times of each node's records, oldest first. A node without any entry never answers */
function make(secondsByNode: Record<string, readonly number[] | undefined>) {
  const clock = new VirtualClock();
  const reads = { open: 0, most: 0 };
  const read: MeshAuditComponents["read"] = async ({ cursor, limit, node }, timeoutMs) => {
    const seconds = secondsByNode[node];
    reads.most = Math.max(reads.most, ++reads.open);
    await sleep(clock, seconds === undefined ? timeoutMs : 10);
    reads.open--;
    if (seconds === undefined) throw new MeshError("DEADLINE_EXCEEDED", "No answer");
    const records = seconds
      .map((second, index) => ({ sequence: index + 1, at: new Date(second * 1_000).toISOString(), node }))
      .filter(({ sequence }) => sequence < Number(cursor ?? Infinity))
      .toReversed() as AuditRecord[];
    const items = records.slice(0, limit);
    const nextCursor = records.length > limit ? String(items.at(-1)?.sequence) : null;
    return {
      node,
      items,
      nextCursor,
      chain: { intact: node !== "edited", firstSequence: 1, detail: "Record 2" },
    };
  };
  const members = { all: () => Object.keys(secondsByNode), nameOf: (node: string) => `pi-${node}` };
  const ask = async (query: Partial<MeshAuditQuery> = {}) => {
    const startMs = clock.monotonic();
    const asking = readMeshAudit({ clock, members, read }, { limit: 100, ...query }).then((page) => ({
      ...page,
      tookMs: clock.monotonic() - startMs,
      places: page.items.map(({ node, sequence }) => `${node}${sequence}`),
    }));
    asking.catch(() => undefined);
    await clock.advance(600_000);
    return asking;
  };
  return { ask, reads };
}

const hundred = (secondsOf: (index: number) => readonly number[] | undefined) =>
  Object.fromEntries(Array.from({ length: 100 }, (_, index) => [`n${index}-`, secondsOf(index)]));

describe("the audit log of the whole mesh", () => {
  it("lists each record once across pages, newest first", async () => {
    const { ask } = make({ a: [1, 4, 5], b: [2, 3], c: [] });
    const first = await ask({ limit: 3 });
    const second = await ask({ limit: 3, cursor: first.nextCursor ?? "" });
    expect([first.places, second.places]).toEqual([
      ["a3", "a2", "b2"],
      ["b1", "a1"],
    ]);
    expect(second.nextCursor).toBeNull();
  });

  it("keeps the order of a node whose clock has jumped back", async () => {
    expect((await make({ a: [9, 1], b: [5] }).ask()).places).toEqual(["b1", "a2", "a1"]);
  });

  it("names a node that does not answer, and lists the others", async () => {
    expect(await make({ a: [1], off: undefined }).ask()).toMatchObject({
      places: ["a1"],
      unanswered: [{ node: "off", name: "pi-off", reason: "unreachable" }],
    });
  });

  it("names a node whose chain is broken", async () => {
    const { brokenChains } = await make({ a: [1], edited: [2] }).ask();
    expect(brokenChains).toEqual([{ node: "edited", name: "pi-edited", detail: "Record 2" }]);
  });

  it("fills a page from one busy node of a hundred, and asks only a few at once", async () => {
    const busy = Array.from({ length: 150 }, (_, index) => 10 + index);
    const { ask, reads } = make(hundred((index) => (index === 7 ? busy : [1])));
    expect((await ask()).items.map(({ sequence }) => sequence)).toEqual(
      busy.map((_, index) => 150 - index).slice(0, 100),
    );
    expect(reads.most).toBe(MAX_PARALLEL_READS);
  });

  it("answers within 30 s if a hundred nodes are silent", async () => {
    const { tookMs, unanswered } = await make(hundred(() => undefined)).ask();
    expect(unanswered).toHaveLength(100);
    expect(tookMs).toBeLessThan(30_000);
  });

  it("refuses an invalid cursor, and names the field", async () => {
    await expect(make({ a: [1] }).ask({ cursor: "17" })).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
      message: expect.stringContaining("cursor"),
    });
  });
});

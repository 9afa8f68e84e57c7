import type { Caller } from "@pi-controller/cli-kit";
import { listEvents, listNodes } from "@pi-controller/nodes/contract";
import { describe, expect, it } from "vitest";
import { callWhole } from "./call-whole.ts";

/** Returns 250 items, 100 per page. */
const client = {
  call: async (_procedure: unknown, { cursor = "0" }: { readonly cursor?: string }) => {
    const items = Array.from({ length: 250 }, (_, index) => index).slice(
      Number(cursor),
      Number(cursor) + 100,
    );
    const end = Number(cursor) + items.length;
    return { items, total: 250, nextCursor: end < 250 ? String(end) : null };
  },
} as unknown as Caller;

const countOf = async (...[procedure, input]: [typeof listNodes | typeof listEvents, object]) =>
  ((await callWhole(client, procedure, input as Record<string, unknown>)) as { items: unknown[] }).items
    .length;

describe("a list command", () => {
  it("fetches all pages of the node list", async () => {
    expect(await countOf(listNodes, {})).toBe(250);
  });

  it("fetches only one page of a log, or when a limit is given", async () => {
    expect(await countOf(listEvents, {})).toBe(100);
    expect(await countOf(listNodes, { limit: 100 })).toBe(100);
  });
});

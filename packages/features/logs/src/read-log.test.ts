import type { Host } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { type LogQuery, logQuerySchema } from "./contract/index.ts";
import { readLog } from "./read-log.ts";
import { RecentLines } from "./recent-lines.ts";

const NODE = `12D3KooW${"a".repeat(44)}`;
const NOW_MS = Date.parse("2026-12-24T10:00:00.000Z");

function line(minute: number, fields: object): string {
  const time = new Date(NOW_MS - 3_600_000 + minute * 60_000).toISOString();
  return `${JSON.stringify({ level: "info", time, name: "pi-a", component: "mesh", ...fields })}\n`;
}

type Query = Partial<Omit<LogQuery, "after">> & { readonly after?: string | null };

/** A node whose root helper has this journal; without one there is no helper. */
function node(journal?: Awaited<ReturnType<Host["readLog"]>>["lines"], lines = new RecentLines()) {
  const asked: unknown[] = [];
  const components = {
    clock: { now: () => NOW_MS },
    lines,
    run: "7",
    host: {
      readLog: async (query: unknown) => {
        asked.push(query);
        if (journal === undefined) throw new MeshError("UNAVAILABLE", "There is no root helper");
        return { lines: journal, cursor: "s=1;i=2" };
      },
    },
  };
  const read = ({ after, ...query }: Query = {}) =>
    readLog(components, logQuerySchema.parse({ id: NODE, after: after ?? undefined, ...query }));
  const messages = async (query: Query = {}) => (await read(query)).items.map(({ message }) => message);
  return { asked, lines, messages, read };
}

describe("the log of a peer", () => {
  it("returns entries oldest first, filtered by level, age and text", async () => {
    const { lines, messages, read } = node();
    lines.write(line(1, { msg: "Found a peer", peer: "pi-b" }));
    lines.write(line(50, { level: "warn", msg: "Slow disk" }));
    lines.write(line(58, { level: "error", msg: "No disk", component: "events" }));
    expect((await read()).items[0]).toEqual({
      time: "2026-12-24T09:01:00.000Z",
      level: "info",
      component: "mesh",
      message: "Found a peer",
      fields: { peer: "pi-b" },
    });
    expect(await messages({ level: "warn" })).toEqual(["Slow disk", "No disk"]);
    expect(await messages({ since: "15m" })).toEqual(["Slow disk", "No disk"]);
    expect(await messages({ since: "2026-12-24T09:55:00Z" })).toEqual(["No disk"]);
    expect(await messages({ search: "PI-B" })).toEqual(["Found a peer"]);
    expect(await messages({ limit: 1 })).toEqual(["No disk"]);
  });

  it("resumes from a cursor, and reports missed entries", async () => {
    const { lines, messages, read } = node(undefined, new RecentLines({ maxCharacters: 2_000 }));
    lines.write(line(1, { msg: "one" }));
    const { cursor } = await read();
    expect(await messages({ after: cursor })).toEqual([]);
    lines.write(line(2, { msg: "two" }));
    expect(await read({ after: cursor })).toMatchObject({ items: [{ message: "two" }], missed: false });
    for (let index = 0; index < 50; index++) lines.write(line(3, { msg: `more ${index}` }));
    const later = await read({ after: cursor });
    expect(later).toMatchObject({ missed: true, skipped: 51 - later.items.length });
    expect(later.items.at(-1)?.message).toBe("more 49");
    expect(later.items.length).toBeLessThan(20);
    // The cursor is from the previous run, so all of this run's entries are new.
    expect((await read({ after: "6.999999" })).items.length).toBe(later.items.length);
  });

  it("includes earlier runs from the journal, without their set-up codes", async () => {
    const atMs = NOW_MS - 7_200_000;
    const { lines, messages } = node([
      { atMs, text: line(-90, { msg: "This node is ready", setupCode: "AAAAA-BBBBB" }) },
      { atMs, text: line(-80, { level: "error", msg: "Out of memory" }) },
      { atMs, text: "node: bad option" },
      { atMs: NOW_MS, text: line(1, { msg: "Starting" }) },
    ]);
    lines.write(line(1, { msg: "Starting" }));
    expect(await messages()).toEqual(["Out of memory", "node: bad option", "Starting"]);
  });
});

describe("the log of K3s", () => {
  it("is read from the journal, with K3s and Kubernetes log levels parsed", async () => {
    const texts = [
      'time="2026-12-24T09:00:00Z" level=info msg="Starting \\"k3s\\""',
      'time="2026-12-24T09:00:00Z" level=fatal msg="no default route" error=none',
      "E1224 09:00:00.000000    1234 server.go:10] it is full",
      "Main process exited",
    ];
    const { asked, read } = node(texts.map((text) => ({ atMs: NOW_MS, text })));
    const { cursor, items } = await read({ source: "k3s", after: "s=0;i=1" });
    expect(asked).toMatchObject([{ service: "k3s", after: "s=0;i=1" }]);
    expect(cursor).toBe("s=1;i=2");
    expect(items.map(({ level, message }) => `${level} ${message}`)).toEqual([
      'info Starting "k3s"',
      'error "no default route" error=none',
      "error server.go:10] it is full",
      "info Main process exited",
    ]);
  });

  it("is unavailable without a root helper", async () => {
    await expect(node().read({ source: "k3s" })).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });
});

it("rejects an invalid time", () => {
  const parsed = logQuerySchema.safeParse({ id: NODE, since: "yesterday" });
  expect(parsed.error?.issues[0]?.message).toContain("or an age such as 90s");
});

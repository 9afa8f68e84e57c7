import type { Caller } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import type { LogEntry, LogPage } from "../contract/index.ts";
import { type LogRequest, showJournal, showLogs } from "./show-logs.ts";

const entry = (second: number, message: string, fields: LogEntry["fields"] = {}): LogEntry => ({
  time: `2026-12-24T10:00:0${second}.000Z`,
  level: "warn",
  component: "mesh",
  message,
  fields,
});

/** A client that returns each node's scripted answers in order, and then no new entries. */
function clientOf(pages: Readonly<Record<string, readonly (Partial<LogPage> | MeshError)[]>>) {
  const asked: Record<string, unknown>[] = [];
  const turns = new Map<string, number>();
  const call = async (_procedure: unknown, input: Record<string, unknown>) => {
    asked.push(input);
    const id = String(input["id"]);
    const turn = turns.get(id) ?? 0;
    turns.set(id, turn + 1);
    const page = pages[id]?.[turn] ?? {};
    if (page instanceof MeshError) throw page;
    return { items: [], cursor: `1.${turn}`, missed: false, ...page };
  };
  return { asked, client: { call } as unknown as Caller };
}

const shown: LogRequest = {
  nodes: [
    { id: "a", name: "kitchen" },
    { id: "b", name: "porch" },
  ],
  query: {},
  isFollowed: false,
  format: undefined,
};
const away = new MeshError("UNAVAILABLE", "porch is off");

describe("the logs of several nodes", () => {
  it("are merged in time order, with control characters removed", async () => {
    const { client } = clientOf({
      a: [
        { items: [entry(1, "one"), entry(3, "three\u001b[2J", { err: { message: "full", stack: "at x" } })] },
      ],
      b: [{ items: [entry(2, "two", { peer: "x" })] }],
    });
    const { printed, terminal } = testTerminal();
    expect(await showLogs(client, shown, terminal)).toBe(0);
    expect(printed.join("")).toBe(
      "2026-12-24T10:00:01.000Z  kitchen  WARN   mesh  one\n" +
        "2026-12-24T10:00:02.000Z  porch  WARN   mesh  two  peer=x\n" +
        '2026-12-24T10:00:03.000Z  kitchen  WARN   mesh  three [2J  err="full"\n',
    );
  });

  it("keep streaming while a node is down, and report that only once", async () => {
    const { asked, client } = clientOf({
      a: [{ items: [entry(1, "one")] }, {}, { items: [entry(4, "four")], missed: true }],
      b: [away, away, { items: [entry(2, "two")] }],
    });
    const { notes, printed, terminal } = testTerminal({
      print(text) {
        printed.push(text);
        if (text.includes("four")) process.emit("SIGINT");
      },
    });
    expect(await showLogs(client, { ...shown, isFollowed: true }, terminal)).toBe(130);
    expect(printed.join("")).toMatch(/one[^]*two[^]*four/);
    expect(notes).toEqual(["porch: porch is off\n", "Some lines from kitchen were skipped\n"]);
    expect(asked.at(-2)).toEqual({ id: "a", after: "1.1", limit: 1_000 });
  });

  it("fail with an error if no node responds", async () => {
    const { client } = clientOf({ a: [away], b: [away] });
    await expect(showLogs(client, shown, testTerminal().terminal)).rejects.toBe(away);
    const nobody = showLogs(client, { ...shown, nodes: [] }, testTerminal().terminal);
    await expect(nobody).rejects.toMatchObject({ code: "NOT_FOUND" });
  });
});

describe("the journals of several nodes", () => {
  it("are searched across pages, and a node that fails is reported", async () => {
    const item = {
      time: entry(1, "").time,
      priority: "err",
      unit: null,
      identifier: "app",
      pid: 7,
      message: "a\nb",
    };
    const call = async (_procedure: unknown, { before, id }: { id: string; before?: string }) => {
      if (id === "b") throw new MeshError("UNAVAILABLE", "It does not answer");
      return {
        cursor: "9",
        skipped: 0,
        ...(before ? { items: [item], older: null } : { items: [], older: "5" }),
      };
    };
    const { notes, printed, terminal } = testTerminal();
    expect(await showJournal({ call } as unknown as Caller, { ...shown, query: {} }, terminal)).toBe(1);
    expect(printed.join("")).toBe("2026-12-24T10:00:01.000Z  kitchen  ERR      app[7]  a\n    b\n");
    expect(notes).toEqual(["porch: It does not answer\n"]);
  });
});

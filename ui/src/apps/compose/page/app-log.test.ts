import type { AppLogLine } from "@pi-controller/apps/contract";
import { expect, it } from "vitest";
import { logText, MAX_LINES, withPage } from "./app-log.ts";

const line = (text: string): AppLogLine => ({ at: "", node: "a", service: "web", stream: "stdout", text });
const timeOf = () => "12:00";

it("keeps only the newest lines of a log that is followed", () => {
  const full = {
    items: Array.from({ length: MAX_LINES }, () => line("old")),
    cursor: "1",
    unreachable: ["b"],
  };
  const { items, ...rest } = withPage(full, { items: [line("new")], cursor: "2", unreachable: [] });
  expect([items.length, items.at(-1)?.text, rest]).toEqual([
    MAX_LINES,
    "new",
    { cursor: "2", unreachable: [] },
  ]);
});

it("leaves terminal colours out of the log", () => {
  expect(logText([line("\u001b[1;32mready\u001b[0m [ok]\r")], { timeOf })).toBe("12:00 web | ready [ok]");
});

it("names the node of each line if asked to", () => {
  expect(logText([line("ready")], { timeOf, nameOf: (id) => `pi-${id}` })).toBe("12:00 pi-a/web | ready");
});

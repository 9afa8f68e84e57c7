import { expect, it } from "vitest";
import { queryOf } from "./logs-command.ts";

it.each([
  [{ level: "warn", limit: "5" }, false, { level: "warn", limit: 5 }],
  [{ unit: "ssh", level: "warn" }, true, { unit: "ssh", priority: "warning" }],
  [{ source: "kernel", boot: "1" }, true, { unit: "kernel", boot: -1 }],
  [{ boot: "0", until: "10m" }, true, { boot: 0, until: "10m" }],
])("pictl logs reads %j", (flags, isJournal, query) => {
  expect(queryOf(flags)).toEqual({ isJournal, query });
});

it.each([
  [{ source: "k3s", unit: "ssh" }, "only apply to the journal"],
  [{ source: "kernel", unit: "ssh" }, "--unit does not apply to the kernel log"],
  [{ level: "warn", priority: "err" }, "either --level or --priority"],
  [{ boot: "last" }, "--boot must be a whole number"],
])("pictl logs rejects %j", (flags, problem) => {
  expect(() => queryOf(flags)).toThrow(problem);
});

import { describe, expect, it } from "vitest";
import { createLog, parseLevels, withJournalPriority } from "./log.ts";

describe("parseLevels", () => {
  it("parses a base level and levels by component", () => {
    const levels = parseLevels("warn,mesh=debug,api=error");
    expect(levels.base).toBe("warn");
    expect([...levels.components]).toEqual([
      ["mesh", "debug"],
      ["api", "error"],
    ]);
  });
});

describe("createLog", () => {
  it("writes lines whose level becomes the journal's priority", async () => {
    const written: string[] = [];
    const lines = { write: (line: string) => written.push(withJournalPriority(line)) };
    const logger = (await createLog({ logLevel: "info", logFormat: "json" }, {}, lines)).component("peer");
    for (const level of ["info", "warn", "error"] as const) logger[level]({}, "text");
    expect(written.map((line) => line.slice(0, line.indexOf("{")))).toEqual(["", "<4>", "<3>"]);
  });

  it.each(["error", "err"])("logs the message and stack of an error in the field %s", async (field) => {
    const written: string[] = [];
    const lines = { write: (line: string) => written.push(line) };
    const log = await createLog({ logLevel: "info", logFormat: "json" }, { name: "pi-a" }, lines);
    const error = new Error("the card is full", { cause: new Error("no space left") });
    log.component("peer").warn({ [field]: error }, "It cannot be written");
    expect(written.map((line) => JSON.parse(line) as unknown)).toMatchObject([
      {
        name: "pi-a",
        msg: "It cannot be written",
        [field]: {
          message: "the card is full: no space left",
          stack: expect.stringContaining("log.test.ts"),
        },
      },
    ]);
  });
});

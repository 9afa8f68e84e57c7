import { describe, expect, it } from "vitest";
import { EscapeFilter } from "./escape.ts";

describe("the escape sequence", () => {
  it.each([
    { typed: "~.", passed: "", hangsUp: true },
    { typed: "ls\r~.", passed: "ls\r", hangsUp: true },
    { typed: "cd ~.", passed: "cd ~.", hangsUp: false },
    { typed: "~/run\r", passed: "~/run\r", hangsUp: false },
    { typed: "~~.", passed: "~.", hangsUp: false },
  ])("forwards $passed when $typed is typed key by key", ({ hangsUp, passed, typed }) => {
    const filter = new EscapeFilter();
    const results = [...Buffer.from(typed)].map((byte) => filter.feed(Uint8Array.of(byte)));
    expect(Buffer.concat(results.map(({ input }) => input)).toString()).toBe(passed);
    expect(results.some((result) => result.hangsUp)).toBe(hangsUp);
  });
});

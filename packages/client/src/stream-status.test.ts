import { describe, expect, it } from "vitest";
import { stepOf } from "./stream-status.ts";

const hello = { kind: "hello", node: "12D3KooWNode", log: "a", sequence: 10, gap: false } as const;

describe("stepOf", () => {
  it("starts at the end of the log when there is no position", () => {
    expect(stepOf(undefined, hello)).toEqual({ position: { log: "a", sequence: 10 }, fresh: false });
  });

  it("keeps the position if the log can resume from it", () => {
    const position = { log: "a", sequence: 4 };
    expect(stepOf(position, hello)).toEqual({ position, fresh: false });
  });

  it("moves the position back if the log was truncated", () => {
    const step = stepOf({ log: "a", sequence: 12 }, { ...hello, gap: true });
    expect(step).toMatchObject({ position: { log: "a", sequence: 10 }, gap: { reason: "expired" } });
  });

  it("advances with heartbeats, and never moves back", () => {
    const position = { log: "a", sequence: 4 };
    expect(stepOf(position, { kind: "heartbeat", sequence: 9 }).position?.sequence).toBe(9);
    expect(stepOf(position, { kind: "heartbeat", sequence: 2 }).position?.sequence).toBe(4);
  });
});

import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import type { AuditEntry } from "../audit/audit-record.ts";
import { FrequentCalls } from "./frequent-calls.ts";

function write(number: number, target = "pump"): AuditEntry {
  return {
    actor: "ada",
    userId: "user-ada0000000000000",
    via: "api-token",
    address: "10.0.0.1",
    action: "update gpio",
    target,
    outcome: "allowed",
    detail: "200",
    correlationId: `id-${number}`,
  };
}

function made() {
  const clock = new VirtualClock();
  const records: AuditEntry[] = [];
  const calls = new FrequentCalls({ record: (entry) => void records.push(entry), clock });
  const told = () =>
    records.map(({ target, detail, correlationId }) => `${target} ${correlationId}: ${detail}`);
  return { clock, calls, told };
}

const WINDOW_MS = 15 * 60_000;

describe("FrequentCalls", () => {
  it("records the first call immediately, and the rest of the window as one count", async () => {
    const { clock, calls, told } = made();
    for (let number = 0; number < 10_000; number++) calls.add(write(number));
    expect(told()).toEqual(["pump id-0: 200"]);
    await clock.advance(WINDOW_MS);
    expect(told().slice(1)).toEqual(["pump id-9999: 200, 9999 more times since the last record"]);
  });

  it("writes one record per window, and starts over after a pause", async () => {
    const { clock, calls, told } = made();
    calls.add(write(0));
    calls.add(write(1));
    await clock.advance(WINDOW_MS);
    calls.add(write(2));
    await clock.advance(WINDOW_MS);
    const more = "200, once more since the last record";
    expect(told()).toEqual(["pump id-0: 200", `pump id-1: ${more}`, `pump id-2: ${more}`]);
    await clock.advance(2 * WINDOW_MS);
    calls.add(write(3));
    expect(told().slice(3)).toEqual(["pump id-3: 200"]);
  });

  it("counts each target, user and action separately", () => {
    const { calls, told } = made();
    calls.add(write(0, "pump"));
    calls.add(write(1, "lamp"));
    calls.add({ ...write(2, "pump"), userId: "user-bob0000000000000" });
    calls.add({ ...write(3, "pump"), action: "renew gpio" });
    expect(told()).toHaveLength(4);
  });

  it("keeps its counts on shutdown and on eviction", () => {
    const { calls, told } = made();
    calls.add(write(0, "first"));
    calls.add(write(1, "first"));
    for (let number = 0; number < 1_024; number++) calls.add(write(number, `thing-${number}`));
    expect(told().filter((text) => text.startsWith("first"))).toEqual([
      "first id-0: 200",
      "first id-1: 200, once more since the last record",
    ]);
    calls.add(write(5, "thing-1023"));
    const before = told().length;
    calls.flush();
    expect(told().slice(before)).toEqual(["thing-1023 id-5: 200, once more since the last record"]);
    calls.flush();
    expect(told()).toHaveLength(before + 1);
  });
});

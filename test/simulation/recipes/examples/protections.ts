import { liftBlocks } from "@pi-controller/devices/contract";
import { expect } from "vitest";
import { RELAY, relay } from "./parts.ts";
import type { Scenario } from "./trial.ts";

const page = "docs/guides/protections.md";

export const protectionScenarios: readonly Scenario[] = [
  {
    page,
    contains: "name: dry-run",
    given: { pump: relay("pump"), tank: "kind: number, unit: L, max: 1000, initial: 800" },
    claims: {
      async "the pump is blocked below 300 L, and released above 500 L"(trial) {
        await trial.start("12:00");
        await trial.tap("12:01", "pump", "on");
        await trial.tap("12:02", "tank", 299);
        await trial.tap("12:03", "tank", 499);
        await expect(trial.tap("12:04", "pump", "on")).rejects.toThrow("blocked by rule dry-run");
        await trial.tap("12:05", "tank", 501);
        await trial.tap("12:06", "pump", "on");
        trial.expectEdges(RELAY, ["12:01", "12:02", "12:06"]);
      },
      async "a standing rule gets the pump back after the block's off delay"(trial) {
        trial.advice("`offDelay` to make the block outlast");
        trial.replace("block:", "offDelay: 2m\n    block:");
        await trial.start("12:00");
        await trial.saveRule("water", "while: { after: 12:01 }, keep: [{ device: pump, value: on }]");
        await trial.tap("12:02", "tank", 299);
        await trial.tap("12:03", "tank", 501);
        await trial.until("12:06");
        trial.expectEdges(RELAY, ["12:01", "12:02", "12:05"]);
      },
      async "the pump runs for as long as its block is lifted"(trial) {
        trial.advice("pictl devices lift pump --for 5m");
        await trial.start("12:00");
        await trial.tap("12:01", "tank", 0);
        await trial.house.call(liftBlocks, { name: "pump", forSeconds: 300 });
        await trial.tap("12:02", "pump", "on");
        await trial.until("12:10");
        trial.expectEdges(RELAY, ["12:02", "12:06"]);
      },
    },
  },
];

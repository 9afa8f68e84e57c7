import { seededRandom, systemClock } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { describeJournalContract } from "../testing/index.ts";
import { newestCursor } from "./journal.ts";
import { sampleJournal } from "./sample-journal.ts";
import { SimulatedJournal } from "./simulated-journal.ts";

describeJournalContract("simulated", async () => {
  const journal = new SimulatedJournal(systemClock());
  let currentBoot = 0;
  return {
    journal,
    async write(lines) {
      for (const { boot, ...line } of lines) {
        for (; currentBoot < boot; currentBoot++) journal.reboot();
        journal.write(line);
      }
    },
  };
});

it("a simulated machine keeps logging without a timer", async () => {
  const clock = new VirtualClock();
  const journal = sampleJournal(clock, seededRandom(1));
  const { signal } = new AbortController();
  const before = await newestCursor(journal, signal);
  expect(clock.pendingTimers).toBe(0);
  await clock.advance(10_000);
  expect(await newestCursor(journal, signal)).not.toBe(before);
});

import { memoryCollection } from "@pi-controller/document/simulated";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { HOUR_MS } from "@pi-controller/schema";
import { expect, it, onTestFinished } from "vitest";
import type { InputFile } from "../contract/attachments.ts";
import type { SignedJob } from "../model/definition.ts";
import { inputCopies } from "./input-copies.ts";

const input = { name: "plan.csv", sha256: "a".repeat(64), bytes: 1 };
const job = { text: "", signature: "" };

/** The second node of a mesh, whose first node has the input file of every standing job. */
function secondNode() {
  const clock = new VirtualClock();
  const records = memoryCollection<SignedJob>();
  const fetched: InputFile[] = [];
  const copies = inputCopies(
    {
      clock,
      logger: silentLogger,
      random: seededRandom(1),
      resources: {
        all: () => records.all(),
        observe: (listener) => records.observe(() => listener("nightly")),
      },
      files: { holders: () => ["first"] },
      nodes: { self: "second", all: () => ["first", "second"], isAlive: () => true },
      trust: { observe: () => () => undefined },
    },
    {
      async fetch(files) {
        fetched.push(...files);
        return [];
      },
    },
    () => records.all().map(() => input),
  );
  onTestFinished(() => copies.stop());
  return { clock, fetched, records, start: () => copies.start(new AbortController().signal) };
}

it("sets no timer until a standing job arrives, and then copies its input file", async () => {
  const { clock, fetched, records, start } = secondNode();
  await start();
  expect(clock.pendingTimers).toBe(0);
  await records.put("nightly", job);
  await clock.advance(HOUR_MS);
  expect(fetched).toEqual([input]);
});

it("copies the input file of a standing job that it had before its start", async () => {
  const { clock, fetched, records, start } = secondNode();
  await records.put("nightly", job);
  await start();
  await clock.advance(HOUR_MS);
  expect(fetched).toEqual([input]);
});

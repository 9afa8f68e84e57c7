import type { Caller } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { MeshError } from "@pi-controller/schema";
import { expect, it, onTestFinished, vi } from "vitest";
import { RETRY_AFTER_MS } from "../limits.ts";
import { runLocked } from "./run-locked.ts";

it("retries while there is no majority, and exits with 3 when the wait times out", async () => {
  let nowMs = 0;
  const now = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => now.mockRestore());
  const outage = new MeshError("UNAVAILABLE", "Only 0 of 1 lock voters responded", {
    retryAfterMs: RETRY_AFTER_MS,
  });
  const call: Caller["call"] = async () => {
    nowMs += 1_500;
    throw outage;
  };
  const { notes, terminal } = testTerminal();
  const request = { name: "z", ttlMs: 15_000, waitMs: 3_000, holder: "me", cluster: undefined };
  const running = runLocked({ call }, request, { program: "date", args: [] }, { env: {}, terminal });
  expect(await running).toBe(3);
  expect(notes.at(-1)).toContain(outage.message);
  expect(nowMs).toBe(3_000);
});

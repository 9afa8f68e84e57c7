import { expect, it } from "vitest";
import type { Alert } from "../contract/index.ts";
import { composeMessage, DEFAULT_LIMIT, nextBatch } from "./message.ts";

const alert = {
  id: "a",
  at: "2026-07-01T23:30:00.000Z",
  title: "garden is down",
  text: "",
  severity: "critical",
} as Alert;

it("gives the time of an alert in the mesh's zone", () => {
  expect(composeMessage([alert], "kitchen", 0, "Europe/Berlin").text).toBe(
    "garden is down (2026-07-02 01:30 Europe/Berlin)",
  );
});

it("counts the zone's name towards the receiver's limit", () => {
  const zone = "America/Argentina/Buenos_Aires";
  const waiting = Array.from({ length: 100 }, (_, index) => ({ ...alert, id: String(index) }));
  const { text } = composeMessage(nextBatch(waiting, DEFAULT_LIMIT, zone), "kitchen", 0, zone);
  expect(text.length).toBeLessThanOrEqual(DEFAULT_LIMIT.max);
});

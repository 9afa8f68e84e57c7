import { expect, it } from "vitest";
import { crowdingProblem } from "./document-room.ts";

it("the warning about a nearly full document says what takes its room", () => {
  const largest = [
    { collection: "resources/flags", bytes: 600 },
    { collection: "standing-jobs", bytes: 150 },
  ];
  expect(crowdingProblem({ bytes: 800, maxBytes: 1_000, largest })).toMatchObject({
    severity: "warning",
    text: "80 % of its room is in use, most of it by flags (60 %), schedules and services (15 %).",
  });
});

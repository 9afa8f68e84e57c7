import { expect } from "vitest";
import { BUTTON, CLOSE_RELAY, INPUT, OPEN_RELAY, SHUTTER } from "./parts.ts";
import type { Scenario } from "./trial.ts";

const page = "docs/guides/covers.md";

export const coverScenarios: readonly Scenario[] = [
  {
    page,
    contains: "coop-door",
    claims: {
      async "a jammed door shows as closed, but its contact raises the alarm"(trial) {
        await trial.start("18:50");
        await trial.tap("18:51", "coop-door", "close");
        await trial.until("19:05");
        trial.expectEdges(CLOSE_RELAY, ["18:51", "18:51:16.500"], 1);
        expect(await trial.mainValueOf("coop-door")).toBe(0);
        trial.expectAlerts("The coop door is not closed", ["19:00"]);
      },
    },
  },
  {
    page,
    contains: "class: garage",
    claims: {
      async "a garage door gets no pulse if it is already there or moving"(trial) {
        const [opener, contact] = [12, 13];
        await trial.start("12:00", contact);
        await trial.tap("12:01", "garage", "close");
        await trial.tap("12:02", "garage", "open");
        trial.board.drive(contact, "high");
        await trial.tap("12:02:05", "garage", "open");
        await expect(trial.tap("12:02:08", "garage", "close")).rejects.toMatchObject({
          code: "FAILED_PRECONDITION",
        });
        await trial.until("12:03");
        trial.expectEdges(opener, ["12:02", "12:02:00.500"], 0.2);
      },
    },
  },
  {
    page,
    contains: "at: sunset",
    given: { shutter: SHUTTER },
    claims: {
      async "a shutter closes at sunset"(trial) {
        await trial.start("18:25");
        await trial.until("18:35");
        trial.expectEdges(CLOSE_RELAY, ["18:30", "18:30:22"], 15);
      },
      async "a shutter catches up if its Pi was off at sunset"(trial) {
        await trial.start("18:25");
        await trial.cutPower("18:26", "19:00");
        await trial.until("19:05");
        trial.expectEdges(CLOSE_RELAY, ["19:00", "19:00:22"]);
      },
      async "a wall button that toggles a shutter starts and stops it"(trial) {
        trial.advice("let a rule toggle the shutter");
        await trial.start("18:25");
        await trial.saveDevice("wall", BUTTON);
        await trial.saveRule(
          "wall",
          "when: { device: wall, to: pressed }, actions: [{ set: shutter, value: toggle }]",
        );
        await trial.hold(INPUT, "low", ["18:35", "18:35:01"]);
        await trial.hold(INPUT, "low", ["18:35:10", "18:35:11"]);
        await trial.until("18:36");
        trial.expectEdges(OPEN_RELAY, ["18:35", "18:35:10"], 1);
      },
    },
  },
];

import { expect, it } from "vitest";
import { powerState } from "./power-state.ts";

it.each([
  [undefined, true, 0, "on"],
  [undefined, false, 0, "offline"],
  ["restart", true, 0, "restarting"],
  ["restart", false, 9, "restarting"],
  ["restart", false, 10, "offline"],
  ["shutdown", true, 0, "shutting down"],
  ["shutdown", false, 600, "off"],
] as const)(
  "after announcing %s, alive: %s, %i minutes later, a node is %s",
  (action, isAlive, minutes, state) => {
    const downtime = action && { action, since: new Date(0).toISOString() };
    expect(powerState(downtime, isAlive, minutes * 60_000)).toBe(state);
  },
);

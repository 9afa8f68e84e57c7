import { expect, it } from "vitest";
import type { Lockout } from "../protection/lockout.ts";
import { CoverLock } from "./lock.ts";

const by = { type: "rule", name: "fire" } as const;
const fire: Lockout = { source: "block", state: "holds", by, text: "fire", position: 100 };

it.each([
  ["lets a shutter go on to the position of a block that is starting", 100, undefined],
  [
    "halts the order of a block that has ended while a block for standing still is starting",
    undefined,
    "stop",
  ],
])("%s", (_claim, position, expected) => {
  const lock = new CoverLock();
  lock.forShutter(fire, true, undefined);
  expect(lock.forShutter({ ...fire, state: "starting", position }, true, 100)).toBe(expected);
});

it("repeats a block's order that a starting block has halted", () => {
  const lock = new CoverLock();
  lock.forShutter(fire, true, undefined);
  lock.forShutter({ ...fire, state: "starting", position: 0 }, true, 100);
  expect(lock.forShutter(fire, true, undefined)).toBe(100);
});

import { expect, it } from "vitest";
import { groupsOf } from "./become-owner.ts";

it("finds a user's groups, even for a uid without an account", () => {
  expect(groupsOf({ uid: 0, gid: 7 })).toContain(0);
  expect(groupsOf({ uid: 3_999_999_999, gid: 7 })).toEqual([7]);
});

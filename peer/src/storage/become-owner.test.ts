import { expect, it } from "vitest";
import { groupsOf } from "./become-owner.ts";

it("finds the groups of a user, also where nobody has an account of that number", () => {
  expect(groupsOf({ uid: 0, gid: 7 })).toContain(0);
  expect(groupsOf({ uid: 3_999_999_999, gid: 7 })).toEqual([7]);
});

import { expect, it } from "vitest";
import { idleStatus } from "../messages.ts";
import { connectionProblems } from "./connection-problems.ts";

it("does not list a connection that is being made", () => {
  expect(connectionProblems(idleStatus("connecting"))).toEqual([]);
});

it.each(["failed", "connected"] as const)("lists the problem of a bridge in the state %s", (state) => {
  expect(connectionProblems(idleStatus(state, "Not authorized"))).toMatchObject([
    { key: "mqtt", text: "Not authorized." },
  ]);
});

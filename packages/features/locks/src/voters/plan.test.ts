import { expect, it } from "vitest";
import { planVoters, type VoterHealth } from "./plan.ts";

it.each<[string, VoterHealth[], string, string | undefined]>([
  ["stays at one with two nodes", ["up"], "ax", undefined],
  ["grows to three", ["up"], "xay", "axy"],
  ["waits for a voter that is away", ["up", "away", "up"], "acx", undefined],
  ["replaces a lost voter", ["up", "lost", "up"], "acx", "acx"],
  ["keeps a lost voter that nobody can replace", ["up", "lost", "up"], "ac", undefined],
  ["drops a removed voter even so", ["up", "removed", "up"], "ac", "a"],
  ["keeps five while one is lost", ["up", "up", "up", "up", "lost"], "abcd", undefined],
  ["shrinks to three when two of five are lost", ["lost", "up", "up", "up", "lost"], "bcd", "bcd"],
])("%s", (_, healths, candidates, expected) => {
  const voters = healths.map((health, index) => ({ node: "abcde".charAt(index), health }));
  expect(planVoters({ voters, candidates: candidates.split("") })?.join("")).toBe(expected);
});

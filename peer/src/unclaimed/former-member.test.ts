import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { formerMember } from "./former-member.ts";

/** @returns the cleanups that ran within a minute, if the first one fails this often */
async function cleanupsRun(failures: number): Promise<readonly string[]> {
  const ran: string[] = [];
  const clock = new VirtualClock();
  let failuresLeft = failures;
  const first = async () => {
    ran.push("first");
    if (failuresLeft-- > 0) throw new Error("The helper does not answer");
  };
  const second = async () => void ran.push("second");
  const service = formerMember({
    cleanups: [first, second],
    clock,
    logger: silentLogger,
    random: seededRandom(1),
  });
  await service.start(new AbortController().signal);
  await clock.advance(60_000);
  await service.stop();
  return ran;
}

describe("a node that is not in a mesh", () => {
  it("runs the cleanup of every feature once", async () => {
    expect(await cleanupsRun(0)).toEqual(["first", "second"]);
  });

  it("runs the others when one fails, and retries until all succeed", async () => {
    expect(await cleanupsRun(1)).toEqual(["first", "second", "first", "second"]);
  });
});

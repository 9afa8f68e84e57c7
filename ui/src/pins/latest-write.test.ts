import { describe, expect, it } from "vitest";
import { latestWrite } from "./latest-write.ts";

describe("latestWrite", () => {
  it("runs one write at a time, and only the latest of those waiting", async () => {
    const made: number[] = [];
    const answers: (() => void)[] = [];
    const want = latestWrite<number>("pin", (value) => {
      made.push(value);
      return new Promise((resolve) => answers.push(resolve));
    });
    const done = [1, 2, 3, 4].map((value) => want(value));
    expect(made).toEqual([1]);
    answers[0]?.();
    await new Promise((resolve) => setImmediate(resolve));
    expect(made).toEqual([1, 4]);
    answers[1]?.();
    await Promise.all(done);
    const again = want(5);
    answers[2]?.();
    await again;
    expect(made).toEqual([1, 4, 5]);
  });
});

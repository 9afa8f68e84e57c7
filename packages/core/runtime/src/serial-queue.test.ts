import { describe, expect, it } from "vitest";
import { SerialQueue } from "./serial-queue.ts";

const queueOf = (maxWaiting: number) =>
  new SerialQueue({ maxWaiting, refusal: () => new Error(`${maxWaiting} wait already`) });

describe("a serial queue", () => {
  it("runs tasks one at a time, in order", async () => {
    const queue = new SerialQueue();
    const steps: string[] = [];
    const task = (name: string) => async () => {
      steps.push(`${name} begins`);
      await Promise.resolve();
      steps.push(`${name} ends`);
    };
    await Promise.all([queue.run(task("a")), queue.run(task("b"))]);
    expect(steps).toEqual(["a begins", "a ends", "b begins", "b ends"]);
  });

  it("rejects a failed task's promise, and runs the next task", async () => {
    const queue = new SerialQueue();
    const failing = queue.run(async () => {
      throw new Error("broken");
    });
    const next = queue.run(async () => "well");
    await expect(failing).rejects.toThrow("broken");
    expect(await next).toBe("well");
  });

  it("rejects new tasks only while the queue is full", async () => {
    const queue = queueOf(1);
    const first = queue.run(async () => 1);
    const second = queue.run(async () => 2);
    await expect(queue.run(async () => 3)).rejects.toThrow("1 wait already");
    expect(await Promise.all([first, second])).toEqual([1, 2]);
    expect(await queue.run(async () => 4)).toBe(4);
  });
});

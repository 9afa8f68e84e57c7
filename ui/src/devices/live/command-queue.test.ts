import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { commandQueue, type Operator } from "./command-queue.ts";

const TIMEOUT = new MeshError("DEADLINE_EXCEEDED", "No answer");

/** Taps "open" and "stop". Only the first command waits for its answer. */
function tapTwice() {
  const sent: unknown[] = [];
  const answer = Promise.withResolvers<void>();
  const operator: Operator = {
    async operate(_name, { value }) {
      if (sent.push(value) === 1) await answer.promise;
    },
  };
  const tile = { isMounted: true };
  const control = (name: string) =>
    commandQueue(operator, name, { isMounted: () => tile.isMounted, setProblem() {} });
  const send = control("gate");
  void send({ value: "open" });
  return { answer, control, done: send({ value: "stop" }), sent, tile };
}

describe("commandQueue", () => {
  it("sends a waiting command after the user has left, if the node answers", async () => {
    const { answer, done, sent, tile } = tapTwice();
    tile.isMounted = false;
    answer.resolve();
    await done;
    expect(sent).toEqual(["open", "stop"]);
  });

  it("drops a waiting command if its control is gone and the node does not answer", async () => {
    const { answer, done, sent, tile } = tapTwice();
    tile.isMounted = false;
    answer.reject(TIMEOUT);
    await done;
    expect(sent).toEqual(["open"]);
  });

  it("sends a waiting command after a timeout while its control is shown", async () => {
    const { answer, done, sent } = tapTwice();
    answer.reject(TIMEOUT);
    await done;
    expect(sent).toEqual(["open", "stop"]);
  });

  it("does not let a waiting command undo a later one from another control", async () => {
    const { answer, control, done, sent } = tapTwice();
    await control("gate")({ value: "close" });
    answer.resolve();
    await done;
    expect(sent).toEqual(["open", "close"]);
  });

  it("keeps a waiting command when another device is operated", async () => {
    const { answer, control, done, sent } = tapTwice();
    await control("pump")({ value: "on" });
    answer.resolve();
    await done;
    expect(sent).toEqual(["open", "on", "stop"]);
  });
});

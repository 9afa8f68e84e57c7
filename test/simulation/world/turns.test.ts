import { expect, it } from "vitest";
import { Turns } from "./turns.ts";

it("runs callbacks in order, and settles promises between them, also across batches", async () => {
  const turns = new Turns();
  const happened: string[] = [];
  const expected: string[] = [];
  for (let index = 0; index < 600; index++) {
    expected.push(`turn ${index}`, `promise ${index}`);
    turns.add(() => {
      happened.push(`turn ${index}`);
      void Promise.resolve()
        .then(() => undefined)
        .then(() => happened.push(`promise ${index}`));
    });
  }
  await turns.next();
  expect(happened).toEqual(expected);
});

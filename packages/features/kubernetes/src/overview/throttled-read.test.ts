import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { ThrottledRead } from "./throttled-read.ts";

it("shares one fresh read among concurrent callers, at a limited rate", async () => {
  const clock = new VirtualClock();
  let looks = 0;
  const paced = new ThrottledRead({ clock }, async () => ++looks, 500);
  expect(await Promise.all([paced.see(), paced.see()])).toEqual([1, 1]);
  const later = [paced.see(), paced.see()];
  await clock.advance(499);
  expect(looks).toBe(1);
  await clock.advance(1);
  expect(await Promise.all(later)).toEqual([2, 2]);
  await clock.advance(500);
  expect(await paced.see()).toBe(3);
});

it("passes a failure to the waiting callers, and reads again for the next", async () => {
  const clock = new VirtualClock();
  const answers = [Promise.reject(new Error("away")), Promise.resolve("there")];
  const paced = new ThrottledRead({ clock }, () => answers.shift() as Promise<string>, 500);
  await expect(paced.see()).rejects.toThrow("away");
  const next = paced.see();
  await clock.advance(500);
  expect(await next).toBe("there");
});

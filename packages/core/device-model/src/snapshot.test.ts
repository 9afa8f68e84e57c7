import { expect, it } from "vitest";
import * as z from "zod";
import {
  Deadline,
  followResume,
  type Outage,
  type ResumeClass,
  readSnapshot,
  resume,
  strictestOf,
  type Verdict,
} from "./snapshot.ts";

const reboot: Outage = { cause: "reboot", lengthMs: 40_000, wasStopped: false };

it.each<[ResumeClass, Partial<Outage>, Verdict]>([
  ["hazardous", { lengthMs: 600_000 }, "continue"],
  ["hazardous", { cause: "power-cut" }, "continue"],
  ["hazardous", { lengthMs: 600_001 }, "drop"],
  ["hazardous", { cause: "crash" }, "drop"],
  ["hazardous", { lengthMs: undefined }, "wait"],
  ["hazardous", { wasStopped: undefined }, "wait"],
  ["harmless", { cause: "crash", lengthMs: 3_600_000 }, "continue"],
  ["harmless", { lengthMs: 3_600_001 }, "drop"],
  ["wanted", { lengthMs: Infinity }, "continue"],
  ["wanted", { wasStopped: true, lengthMs: undefined }, "drop"],
  ["passive", { wasStopped: true }, "continue"],
  ["passive", { lengthMs: undefined }, "wait"],
  ["passive", { lengthMs: Infinity }, "drop"],
  ["passive", { cause: "old-card" }, "drop"],
  ["never", {}, "drop"],
])("the verdict on %s work after %o is %s", (resumeClass, outage, verdict) => {
  expect(resume({ ...reboot, ...outage }, resumeClass)).toBe(verdict);
});

it("work on several outputs has the class of the most dangerous", () => {
  expect(strictestOf(["passive", "hazardous", "harmless"])).toBe("hazardous");
});

it("a deadline in a snapshot arrives on the reader's clock", () => {
  const data: unknown = JSON.parse(JSON.stringify([Deadline.in({ monotonic: () => 50_000 }, 10_000)]));
  const read = readSnapshot({ data, shiftMs: () => -53_000 }, ({ deadline }) => z.array(deadline));
  expect(read?.[0]?.leftMs({ monotonic: () => 1_000 })).toBe(6_000);
});

it("only an old card takes back the verdict to continue", () => {
  let outage: Outage = { ...reboot, lengthMs: undefined };
  const listeners = new Set<() => void>();
  const observe = (listener: () => void) => {
    listeners.add(listener);
    return () => void listeners.delete(listener);
  };
  const calls: string[] = [];
  followResume({ data: {}, shiftMs: () => 0, outage: () => outage, observe }, "hazardous", {
    onContinue: () => calls.push("continue"),
    onDrop: ({ cause }) => calls.push(cause),
  });
  for (const news of [{}, { lengthMs: 700_000 }, { cause: "old-card" }, {}] as const) {
    outage = { ...reboot, ...news };
    for (const listener of listeners) listener();
  }
  expect(calls).toEqual(["continue", "old-card"]);
});

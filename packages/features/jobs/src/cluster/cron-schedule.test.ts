import { describe, expect, it } from "vitest";
import { timesBetween } from "../model/cron.ts";
import { clusterNotes, kubernetesTimes, kubernetesTiming, untranslatable } from "./cron-schedule.ts";

const NOW_MS = Date.parse("2027-01-01T00:00Z");
const timeZone = "Europe/Berlin";

describe("a schedule in a cluster", () => {
  it.each([
    ["0 3 * * 7", "0 3 * * 0"],
    ["0 3 * * SAT-SUN", "0 3 * * 0,6"],
    ["0 3 * * MON-FRI", "0 3 * * MON-FRI"],
    ["0 3 * * */2", "0 3 * * 0,2,4,6"],
    ["0 3 1-31 * */7", "0 3 * * 0"],
    ["0 3 5 * */1", "0 3 5 * *"],
    ["0 3 5,* * 1", "0 3 5,1-31 * 1"],
    ["0 3 1 jul 5-7", "0 3 1 jul 0,5,6"],
    ["@Daily", "@daily"],
  ])("%s becomes %s, which is due at the same times", (cron, translated) => {
    const timing = kubernetesTiming({ cron, timeZone });
    expect([untranslatable(cron), timing.cron]).toEqual([undefined, translated]);
    expect(kubernetesTimes(timing, NOW_MS, 8)).toEqual(timesBetween({ cron, timeZone }, NOW_MS, Infinity, 8));
  });

  it.each([
    "0 3 L * *",
    "0 3 15W * *",
    "0 3 * * 5#2",
    "0 3 * * 5L",
    "0 3 1-7 * */7",
    "0 3 */2 * MON",
    "0 3 1 * +MON",
  ])("%s is refused", (cron) => expect(untranslatable(cron)).toContain("in a cluster"));

  it.each([
    ["europe/berlin", "Europe/Berlin"],
    ["utc", "UTC"],
    ["Asia/Kolkata", "Asia/Kolkata"],
  ])("in the zone %s gets the spelling %s", (typed, spelled) => {
    expect(kubernetesTiming({ cron: "@daily", timeZone: typed }).timeZone).toBe(spelled);
  });

  it.each([
    ["2027-03-27T12:00Z", ["2027-03-29T00:30", "2027-03-30T00:30"]],
    ["2027-10-30T12:00Z", ["2027-10-31T00:30", "2027-10-31T01:30"]],
  ])("follows the wall clock through the change after %s", (from, expected) => {
    const times = kubernetesTimes({ cron: "30 2 * * *", timeZone }, Date.parse(from), 2);
    expect(times.map((ms) => new Date(ms).toISOString().slice(0, 16))).toEqual(expected);
  });

  it.each([
    ["30 2 * * *", ["skips a run on 2027-03-28", "repeats a run on 2027-10-31"]],
    ["30 2 * * 7", ["as “30 2 * * 0”", "skips a run", "repeats a run"]],
    ["30 2 * * 1", []],
    ["30 4 * * *", []],
    ["*/5 * * * *", []],
  ])("%s has a note for each difference", (cron, parts) => {
    const notes = clusterNotes({ cron, timeZone, missed: "skip", overlap: "skip" }, NOW_MS);
    expect(notes).toEqual(parts.map((part): unknown => expect.stringContaining(part)));
  });
});

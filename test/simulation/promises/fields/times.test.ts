// Every field of the catalog that takes a time of day takes all its spellings, from each reader.
// Features: all
import { commands } from "@pi-controller/cli/commands";
import { conditionSchema } from "@pi-controller/rules/contract";
import { describe, expect, it } from "vitest";
import yaml from "yaml";
import type * as z from "zod";
import { isSingle } from "../../../../packages/cli/src/home/section.ts";
import { sections } from "../../../../packages/cli/src/home/sections.ts";
import { accepts, type Field, fieldsOf } from "../../../support/valid-input.ts";
import { type Input, takesTimeOfDay, valueAt } from "./cases.ts";
import { firstRequestOf, flagsOf, pageFunction, readGenerated, readHomeItem } from "./readers.ts";
import { flagsIfAny } from "./spellings.ts";

const END_OF_DAY = ["24:00", "24:00:00", "24.00", "23:59:59", "11:59:59 PM"];
const SPELLINGS = Object.entries({
  "07:00": ["7:00", "07:00:00", "7am", "7 A.M.", "7.00", "7 o'clock"],
  "19:30": [
    "19.30",
    "19h30",
    "19 h 30",
    "7:30 p.m.",
    "7:30\u202fPM",
    "7:30\u00a0p. m.",
    " 19 : 30 ",
    "19:30 Uhr",
  ],
  "12:00": ["noon", "12pm", "\u200e12:00"],
  "00:00": ["Midnight", "12am", "0:00", ...END_OF_DAY],
}).flatMap(([standard, spellings]) => spellings.map((typed) => ({ standard, typed })));

function timeFieldsOf(schema: z.ZodType): Field[] {
  return fieldsOf(schema).filter(
    (field) => takesTimeOfDay(field.schema) && accepts(schema, field.inputWith("12:30")),
  );
}

/** Without quotes, YAML takes `19.30` for a number. */
function unquotedYaml(input: unknown): string {
  return yaml.stringify(input).replaceAll(/"([\d.]+)"$/gm, "$1");
}

const inCommands = commands.flatMap((command) =>
  timeFieldsOf(command.input).map((field) => ({
    command,
    field,
    label: `${command.name} ${field.path.join(".")}`,
  })),
);
const inHomeFiles = sections.flatMap((section) =>
  timeFieldsOf(section.schema).map((field) => ({ section, field })),
);

it("finds the times of rules, thermostats and the update window", () => {
  const known = [
    "rules.create when.at",
    "rules.create if.before",
    "devices.create schedule.0.at",
    "debian-updates.schedule at",
  ];
  expect(inCommands.map(({ label }) => label)).toEqual(expect.arrayContaining(known));
});

describe.each(SPELLINGS)("$typed is stored as $standard", ({ standard, typed }) => {
  it("by the API", () => {
    for (const { command, field, label } of inCommands) {
      // The update window moves 24:00 to the next day as it is signed.
      const isLeft = command.name === "debian-updates.schedule" && END_OF_DAY.includes(typed);
      const input = command.input.parse(field.inputWith(typed));
      expect(valueAt(input, field.path), label).toBe(isLeft ? "24:00" : standard);
    }
  });

  it("by a command's flag and its file", async () => {
    for (const { command, field, label } of inCommands) {
      const input = field.inputWith(typed);
      const fromFile = await readGenerated(command, ["-f", "-"], unquotedYaml(input));
      expect(valueAt(fromFile, field.path), label).toBe(standard);
      const flag = flagsOf(command).find(({ path }) =>
        path.every((name, index) => field.path[index] === name),
      );
      const argv = flag && flagsIfAny(flag, valueAt(input, flag.path));
      if (argv !== undefined)
        expect(valueAt(await readGenerated(command, argv), field.path), label).toBe(standard);
    }
  });

  it("by a home file", async () => {
    for (const { field, section } of inHomeFiles) {
      const given = field.inputWith(typed);
      const item = await readHomeItem(unquotedYaml({ [section.key]: isSingle(section) ? given : [given] }));
      expect(valueAt(item, field.path), field.path.join(".")).toBe(standard);
    }
  });

  it("by the page's rule editor", async () => {
    const draftOf = await pageFunction("rules/draft.ts", "draftOf");
    const requestOf = await pageFunction("rules/draft.ts", "requestOf");
    const ruleAt = (at: string): Input => ({
      when: { type: "time", at },
      if: { any: [{ after: at }, { before: at }] },
    });
    expect(requestOf(draftOf({ name: "a", ...ruleAt(typed) }))).toMatchObject(ruleAt(standard));
  });

  it("by the page's form of a thermostat", async () => {
    const settingsOf = await pageFunction("devices/edit/draft.ts", "settingsOf");
    const values = (await pageFunction("devices/edit/draft.ts", "valuesOf"))({ kind: "thermostat" });
    expect(settingsOf("thermostat", values, [{ at: typed, target: "20" }])).toMatchObject({
      schedule: [{ at: standard }],
    });
  });
});

it.each(END_OF_DAY)("the API stores a window from 00:00 to %s without an end", (before) => {
  expect(conditionSchema.parse({ not: { after: "00:00", before } })).toStrictEqual({
    not: { after: "00:00" },
  });
});

it.each([
  ["30 min before Sunset", { after: "sunset-30m", days: ["fri"] }],
  ["sunset-1h", { after: "sunset-1h", days: ["fri"] }],
  ["24:00", { after: "00:00", days: ["sat"] }],
])("the API stores a start at %s on Friday as %o", (after, stored) => {
  expect(conditionSchema.parse({ after, days: ["fri"] })).toEqual(stored);
});

it("moves only 24:00 to the next day in a list of times", async () => {
  const rule = await readHomeItem("rules: [{ name: a, when: { at: [7.30, 24:00], days: Fri } }]");
  expect(rule).toMatchObject({
    when: { at: "07:30", days: ["fri"] },
    orWhen: [{ at: "00:00", days: ["sat"] }],
  });
});

it.each([
  ["7:30 pm", "30 19 * * *"],
  ["7.30", "30 7 * * *"],
  ["24:00", "0 0 * * *"],
])("a job's schedule %s is the cron line %s", async (typed, cron) => {
  const request = await firstRequestOf(["run", "-d", "--name=a", `--schedule=${typed}`, "--", "uptime"]);
  const item = await readHomeItem(`jobs: [{ name: a, command: [uptime], schedule: ${typed} }]`);
  expect([request, item]).toMatchObject([{ schedule: { cron } }, { schedule: { cron } }]);
});

// Every field of the catalog, with awkward values, means to each reader what it means to the API.
// Features: all

import { isDeepStrictEqual } from "node:util";
import { commandName, commands } from "@pi-controller/cli/commands";
import { settingsOfKind, settingsOfSource } from "@pi-controller/devices/contract";
import { expect, it } from "vitest";
import { builtInCommands } from "../../../../packages/cli/src/built-in.ts";
import { homeText } from "../../../../packages/cli/src/home/export.ts";
import { type Item, isSingle, type Section } from "../../../../packages/cli/src/home/section.ts";
import { devices, isSequence, rules, sections } from "../../../../packages/cli/src/home/sections.ts";
import type { Field } from "../../../../packages/cli/src/input/fields.ts";
import { sample } from "../../../support/sample.ts";
import { accepts } from "../../../support/valid-input.ts";
import { type Case, casesOf, type Input, outcomeOf, valueAt } from "./cases.ts";
import { flagsOf, pageFunction, readGenerated, readHomeItem } from "./readers.ts";
import { fileSpellings, flagsIfAny } from "./spellings.ts";

/** Each pattern is matched against `READER: COMMAND FIELD = VALUE`. */
const EXCEPTIONS: readonly (readonly [pattern: RegExp, reason: string])[] = [
  [/^flag: \S+ labels\.\w+ = .*, ?\w+=/, "A comma before KEY= starts the next label"],
  [
    /^flag: \S+ \S*(names|leaveOut|command)\.0 = "("|.*[,\\])/,
    "A list's flag is split at commas, and trimmed",
  ],
  [/[ .](labels?|selector) = .*(, |,"|\\n)/, "A selector loses blanks and empty terms"],
  [/(password|passphrase) = .*\\n/i, "A line break in a password is refused as a likely mistake"],
  [/[ .](id|userId|cluster|to|timeZone) = .*\\n/, "Names are trimmed"],
  [/ resource = "1"|\.(is|to|value) = "(no|true)"/, "It is turned into its standard form"],
  [
    /^(flag|YAML without).*(devices.report values\.\w+|chatId) =/,
    "The node reads a number and its text alike",
  ],
  [
    /^(flag|YAML without).* flags(\.\w+)? (overrides\.\d+\.)?value = "([-\d.e]+|true)"/,
    "It is JSON, in which such a text needs quotes",
  ],
  [
    /^flag: \S+ mqtt\.(part|payloadOn) = [^"]|^YAML without.*[ .]mqtt\.payloadOn = "(-5|true)"/,
    "The node turns both into the same text",
  ],
  [/^page: devices (name|node|calibration\S*) =/, "The dialog passes it on without reading it"],
  [/^page: devices \w+Ms = 1.125/, "The page refuses it, since the point may mark thousands"],
  [/^page: devices paths\.\w+ = .*, ?\w+=/, "A comma before CHANNEL= starts the next path"],
  [/^page: rules block.0.device/, "It is saved in its short form"],
  [/^page: .* = ""$/, "An empty field of a form means none"],
  [/^page: devices \S+ = .*\\n"$/, "A form trims it"],
];

/** Collects the differences, so that one run shows all of them. */
function comparison() {
  const differences: string[] = [];
  async function compare(label: string, expected: unknown, read: () => unknown): Promise<void> {
    if (EXCEPTIONS.some(([pattern]) => pattern.test(label))) return;
    const found = await outcomeOf(read);
    if (!isDeepStrictEqual(found, await outcomeOf(() => expected)))
      differences.push(`${label} gave ${JSON.stringify(found)}`);
  }
  return { compare, differences };
}

/** A query carries a switch as text. */
function storedValue({ schema }: Field, given: unknown): unknown {
  return schema.parse(typeof given === "boolean" && !accepts(schema, given) ? String(given) : given);
}

it("reads each field of a generated command alike as a flag and in a file", async () => {
  const { compare, differences } = comparison();
  const generated = commands.filter(
    ({ name }) => !builtInCommands.some((own) => own.name === commandName(name)),
  );
  const tried = new Map<object, Set<string>>();
  for (const command of sample(generated, 25)) {
    const fields = flagsOf(command);
    for (const { input, label, path } of casesOf(command.input)) {
      const field = fields.find((each) => each.path.every((name, index) => path[index] === name));
      if (field === undefined) continue;
      // Many commands share fields such as `password`.
      const labels = tried.get(field.schema.def) ?? new Set<string>();
      if (labels.has(`${field.type.kind} ${label}`)) continue;
      tried.set(field.schema.def, labels.add(`${field.type.kind} ${label}`));
      const value = valueAt(input, field.path);
      const check = (reader: string, argv: readonly string[], stdin?: string) =>
        compare(`${reader}: ${command.name} ${label}`, storedValue(field, value), async () =>
          storedValue(field, valueAt(await readGenerated(command, argv, stdin), field.path)),
        );
      const flags = field.secret === null ? flagsIfAny(field, value) : undefined;
      if (flags !== undefined) await check("flag", flags);
      const alone = field.path.reduceRight((inner, name) => ({ [name]: inner }), value) as Input;
      for (const [reader, write] of Object.entries(fileSpellings))
        await check(reader, ["-f", "-"], write(alone));
    }
  }
  expect(differences).toEqual([]);
});

it.each(sections)("reads each field of $key alike in a home file and in its export", async (section) => {
  const { compare, differences } = comparison();
  for (const { input, label } of sample(casesOf(section.schema), 15)) {
    const parsed = section.schema.parse(input) as unknown as Item;
    const { schema }: Section = isSequence(parsed) ? rules : section;
    const item = schema.parse(input) as unknown as Item;
    const fileWith = (fields: object) => ({ [section.key]: isSingle(section) ? fields : [fields] });
    const texts = Object.entries(fileSpellings).map(
      ([reader, write]) => [reader, write(fileWith(input))] as const,
    );
    for (const [reader, text] of [...texts, ["export", homeText(fileWith(item))] as const])
      await compare(`${reader}: ${section.key} ${label}`, item, () => readHomeItem(text));
  }
  expect(differences).toEqual([]);
});

/** Settings without which the page does not show another one. */
const DEVICE_CONTEXTS: readonly Input[] = [
  ...Object.keys(settingsOfSource).map((source) => ({ kind: "sensor", source, meter: "water" })),
  ...Object.keys(settingsOfKind).map((kind) => ({
    kind,
    interlock: "a",
    maxOnSeconds: 9,
    riseWithinSeconds: 600,
  })),
  { kind: "switch", source: "command" },
  { kind: "cover", openGpio: 1, closeGpio: 2 },
  { kind: "cover", mqtt: { tasmota: "blind" } },
  { kind: "thermostat", heat: "heater", cool: "fan" },
];
const STATE = { device: "door", is: "on" };
const RULE_CONTEXTS: readonly Input[] = [
  { when: { type: "change", device: "door" }, actions: [{ type: "job", job: "a" }] },
  { while: STATE, keep: [{ device: "fan", value: "on" }], block: ["pump"], alert: { title: "a" } },
  { kind: "sequence" },
  {},
];
/** The page saves these defaults by leaving them out. */
const RULE_DEFAULTS: readonly string[] = [
  "confirm = false",
  "actions.0.wait = false",
  "actions.0.all = false",
];

/** A duration needs a state to stay in, and a job's name needs an event about jobs. */
function withCompleteTrigger(rule: Input): Input {
  const when = rule["when"] as Input | undefined;
  return { ...rule, when: when && { to: "on", ...when, ...("job" in when && { event: "jobs.failed" }) } };
}

/** An action can be waited for only if it takes time, and one that is not for all nodes has to name some. */
function withCompleteActions(rule: Input): Input {
  const actions = rule["actions"] as readonly Input[] | undefined;
  const complete = (action: Input): Input => ({
    ...("wait" in action && { forSeconds: 5 }),
    ...(action["all"] === false && { nodes: ["pi-a"] }),
    ...action,
  });
  return { ...rule, actions: actions?.map(complete) };
}

/** The field after opening and saving an item in the page, in the first context in which the page keeps it. */
function afterSaving(
  { input, path }: Case,
  contexts: readonly Input[],
  save: (input: Input) => unknown,
): unknown {
  const [key = ""] = path;
  const values = contexts.map((context) => valueAt(save({ ...input, ...context, [key]: input[key] }), path));
  return (
    values.find((value) => isDeepStrictEqual(value, valueAt(input, path))) ??
    values.find((value) => value !== undefined)
  );
}

it("keeps each setting of a device that is opened and saved in the page", async () => {
  const { compare, differences } = comparison();
  const settingsOf = await pageFunction("devices/edit/draft.ts", "settingsOf");
  const valuesOf = await pageFunction("devices/edit/draft.ts", "valuesOf");
  const scheduleOf = await pageFunction("devices/edit/draft.ts", "typedScheduleOf");
  const channelsOf = await pageFunction("devices/edit/channels.ts", "typedChannelsOf");
  const channelSettingsOf = await pageFunction("devices/edit/channels.ts", "channelSettingsOf");
  const save = (device: Input): Input => ({
    ...settingsOf(device["kind"], valuesOf(device), scheduleOf(device)),
    channels: channelSettingsOf(channelsOf(device), true),
  });
  for (const each of casesOf(devices.schema))
    await compare(`page: devices ${each.label}`, each.value, () => afterSaving(each, DEVICE_CONTEXTS, save));
  expect(differences).toEqual([]);
});

it("keeps each field of a rule that is opened and saved in the page", async () => {
  const { compare, differences } = comparison();
  const draftOf = await pageFunction("rules/draft.ts", "draftOf");
  const requestOf = await pageFunction("rules/draft.ts", "requestOf");
  const save = (rule: Input): Input => requestOf(draftOf(withCompleteActions(withCompleteTrigger(rule))));
  for (const each of casesOf(rules.schema)) {
    const expected = RULE_DEFAULTS.includes(each.label) ? undefined : each.value;
    await compare(`page: rules ${each.label}`, expected, () => afterSaving(each, RULE_CONTEXTS, save));
  }
  expect(differences).toEqual([]);
});

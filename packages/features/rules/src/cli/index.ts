import { setTimeout as sleep } from "node:timers/promises";
import {
  ageText,
  type Caller,
  type Column,
  command,
  type FeatureCli,
  plainText,
} from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { savePending, uncheckedPending } from "@pi-controller/schema/save-pending";
import * as z from "zod";
import { ruleProblemsAfterEdit, usedByText } from "../after-edit.ts";
import {
  cancelRuleChange,
  createRule,
  deleteRule,
  disableRule,
  enableRule,
  explainRule,
  getRule,
  listRules,
  previewRule,
  type Rule,
  ruleResource,
  updateRule,
} from "../contract/index.ts";
import { describePending, describeRule, describeUnreachable } from "../describe.ts";
import { explanationText } from "./explanation-text.ts";
import { warningLines } from "./warning-lines.ts";

export { warningLines };

const NOT_PENDING = {
  "allow-pending": "Fail if one of its nodes is down, instead of leaving the change pending",
};

const columns: Column<Rule>[] = [
  { title: "Name", of: ({ name }) => name },
  { title: "Status", of: ({ status }) => status },
  { title: "Node", of: ({ nodes, runsOn }) => nodes?.join(", ") ?? runsOn },
  {
    title: "Last fired",
    of: ({ lastFiredAt, status }) => (status === "unknown" ? "unknown" : ageText(lastFiredAt)),
  },
  { title: "Rule", of: (rule) => rule.text ?? describeRule(rule) },
  {
    title: "Note",
    of: ({ activity, problem }) => [problem, activity].filter(Boolean).join(". "),
    isOptional: true,
  },
  {
    title: "Pending",
    of: ({ pending }) =>
      pending &&
      `${pending.change} on ${pending.nodes.map(({ name }) => name).join(", ")}, for ${ageText(pending.since)}`,
    isOptional: true,
  },
  {
    title: "Alarm",
    of: ({ alarm }) => alarm && `raised ${ageText(alarm.since)}`,
    isOptional: true,
  },
  { title: "Display name", of: ({ displayName }) => displayName, isOptional: true },
  { title: "Author", of: ({ author }) => author, isWide: true },
];

const warningColumn: Column<Rule> = {
  title: "Warning",
  of: ({ warnings }) => warnings?.map(({ text }) => text).join(" "),
  isOptional: true,
};

/** Features do not import each other's contracts. */
const deleteDevice = { name: "devices.delete", input: z.object({ name: z.string() }) };
const updateDevice = {
  name: "devices.update",
  input: deleteDevice.input,
  output: z.object({ name: z.string(), node: z.string() }),
};

export const cli: FeatureCli = {
  catalogs: {
    rule: {
      sample: "greenhouse",
      list: async (client) => (await client.call(listRules, {})).items.map(({ name }) => ({ id: name })),
    },
  },
  references: { "rules name": "rule", "rules.create name": null, "rules.preview name": null },
  commands: [
    command(listRules, {
      example: "--device heater",
      rows: ({ deleting = [], items }) => [...items, ...deleting],
      columns: [...columns, warningColumn],
    }),
    command([createRule, updateRule, enableRule], {
      sideEffects: (_client, rule) => Promise.resolve(warningLines(rule)),
    }),
    command([createRule, updateRule, enableRule, disableRule], {
      rows: (rule) => [rule],
      columns,
      problems: savingProblems,
      pending: async (_client, { output }) => pendingLines(output),
    }),
    command(createRule, {
      negatedFlags: NOT_PENDING,
      call: (client, input) => savePending((field) => client.call(createRule, { ...field, ...input })),
    }),
    command(updateRule, {
      negatedFlags: NOT_PENDING,
      call: (client, input) => savePending((field) => client.call(updateRule, { ...field, ...input })),
    }),
    command(enableRule, {
      negatedFlags: NOT_PENDING,
      call: (client, input) => savePending((field) => client.call(enableRule, { ...field, ...input })),
    }),
    command(deleteRule, {
      negatedFlags: NOT_PENDING,
      call: (client, input) => savePending((field) => client.call(deleteRule, { ...field, ...input })),
    }),
    command(cancelRuleChange, { example: "greenhouse" }),
    command(ruleResource.procedures.undo, {
      pending: (client, { input }) => pendingLinesOf(client, (input as { readonly name: string }).name),
    }),
    command([deleteRule, cancelRuleChange], {
      pending: (client, { input }) => pendingLinesOf(client, (input as { readonly name: string }).name),
    }),
    command(getRule, { example: "greenhouse", note: (rule) => rule.text ?? describeRule(rule) }),
    command([explainRule, previewRule], {
      hasTimes: () => true,
      text: (explanation, _width, timeZone) => Promise.resolve(explanationText(explanation, timeZone)),
    }),
    command(explainRule, { example: "greenhouse" }),
    command(previewRule, { example: "fan --while.device air --while.above 28 --keep fan,value=on" }),
    command(createRule, {
      example: "dry-run --while.device tank --while.below 300 --block pump",
    }),
    command(updateRule, { example: "greenhouse --file request.yaml" }),
    command(deleteRule, {
      example: "greenhouse",
      async plan(client, { name }) {
        // Deleting a rule does not need the right to see it, and reports any other error itself.
        const rule = await client.call(getRule, { name }).catch(() => undefined);
        const warning = describeUnreachable(rule?.unreachableNodes);
        return `This deletes the rule ${plainText(name)}.\n${warning === null ? "" : `${plainText(warning)}\n`}`;
      },
    }),
    command(updateDevice, {
      async plan(client, { name }) {
        // An error is reported afterwards, by `sideEffects`.
        const names = (await rulesOf(client, name).catch(() => [])).map((rule) => rule.name);
        return names.length === 0 ? "" : `${usedByText(names)}\n`;
      },
      sideEffects: (client, device) =>
        ruleProblemsAfterEdit({ listRules: () => rulesOf(client, device.name), sleep }, [device]),
    }),
    command(deleteDevice, {
      plan: (client, { name }) => rulesWarning(client, name),
    }),
  ],
};

/** A rule that is `failing` does run, and may only be waiting for a sensor. */
function savingProblems({ name, pending, status, unreachableNodes = [] }: Rule): readonly string[] {
  const suspension = status === "suspended" ? [`The rule ${name} is saved, but does not run`] : [];
  if (pending !== undefined)
    return pending.nodes.some(({ state }) => state === "failed")
      ? [`The change of the rule ${name} has failed`]
      : suspension;
  return [
    ...suspension,
    ...(status === "unknown"
      ? [`The node of the rule ${name} has not confirmed the change`]
      : unreachableNodes.map((node) => `${node} has not confirmed the change`)),
  ];
}

function pendingLines({ name, pending }: Rule): string[] {
  if (pending === undefined) return [];
  return [
    `${describePending(pending, `${ageText(pending.since)} ago`)} To undo it: pictl rules cancel ${name}`,
  ];
}

async function pendingLinesOf(client: Caller, name: string): Promise<readonly string[]> {
  try {
    const { deleting = [], items } = await client.call(listRules, {});
    return [...items, ...deleting].filter((rule) => rule.name === name).flatMap(pendingLines);
  } catch (error) {
    return uncheckedPending(error);
  }
}

async function rulesOf(client: Caller, device: string): Promise<readonly Rule[]> {
  return (await client.call(listRules, { device })).items;
}

async function rulesWarning(client: Caller, device: string): Promise<string> {
  try {
    const names = (await rulesOf(client, device)).map(({ name }) => name);
    return names.length === 0 ? "" : `These rules use it, and will stop working: ${names.join(", ")}.\n`;
  } catch (error) {
    // Deleting a device does not need the right to list rules.
    if (!(error instanceof MeshError)) throw error;
    return `Could not check whether rules use it: ${plainText(error.message)}\n`;
  }
}

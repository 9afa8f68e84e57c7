import { ageText, type Column, command, type FeatureCli } from "@pi-controller/cli-kit";
import {
  createRule,
  deleteRule,
  disableRule,
  enableRule,
  getRule,
  listRules,
  type Rule,
  updateRule,
} from "../contract/index.ts";
import { describeRule } from "../describe.ts";

const columns: Column<Rule>[] = [
  { title: "Name", of: ({ name }) => name },
  { title: "Status", of: ({ status }) => status },
  { title: "Node", of: ({ runsOn }) => runsOn },
  {
    title: "Last fired",
    of: ({ lastFiredAt, status }) => (status === "unknown" ? "unknown" : ageText(lastFiredAt)),
  },
  { title: "Rule", of: (rule) => describeRule(rule) },
  {
    title: "Note",
    of: ({ activity, problem }) => [problem, activity].filter(Boolean).join(". "),
    isOptional: true,
  },
  { title: "Author", of: ({ author }) => author, isWide: true },
];

export const cli: FeatureCli = {
  catalogs: {
    rule: {
      sample: "greenhouse",
      list: async (client) => (await client.call(listRules, {})).items.map(({ name }) => ({ id: name })),
    },
  },
  references: { "rules name": "rule", "rules.create name": null },
  commands: [
    command(listRules, { example: "--device heater", rows: ({ items }) => items, columns }),
    command([createRule, updateRule, enableRule, disableRule], { rows: (rule) => [rule], columns }),
    command(getRule, { example: "greenhouse", note: (rule) => describeRule(rule) }),
    command(createRule, {
      example: "greenhouse --thermostat.sensor air --thermostat.output heater --thermostat.target 18",
    }),
    command(updateRule, { example: "greenhouse --file request.yaml" }),
    command(deleteRule, { example: "greenhouse" }),
  ],
};

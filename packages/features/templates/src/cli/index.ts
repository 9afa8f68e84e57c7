import { command, type FeatureCli } from "@pi-controller/cli-kit";
import * as contract from "../contract/index.ts";

const namesOf = (entries: readonly contract.Entry[]): string => entries.map(({ name }) => name).join(", ");

export const cli: FeatureCli = {
  nouns: { "node-templates": "nodes templates" },
  commands: [
    command(contract.listTemplates, {
      rows: ({ items }) => items,
      columns: [
        { title: "Name", of: ({ isDeleted, name }) => (isDeleted ? `${name} (deleted)` : name) },
        { title: "Labels", of: ({ labels }) => contract.selectorText(labels) },
        { title: "Devices", of: ({ devices }) => namesOf(devices) },
        { title: "Rules", of: ({ rules }) => namesOf(rules) },
        { title: "Nodes", of: contract.progressText },
      ],
    }),
    command([contract.getTemplate, contract.setTemplate, contract.deleteTemplate], {
      rows: ({ nodes }) => nodes,
      emptyText: "No node follows this template.",
      columns: [
        { title: "Node", of: ({ name }) => name },
        { title: "State", of: ({ state }) => state },
        { title: "Devices", of: ({ devices }) => devices.join(", ") },
        { title: "Rules", of: ({ rules }) => rules.join(", "), isOptional: true },
        { title: "Edited", of: ({ edited }) => edited?.join(", "), isOptional: true },
        { title: "Confirms", of: ({ confirms }) => confirms?.join(", "), isOptional: true },
        { title: "Problem", of: ({ problem }) => problem, isOptional: true },
      ],
    }),
    command([contract.setTemplate, contract.deleteTemplate], {
      problems: contract.faultLines,
    }),
    command(contract.getTemplate, { example: "bench" }),
    command(contract.setTemplate, {
      example: "bench room=lab --devices led,kind=switch,gpio=17",
      pending: async (_, { input, output }) => (input.dryRun === true ? [] : contract.pendingLines(output)),
    }),
    command(contract.deleteTemplate, {
      example: "bench",
      pending: async (_, { output }) => contract.pendingLines(output),
    }),
  ],
};

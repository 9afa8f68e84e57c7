import { command, type FeatureCli, marked } from "@pi-controller/cli-kit";
import {
  confirmFirewall,
  firewallNote,
  listFirewalls,
  removeFirewall,
  tryFirewall,
} from "../contract/index.ts";

export const cli: FeatureCli = {
  nouns: { firewall: "security firewall" },
  commands: [
    command(listFirewalls, {
      rows: ({ items }) => items,
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "Firewall", of: ({ simulated, state }) => marked(state, simulated) },
        { title: "Extra ports", of: ({ settings }) => settings?.ports.join(", ") ?? null },
        { title: "Note", of: firewallNote },
      ],
    }),
    command([tryFirewall, confirmFirewall, removeFirewall], {
      rows: ({ items }) => items,
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "Firewall", of: ({ simulated, state }) => marked(state, simulated) },
        { title: "Problem", of: ({ problem }) => problem },
      ],
      problems: ({ items }) =>
        items.flatMap(({ name, problem }) => (problem === null ? [] : [`${name}: ${problem}`])),
    }),
    command(tryFirewall, { example: "-l room=garden --within 2m" }),
    command(removeFirewall, { name: "security firewall delete" }),
  ],
};

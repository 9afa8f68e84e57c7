import { command, type FeatureCli, plainText } from "@pi-controller/cli-kit";
import {
  DEFAULT_MAX_LINE_BYTES,
  disableForwarding,
  followJournal,
  getForwarding,
  listForwarders,
  listJournalUnits,
  logFieldsText,
  readJournal,
  setForwarding,
  showLog,
  syslogPort,
} from "../contract/index.ts";
import { logsCommand } from "./logs-command.ts";
import type { LogRequest } from "./show-logs.ts";

export const cli: FeatureCli = {
  nouns: { "log-forwarding": "logs forwarding" },
  hidden: ["journal follow", "journal read", "nodes logs"],
  customCommands: {
    logs: logsCommand,
  },
  commands: [
    command(showLog, {
      example: "kitchen --since 10m",
      rows: ({ items }) => items,
      columns: [
        { title: "Time", of: ({ time }) => time },
        { title: "Level", of: ({ level }) => level },
        { title: "Part", of: ({ component }) => component },
        { title: "Message", of: ({ fields, message }) => `${message}  ${logFieldsText(fields)}`.trimEnd() },
      ],
      watch: async (client, { id, ...query }, { format, terminal }) =>
        (await import("./show-logs.ts")).showLogs(
          client,
          { nodes: [{ id, name: id }], query: query as LogRequest["query"], isFollowed: true, format },
          terminal,
        ),
    }),
    command(readJournal, {
      example: "kitchen --unit ssh --since 1h",
      rows: ({ items }) => items,
      columns: [
        { title: "Time", of: ({ time }) => time },
        { title: "Priority", of: ({ priority }) => priority },
        { title: "Unit", of: ({ identifier, unit }) => unit ?? identifier },
        { title: "Message", of: ({ message }) => message },
      ],
      note: ({ older }) => (older === null ? null : `For older entries, add --before ${older}`),
    }),
    command(followJournal, { positional: ["id"], example: "kitchen --unit kernel" }),
    command(listJournalUnits, {
      name: "logs list-units",
      example: "kitchen",
      rows: ({ items }) => items,
      columns: [{ title: "Name", of: ({ name }) => name }],
    }),
    command([getForwarding, setForwarding], {
      async text({ settings }) {
        if (settings === null) return "Logs are not forwarded.\n";
        const {
          ca,
          framing = "octet-counting",
          host,
          maxLineBytes = DEFAULT_MAX_LINE_BYTES,
          priority,
          transport,
          units = [],
        } = settings;
        return [
          `Server:    ${host}, ${transport.toUpperCase()} port ${syslogPort(settings)}`,
          ...(transport === "tls" ? [`Trusted:   ${ca === undefined ? "public CAs" : "your own CA"}`] : []),
          `Priority:  ${priority === undefined ? "all" : `${priority} and more severe`}`,
          `Units:     ${units.join(", ") || "all"}`,
          `Framing:   ${framing}, at most ${maxLineBytes} bytes per line`,
        ]
          .map((line) => `${plainText(line)}\n`)
          .join("");
      },
    }),
    command(setForwarding, { example: "logs.example.org --priority warning" }),
    command(disableForwarding, { emptyText: "Logs are no longer forwarded." }),
    command(listForwarders, {
      rows: ({ items }) => items,
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "State", of: ({ state }) => state },
        { title: "Sent", of: ({ sent }) => sent },
        { title: "Lost", of: ({ lost }) => lost },
        { title: "Last sent", of: ({ lastSentAt }) => lastSentAt },
        { title: "Problem", of: ({ problem }) => problem, isOptional: true },
      ],
    }),
  ],
};

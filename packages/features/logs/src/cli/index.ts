import { command, type FeatureCli } from "@pi-controller/cli-kit";
import { logFieldsText, showLog } from "../contract/index.ts";
import { logsCommand } from "./logs-command.ts";
import { type LogRequest, showLogs } from "./show-logs.ts";

export const cli: FeatureCli = {
  customCommands: {
    logs: logsCommand,
  },
  commonCommands: [
    { topic: "Troubleshooting", rank: 50, usage: "logs [NODE...]", summary: "Show logs; -f follows them" },
  ],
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
      watch: (client, { id, ...query }, { format, terminal }) =>
        showLogs(
          client,
          { nodes: [{ id, name: id }], query: query as LogRequest["query"], isFollowed: true, format },
          terminal,
        ),
    }),
  ],
};

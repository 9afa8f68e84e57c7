import {
  type CommandEnvironment,
  type CustomCommand,
  contextFlag,
  formatOf,
  readArguments,
  readTime,
  selectorFlag,
  UsageError,
} from "@pi-controller/cli-kit";
import { logLevels, logSources, showLog } from "../contract/index.ts";
import { showLogs } from "./show-logs.ts";

const flags = {
  follow: { short: "f", help: "Keep showing new lines" },
  watch: { short: "w", help: "The same as --follow" },
  source: {
    value: logSources.join("|"),
    choices: logSources,
    help: "The log of Pi-Controller itself, or of K3s",
  },
  level: { value: logLevels.join("|"), choices: logLevels, help: "Only this level and higher ones" },
  since: { value: "TIME", help: "Only lines after this time, or newer than a duration such as 10m" },
  search: { value: "TEXT", help: "Only lines with this text, ignoring case" },
  limit: { value: "N", help: "The number of most recent lines (default 200)" },
  output: { value: "json", short: "o", help: "Print one line of JSON for each entry" },
  selector: selectorFlag,
  context: contextFlag,
} as const;

/** Like `pictl nodes logs`, for several nodes together. */
export const logsCommand: CustomCommand = {
  summary: "Show the logs of some or all nodes",
  usage: "[NODE ...]",
  flags,
  example: "kitchen --since 10m --level warn -f",
  complete: (values) => values.names("node"),
  run: logs,
};

function logs(args: readonly string[], { terminal, withMesh }: CommandEnvironment): Promise<number> {
  const { values, words: names } = readArguments(args, flags, Number.POSITIVE_INFINITY);
  const { context, follow = false, limit, output, selector, watch = false, ...filter } = values;
  // The node reads simple ages itself, by its own clock.
  if (filter.since !== undefined && !showLog.input.shape.since.safeParse(filter.since).success) {
    filter.since = readTime(filter.since);
  }
  const format = formatOf(output);
  if (limit !== undefined && !/^\d+$/.test(limit)) throw new UsageError("--limit must be a whole number");
  return withMesh(context, async (mesh) => {
    const all = await mesh.nodes();
    const named = await Promise.all(names.map((name) => mesh.names.id("node", name)));
    const ids = [...named, ...(selector === undefined ? [] : await mesh.selectNodes(selector))];
    const nodes = all.filter(({ id, kind, membership }) =>
      ids.length > 0 ? ids.includes(id) : kind === "peer" && membership.state === "alive",
    );
    // The node validates the values, and names any that are wrong.
    const query = { ...filter, ...(limit === undefined ? {} : { limit: Number(limit) }) } as object;
    return showLogs(mesh, { nodes, query, isFollowed: follow || watch, format }, terminal);
  });
}

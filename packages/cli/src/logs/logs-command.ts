import { logLevels, logSources } from "@pi-controller/logs/contract";
import { allPages } from "../all-pages.ts";
import { parseWords } from "../command-line.ts";
import { withMesh } from "../connection/connect.ts";
import { MeshNames } from "../mesh-names.ts";
import { formatOf } from "../output/show.ts";
import type { Environment } from "../terminal.ts";
import { UsageError } from "../usage-error.ts";
import { showLogs } from "./show-logs.ts";

export const LOGS_HELP = `Show the logs of nodes, of all that are there when NODE is left out.

Usage: pictl logs [NODE ...] [--FLAG VALUE ...]

  -f, --follow               go on with what comes; -w, --watch is the same
  --source ${logSources.join("|")}          whose log: that of Pi-Controller itself, or of K3s
  --level ${logLevels.join("|")}   leave out what matters less
  --since TIME               a time, or an age such as 10m
  --search TEXT              only lines with this text, in any case
  --limit N                  the newest so many; 200 when left out
  -o, --output json          a line of JSON for each entry
  --context NAME             another mesh than the current one
`;

const options = {
  follow: { type: "boolean", short: "f" },
  watch: { type: "boolean", short: "w" },
  source: { type: "string" },
  level: { type: "string" },
  since: { type: "string" },
  search: { type: "string" },
  limit: { type: "string" },
  output: { type: "string", short: "o" },
  context: { type: "string" },
} as const;

/** `pictl logs`: as `pictl nodes logs`, of several nodes together. */
export function logsCommand(args: readonly string[], { env, terminal }: Environment): Promise<number> {
  const { positionals: names, values } = parseWords(args, options);
  const { context, follow = false, limit, output, watch = false, ...filter } = values;
  const format = formatOf(output);
  if (limit !== undefined && !/^\d+$/.test(limit)) throw new UsageError("--limit must be a whole number");
  return withMesh(env, context, async (client) => {
    const { items } = await allPages((page) => client.nodes.list(page));
    const known = new MeshNames(async () => ({ client, userName: "" }), terminal);
    const ids = await Promise.all(names.map((name) => known.node(name)));
    const nodes = items.filter(({ id, kind, membership }) =>
      names.length > 0 ? ids.includes(id) : kind === "peer" && membership.state === "alive",
    );
    // What is wrong with the values is told by the node, which names them.
    const query = { ...filter, ...(limit === undefined ? {} : { limit: Number(limit) }) } as object;
    return showLogs(client, { nodes, query, isFollowed: follow || watch, format }, terminal);
  });
}

import { listApps } from "@pi-controller/apps/contract";
import {
  type Caller,
  type CustomCommand,
  contextFlag,
  outputFlag,
  plainText,
  printAs,
  readArguments,
  tableText,
} from "@pi-controller/cli-kit";
import { listClusters, listReleases } from "@pi-controller/clusters/contract";
import { MeshError } from "@pi-controller/schema";
import { getUpdates, listDebianUpdates, listUpgrades } from "@pi-controller/upgrades/contract";
import type { UpdateRow, UpdateSources } from "@pi-controller/upgrades/overview";
import { ifAnswered, recordFailures } from "../if-answered.ts";

const flags = { output: outputFlag, context: contextFlag } as const;
const STATES: Readonly<Record<UpdateRow["state"], string>> = {
  current: "yes",
  outdated: "no",
  unknown: "unknown",
};

export const updatesStatusCommand: CustomCommand = {
  summary: "Show whether everything is up to date: Pi-Controller, Debian, K3s and apps",
  description: "Shows the results of the latest checks, and the command for each next step.",
  flags,
  example: "",
  run(args, { terminal, withMesh }) {
    const { values } = readArguments(args, flags, 0);
    return withMesh(values.context, async (mesh) => {
      const { updateRows, updateVerdict } = await import("@pi-controller/upgrades/overview");
      const { caller, failures } = recordFailures(mesh);
      const items = updateRows(await readSources(caller), Date.now());
      const data = { isUpToDate: items.every(({ state }) => state === "current"), items };
      await printAs(
        values.output,
        { data, text: `${updateVerdict(items)}\n\n${await rowsText(items)}` },
        terminal,
      );
      const [failure] = failures;
      if (failure !== undefined)
        throw new MeshError(failure.code, `The status is incomplete: ${failure.message}`, failure.details);
    });
  },
};

async function readSources(client: Caller): Promise<UpdateSources> {
  // If this list is refused, there is nothing to show.
  const versions = await client.call(listUpgrades, {});
  const [releases, debian, clusters, apps] = await Promise.all([
    ifAnswered(client.call(getUpdates, {})),
    ifAnswered(client.call(listDebianUpdates, {})),
    ifAnswered(client.call(listClusters, {})),
    ifAnswered(client.call(listApps, {})),
  ]);
  const k3s = clusters?.items[0] === undefined ? null : await ifAnswered(client.call(listReleases, {}));
  return { apps, clusters, debian, k3s, releases, versions };
}

async function rowsText(rows: readonly UpdateRow[]): Promise<string> {
  const table = await tableText(rows, [
    { title: "What", of: ({ title }) => title },
    { title: "Up to date", of: ({ state }) => STATES[state] },
    { title: "Detail", of: ({ detail }) => detail },
  ]);
  const steps = rows.flatMap(({ command }) => (command === undefined ? [] : [`  ${plainText(command)}\n`]));
  return steps.length === 0 ? table : `${table}\nNext:\n${steps.join("")}`;
}

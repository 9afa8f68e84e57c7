import { askYesOrNo, plainText, type Terminal } from "@pi-controller/cli-kit";
import type { Client } from "@pi-controller/client";
import { afterStop, unknownNodesText } from "@pi-controller/devices/after-stop";
import { listDevices } from "@pi-controller/devices/contract";
import { listNodes } from "@pi-controller/nodes/contract";
import { PROGRAMS_HEADING, programsAfterStop } from "@pi-controller/pins/after-stop";
import {
  type EmergencyStop,
  listStops,
  originOfStop,
  ownStops,
  type StopList,
  showPins,
} from "@pi-controller/pins/contract";
import { MeshError, type Rule, rulesAllow } from "@pi-controller/schema";

type Stops = Pick<StopList, "mesh" | "nodes">;

interface Components {
  readonly client: Pick<Client, "call" | "session">;
  readonly terminal: Terminal;
}

interface Options {
  /** The id of the node whose stop is cleared; undefined for the mesh-wide stop. */
  readonly node: string | undefined;
  /** The ids that were given with `--stops`. */
  readonly named?: readonly string[] | undefined;
  readonly yes: boolean;
}

/**
 * Lists the stops that a clear will end, and the outputs that will go on. It asks only on a terminal, and only if any may go
 * on, or a stop is not the user's own.
 *
 * @returns the ids that the user has given or confirmed; empty to end only their own stops; undefined if they have declined
 */
export async function confirmClearing(
  { client, terminal }: Components,
  { named, node, yes }: Options,
): Promise<readonly string[] | undefined> {
  // Without the list, assume that no other stop remains.
  const list = await client.call(listStops, {}).catch((error: unknown): Stops => {
    if (error instanceof MeshError && error.code === "PERMISSION_DENIED") return { mesh: [], nodes: [] };
    throw error;
  });
  const active =
    node === undefined ? list.mesh : (list.nodes.find((each) => each.node === node)?.stops ?? []);
  const { principal } = await client.session.status();
  const own = ownStops(active, principal?.userName);
  const mayAsk = !yes && terminal.isInteractive;
  const unnamed = mayAsk ? active : own;
  const ending = named === undefined ? unnamed : active.filter(({ id }) => named.includes(id));
  const warnings =
    ending.length < active.length
      ? Promise.resolve([])
      : warningLines(client, { node, rules: principal?.rules ?? [] }, list);
  const lines = await warnings.catch((error: unknown) => {
    // Clearing a stop needs no right to devices.
    if (!(error instanceof MeshError)) throw error;
    return [`Could not check which outputs will turn on: ${error.message}`];
  });
  const staying = [
    ...active.flatMap((stop) => (ending.includes(stop) ? [] : stayingLine(stop, `--stops ${stop.id}`))),
    ...(node === undefined ? [] : list.mesh.map((stop) => stayingLine(stop, "clear-stop-all"))),
  ];
  for (const line of [
    ...ending.map((stop) => `This ends the stop ${originOfStop(stop)}`),
    ...staying,
    ...lines,
  ])
    terminal.note(`${plainText(line)}\n`);
  const endsOthers = named === undefined && ending.length > own.length;
  if (!mayAsk || (lines.length === 0 && !endsOthers)) return named ?? [];
  const question = ending.length > 1 ? `Clear these ${ending.length} stops?` : "Clear the stop?";
  return (await askYesOrNo(terminal, question)) ? (named ?? ending.map(({ id }) => id)) : undefined;
}

function stayingLine(stop: EmergencyStop, remedy: string): string {
  return `Outputs stay stopped ${originOfStop(stop)} (end that with ${remedy})`;
}

async function warningLines(
  client: Components["client"],
  { node, rules }: Pick<Options, "node"> & { readonly rules: readonly Rule[] },
  stops: Stops,
): Promise<string[]> {
  const { items } = await client.call(listDevices, node === undefined ? {} : { node });
  if (node !== undefined && stops.mesh.length > 0) return [];
  const stillStopped = stops.nodes.filter((each) => each.node !== node && each.stops.length > 0);
  const { resuming, unknownNodes } = afterStop(
    items.filter((device) => !stillStopped.some((each) => each.node === device.node)),
  );
  const seesAll = rulesAllow(rules, { verb: "list", resource: "devices" });
  const seesPins = rulesAllow(rules, {
    verb: "get",
    resource: "gpio",
    namespace: { any: true },
  });
  const isFreed = (id: string) => id === (node ?? id) && !stillStopped.some((each) => each.node === id);
  return [
    ...(seesPins ? await programLines(client, isFreed) : []),
    ...(resuming.length > 0 ? ["These outputs will turn on again:"] : []),
    ...resuming.map(({ device, why }) => `  ${device.name} on ${device.nodeName}: ${why}`),
    ...(unknownNodes.length > 0 ? [unknownNodesText(unknownNodes)] : []),
    ...(seesAll ? [] : ["Rules may turn on devices that you are not allowed to see."]),
  ];
}

async function programLines(
  client: Components["client"],
  isFreed: (node: string) => boolean,
): Promise<string[]> {
  const nodes = await client.call(listNodes, { state: "alive,suspect", limit: 500 }).catch(() => undefined);
  if (nodes === undefined) return ["Could not check which programs will drive their outputs."];
  const programs = await programsAfterStop(
    nodes.items.filter(({ id }) => isFreed(id)),
    (id) => client.call(showPins, { id }),
  );
  if (programs.length === 0) return [];
  return [
    PROGRAMS_HEADING,
    ...programs.flatMap(({ lines }) => lines.map((line) => `  ${line}`)),
    "If a program does, end it first, or give its node a stop of its own with pictl pins stop NODE.",
  ];
}

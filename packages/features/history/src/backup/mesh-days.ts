// Collects the daily values of all nodes for a backup, and compares them with a backup.
import type { MeshContext } from "@pi-controller/feature";
import type { Difference, PartComparison, PartRestoreRequest } from "@pi-controller/feature/backup";
import { answerRequest, askPeer } from "@pi-controller/mesh";
import { whileAlive } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { keyOf } from "../bucket.ts";
import type { HandlerComponents } from "../handlers.ts";
import type { Devices } from "../recording/sources.ts";
import { countMissingChanges, withChanges } from "./changes.ts";
import { decodeDays, isKept, type KeptDays, keptDays, saveDays } from "./days.ts";
import { daysMethod, restoreDays, type SavedHistory, type SavedSeries, TIMEOUT_MS } from "./saved.ts";

export interface MeshDaysComponents
  extends HandlerComponents,
    Pick<MeshContext, "logger" | "membership" | "network" | "nodes" | "timeZone"> {
  readonly devices: Pick<Devices, "get" | "list">;
}

/** A quarter of the largest backup. It holds the full history of 700 channels. */
const MAX_CHARACTERS = 6 * 1024 ** 2;

/** Keeps the series that fit into a backup, devices first. */
export function withinBudget<Series extends SavedSeries>(
  all: readonly Series[],
  budget: number = MAX_CHARACTERS,
): Series[] {
  let left = budget;
  return all
    .toSorted((one, other) => Number(one.device === undefined) - Number(other.device === undefined))
    .filter((series) => {
      left -= JSON.stringify(series).length;
      return left >= 0;
    });
}

export function answerDays(components: MeshDaysComponents, payload: Uint8Array): Promise<Uint8Array> {
  return answerRequest(daysMethod, payload, async () =>
    limited(await ownDays(components), components.logger),
  );
}

async function ownDays(components: MeshDaysComponents): Promise<SavedSeries[]> {
  const { changes, devices, history, logger, nodes, now } = components;
  const days = await saveDays(history, now(), components.timeZone());
  const own = devices.list().filter(({ node }) => node === nodes.self);
  return withChanges(changes, days, own).catch((error: unknown) => {
    logger.warn({ error }, "Left the changes of doors and alarms out of the backup");
    return days;
  });
}

/** A node that does not answer is left out: it must not prevent a backup of everything else. */
export async function collectDays(components: MeshDaysComponents): Promise<SavedHistory | undefined> {
  const { logger, nodes } = components;
  const byNode = await daysOfNodes(components, nodes.all());
  const all = [...byNode].flatMap(([node, series]) =>
    series.map((each) => ({ ...each, node, nodeName: nodes.nameOf(node) })),
  );
  return all.length === 0 ? undefined : limited(all, logger);
}

export async function compareDays(
  components: MeshDaysComponents,
  saved: SavedHistory,
  { calls, context, successorOf }: PartRestoreRequest,
): Promise<PartComparison> {
  const { nodes, now } = components;
  const span = keptDays(now(), components.timeZone());
  const entries = saved.map((series) => ({
    series,
    name: series.device ?? `node/${series.nodeName}`,
    node: deviceNodeOf(components, series) ?? successorOf(series.node, series.nodeName),
  }));
  const current = await daysOfNodes(components, [...new Set(entries.flatMap(({ node }) => node ?? []))]);
  const differences = entries.flatMap(({ name, node, series }): Difference[] => {
    const { changes, channels, device, nodeName } = series;
    const change = "Restore its daily values";
    if (node === undefined) return [{ name, change, problem: `${nodeName} is no longer in the mesh` }];
    const there = current.get(node);
    if (there === undefined) return [{ name, change, problem: `${nodes.nameOf(node)} is not responding` }];
    const present = there.find((each) => each.device === device);
    const missing = {
      day: countMissing(channels, present?.channels ?? [], span),
      change: countMissingChanges(series, present),
    };
    const amounts = Object.entries(missing).flatMap(([noun, count]) =>
      count === 0 ? [] : `${count} ${noun}${count === 1 ? "" : "s"}`,
    );
    if (amounts.length === 0) return [];
    const request = { node, device, channels, changes };
    const apply = () => calls.call(restoreDays, request, context);
    return [{ name, change: `Restore ${amounts.join(" and ")} on ${nodes.nameOf(node)}`, apply }];
  });
  return { names: [...new Set(entries.map(({ name }) => name))], differences };
}

/** The member that has the series' device now. It gets the history in place of the node that measured it. */
function deviceNodeOf({ devices, nodes }: MeshDaysComponents, { device }: SavedSeries): NodeId | undefined {
  const node = device === undefined ? undefined : devices.get(device)?.node;
  return node !== undefined && nodes.all().includes(node) ? node : undefined;
}

function countMissing(
  saved: SavedSeries["channels"],
  present: SavedSeries["channels"],
  span: KeptDays,
): number {
  const key = (channel: SavedSeries["channels"][number]) => keyOf({ ...channel, series: "" });
  const measured = new Map(present.map((channel) => [key(channel), decodeDays(channel)]));
  const missing = saved.flatMap((channel) =>
    [...decodeDays(channel).keys()].filter(
      (day) => isKept(day, span) && !measured.get(key(channel))?.has(day),
    ),
  );
  return new Set(missing).size;
}

async function daysOfNodes(
  components: MeshDaysComponents,
  wanted: readonly NodeId[],
): Promise<Map<NodeId, SavedSeries[]>> {
  const { logger, nodes } = components;
  const answers = await Promise.all(
    wanted.map(async (node) => {
      try {
        return [[node, await daysOf(components, node)] as const];
      } catch (error) {
        // Users know of a node that is down, but not of one that is too slow.
        const isLate = error instanceof MeshError && error.code === "DEADLINE_EXCEEDED";
        logger[isLate ? "warn" : "info"](
          { node: nodes.nameOf(node), error },
          "Failed to read a node's history",
        );
        return [];
      }
    }),
  );
  return new Map(answers.flat());
}

async function daysOf(components: MeshDaysComponents, node: NodeId): Promise<SavedSeries[]> {
  const { membership, network } = components;
  if (node === network.self) return ownDays(components);
  return whileAlive(membership, node, (signal) =>
    askPeer(network, node, daysMethod, {}, { timeoutMs: TIMEOUT_MS, signal }),
  );
}

function limited<Series extends SavedSeries>(
  all: readonly Series[],
  logger: MeshDaysComponents["logger"],
): Series[] {
  const kept = withinBudget(all);
  if (kept.length < all.length) {
    logger.warn(
      { leftOut: all.length - kept.length },
      "The history of some nodes or devices does not fit into the backup",
    );
  }
  return kept;
}

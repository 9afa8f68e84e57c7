// A second node keeps the daily values of each node and its devices, so that they can move on when that node is dead.
import { deviceNameSchema } from "@pi-controller/device-model";
import type { Handover } from "@pi-controller/feature/recovery";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import { answerRequest, askPeer, peerMethod } from "@pi-controller/mesh";
import { isGone } from "@pi-controller/procedures";
import { attemptEach } from "@pi-controller/runtime";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { fillDays, keptDays } from "../backup/days.ts";
import { withinBudget } from "../backup/mesh-days.ts";
import { daysMethod, restoreDays, type SavedSeries, savedSeriesSchema } from "../backup/saved.ts";
import {
  ANSWER_WITHIN_MS,
  DAYS_CHANGED_METHOD,
  type FormerPlace,
  type MovesComponents,
  REPLICA_METHOD,
} from "./ports.ts";

/** For each node. It holds the full history of 240 channels. */
const MAX_CHARACTERS = 2 * 1024 ** 2;
/** How old the replica of a removed node may get. Its keeper may have been down while the devices moved. */
const DAYS_AFTER_REMOVAL = 30;

const replicaSchema = z.object({
  /** See `KeptDays.firstDay`. It changes at midnight, when there is another day to fetch. */
  firstDay: z.int(),
  series: z.array(savedSeriesSchema),
});
type Replica = z.infer<typeof replicaSchema>;

/** By the id of the node that has measured the values. */
export const replicasFormat = stateMap(replicaSchema);

/** Without a name, it asks for the node's own metrics. */
const replicaMethod = peerMethod({
  name: REPLICA_METHOD,
  input: z.object({ node: nodeIdSchema, name: deviceNameSchema.optional() }),
  output: savedSeriesSchema.nullable(),
});
type Wanted = z.infer<typeof replicaMethod.input>;

/**
 * Updates the replicas that this node keeps, once a day.
 *
 * @param outdated the nodes whose past days have changed, and are fetched again at once
 * @throws the first failure, after trying all nodes
 */
export async function updateReplicas(
  components: MovesComponents,
  outdated: readonly NodeId[],
): Promise<void> {
  const { history, membership, network, timeZone } = components;
  const nowMs = history.knownTime();
  if (nowMs === undefined) return;
  const { firstDay } = keptDays(nowMs, timeZone());
  const file = await openReplicas(components);
  const known = new Set([...membership.all(), ...file.all().map(([node]) => node)]);
  await attemptEach([...known], async (node) => {
    if (!membership.all().includes(node))
      return file.update(node, (kept) =>
        kept && firstDay - kept.firstDay <= DAYS_AFTER_REMOVAL ? kept : undefined,
      );
    const isCurrent = file.get(node)?.firstDay === firstDay && !outdated.includes(node);
    if (membership.stateOf(node) !== "alive" || isCurrent) return;
    const isKeptHere = keepersOf(components, node)[0] === network.self;
    const replica = isKeptHere ? { firstDay, series: await fetchDays(components, node) } : undefined;
    await file.update(node, () => replica);
  });
}

/** Tells the keeper of this node's replica to fetch it again. Never rejects: the keeper does so the next day anyway. */
export async function announceChangedDays(components: MovesComponents): Promise<void> {
  const { logger, network } = components;
  const keeper = keepersOf(components, network.self)[0];
  if (keeper === undefined) return;
  await network
    .request(keeper, DAYS_CHANGED_METHOD, new Uint8Array(), { timeoutMs: ANSWER_WITHIN_MS })
    .catch((error: unknown) =>
      logger.debug({ error }, "Could not tell another node of changed daily values"),
    );
}

export function answerReplica(components: MovesComponents, payload: Uint8Array): Promise<Uint8Array> {
  return answerRequest(replicaMethod, payload, (place) => readReplica(components, place));
}

/**
 * Gives a device the daily values from its former place.
 *
 * @returns false if no running node has them
 * @throws MeshError if a node does not answer; and as `fillDays`
 */
export async function fillFromReplica(
  components: MovesComponents,
  device: string,
  { name, node }: FormerPlace,
): Promise<boolean> {
  const { changes, history, timeZone } = components;
  const series = await findReplica(components, { name, node });
  if (series === null) return false;
  await fillDays(history, { ...series, device }, timeZone());
  await changes.takeIn(device, series.changes ?? []);
  return true;
}

/** Gives a replacement the daily values of the old node's own metrics. Those of devices follow their devices. */
export function metricsHandover(components: MovesComponents): Handover {
  return {
    name: "history",
    async tasks({ call, calls, newNode, oldName, oldNode }) {
      const series = await findReplica(components, { node: oldNode });
      if (series === null) return [];
      const run = async (): Promise<void> => {
        await calls.call(restoreDays, { node: newNode, channels: series.channels }, call);
      };
      return [{ key: "metrics", title: `Restore the daily metrics of ${oldName}`, run }];
    },
  };
}

/** @returns null if no running node has it. @throws MeshError if a node does not answer */
async function findReplica(components: MovesComponents, wanted: Wanted): Promise<SavedSeries | null> {
  const { network } = components;
  for (const keeper of keepersOf(components, wanted.node)) {
    const series = await (keeper === network.self
      ? readReplica(components, wanted)
      : askPeer(network, keeper, replicaMethod, wanted, { timeoutMs: ANSWER_WITHIN_MS }));
    if (series !== null) return series;
  }
  return null;
}

/**
 * The running nodes that follow a node in the order of ids. The first keeps its replica, and the others may have done so before
 * that one came up.
 */
function keepersOf({ membership }: MovesComponents, node: NodeId): NodeId[] {
  const running = membership
    .all()
    .filter((each) => !isGone(membership, each))
    .toSorted();
  return [...running.filter((each) => each > node), ...running.filter((each) => each < node)].slice(0, 3);
}

async function fetchDays({ devices, network }: MovesComponents, node: NodeId): Promise<SavedSeries[]> {
  const all = await askPeer(network, node, daysMethod, {}, { timeoutMs: ANSWER_WITHIN_MS });
  const current = all.filter(({ device }) => device === undefined || devices.get(device)?.node === node);
  return withinBudget(current, MAX_CHARACTERS);
}

async function readReplica(components: MovesComponents, { name, node }: Wanted): Promise<SavedSeries | null> {
  const file = await openReplicas(components);
  return file.get(node)?.series.find(({ device }) => device === name) ?? null;
}

async function openReplicas({ state }: MovesComponents): Promise<StateMap<Replica>> {
  const file = state.open("replicas", replicasFormat);
  await file.load();
  return file;
}

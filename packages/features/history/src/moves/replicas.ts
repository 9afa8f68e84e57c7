// A second node keeps the daily values of each node's devices, so that a device can take them along when it leaves a dead node.
import { deviceNameSchema } from "@pi-controller/device-model";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import { answerRequest, askPeer, peerMethod } from "@pi-controller/mesh";
import { isGone, lacksCapability } from "@pi-controller/procedures";
import { attemptEach } from "@pi-controller/runtime";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { fillDays, keptDays } from "../backup/days.ts";
import { withinBudget } from "../backup/mesh-days.ts";
import { daysMethod, type SavedSeries, savedSeriesSchema } from "../backup/saved.ts";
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

const replicaMethod = peerMethod({
  name: REPLICA_METHOD,
  input: z.object({ node: nodeIdSchema, name: deviceNameSchema }),
  output: savedSeriesSchema.nullable(),
});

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
  const { devices, history, membership, network, timeZone } = components;
  const nowMs = history.knownTime();
  if (nowMs === undefined) return;
  const { firstDay } = keptDays(nowMs, timeZone());
  const file = await openReplicas(components);
  const withDevices = new Set(devices.list().map(({ node }) => node));
  const known = new Set([...withDevices, ...file.all().map(([node]) => node)]);
  await attemptEach([...known], async (node) => {
    if (!membership.all().includes(node))
      return file.update(node, (kept) =>
        kept && firstDay - kept.firstDay <= DAYS_AFTER_REMOVAL ? kept : undefined,
      );
    const isCurrent = file.get(node)?.firstDay === firstDay && !outdated.includes(node);
    if (membership.stateOf(node) !== "alive" || isCurrent) return;
    const isKeptHere = withDevices.has(node) && keepersOf(components, node)[0] === network.self;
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
  const { changes, history, network, timeZone } = components;
  for (const keeper of keepersOf(components, node)) {
    const series = await (keeper === network.self
      ? readReplica(components, { name, node })
      : askPeer(network, keeper, replicaMethod, { name, node }, { timeoutMs: ANSWER_WITHIN_MS }));
    if (series === null) continue;
    await fillDays(history, { ...series, device }, timeZone());
    await changes.takeIn(device, series.changes ?? []);
    return true;
  }
  return false;
}

/**
 * The running nodes that follow a node in the order of ids. The first keeps its replica, and the others may have done so before
 * that one came up.
 */
function keepersOf({ membership }: MovesComponents, node: NodeId): NodeId[] {
  const running = membership
    .all()
    .filter((each) => !isGone(membership, each) && !lacksCapability(membership, each, "device-changes"))
    .toSorted();
  return [...running.filter((each) => each > node), ...running.filter((each) => each < node)].slice(0, 3);
}

async function fetchDays({ devices, network }: MovesComponents, node: NodeId): Promise<SavedSeries[]> {
  const all = await askPeer(network, node, daysMethod, {}, { timeoutMs: ANSWER_WITHIN_MS });
  const current = all.filter(({ device }) => device !== undefined && devices.get(device)?.node === node);
  return withinBudget(current, MAX_CHARACTERS);
}

async function readReplica(
  components: MovesComponents,
  { name, node }: Omit<FormerPlace, "untilMs">,
): Promise<SavedSeries | null> {
  const file = await openReplicas(components);
  return file.get(node)?.series.find(({ device }) => device === name) ?? null;
}

async function openReplicas({ state }: MovesComponents): Promise<StateMap<Replica>> {
  const file = state.open("replicas", replicasFormat);
  await file.load();
  return file;
}

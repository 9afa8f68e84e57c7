import { hash, randomUUID } from "node:crypto";
import { DEVICE_HOLDER, type EmergencyStop, type ReservationRecord } from "@pi-controller/hardware/schemas";
import { type CallContext, demand } from "@pi-controller/procedures";
import { errorCode, sleep, unlessLate } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { reservationsIn } from "../collections.ts";
import type { StopList, StopRequest, UnprotectedDevice } from "../contract/schemas/safety.ts";
import { requireOwnStops } from "../contract/unnamed-stops.ts";
import { standInFor } from "../ledger/stop-limit.ts";
import type { GpioUseCases } from "../use-cases.ts";
import { withTimeout } from "./call-context.ts";
import { KnownStops, type KnownStopsComponents } from "./known-stops.ts";
import { pinOwner, repeatStop, takeClearedStops } from "./owner-procedures.ts";
import type { GpioUseCaseComponents } from "./ports.ts";
import { type StopResponse, withOutcome } from "./stop-outcome.ts";

type Components = KnownStopsComponents & Pick<GpioUseCaseComponents, "clock" | "events" | "nodes" | "now">;

/** A node that has not confirmed by then is told again, and also learns of the stop from the mesh document. */
const CONFIRMED_WITHIN_MS = 2_000;
/** In a large mesh, most nodes have to be dialled first. So the wait applies to each this many of them. */
const NODES_PER_WAIT = 8;
/** The wait is also capped at this share of the timeout, so that the caller learns which nodes did not confirm. */
const CONFIRMED_FRACTION = 0.75;
/** Enough waits for a link to be found dead, and for a slow handshake through a relay. */
const MAX_REPEATS = 10;

/**
 * Emergency stop requests. A node's stop goes to that node; a mesh-wide one goes to all, and into the mesh document.
 */
export function stopRequests(components: Components): Pick<GpioUseCases, "stops" | "stop" | "clear"> {
  const { clock, events, logger, nodes, now, procedures, settings } = components;
  const { self } = components.network;
  const known = new KnownStops(components);

  /**
   * Stops the local pins first. Then it concurrently notifies every node that may be reachable, and writes the mesh
   * document for the rest. A failure of one part does not prevent the others.
   */
  async function stopAll(request: StopRequest, context: CallContext): Promise<StopList> {
    demand(context.requester, { verb: "create", resource: "gpio-stops" });
    const standing = known.ofMesh();
    const asked = recordOf(request, context);
    // An active stop with the same id is set again, because it may just have been cleared elsewhere.
    const isKnown = standing.some(({ id }) => id === asked.id);
    const record = isKnown ? asked : (standInFor(asked, standing) ?? asked);
    const others = nodes.all().filter((node) => node !== self);
    const brief = untilConfirmed(context, others.length);
    const responses = Promise.all(
      [self, ...others].map((node) => tell(components, { node, request, ofMesh: record }, brief)),
    );
    // Each node that confirms the stop publishes it too, and retries until its disk accepts it.
    const publishing = settings
      .putStop(record, context)
      .catch((error: unknown) => logger.warn({ error }, "Failed to publish a mesh-wide emergency stop"));
    await unlessLate(clock, brief.timeoutMs / 2, publishing, async () => undefined);
    const responded = await responses;
    const later = { ...context, signal: undefined, timeoutMs: confirmationWaitMs(others.length) };
    for (const { node } of responded.filter((each) => !each.isConfirmed && each.node !== self))
      void tellAgain(components, known, { node, stop: record }, later);
    return withOutcome(list(context), responded);
  }

  function recordOf({ reason }: StopRequest, { requester, idempotencyKey }: CallContext): EmergencyStop {
    const since = new Date(now()).toISOString();
    const { userName } = requester;
    // A repeated request, perhaps to another peer, sets no second stop.
    const id =
      idempotencyKey === undefined ? randomUUID() : hash("sha256", `${userName}\0${idempotencyKey}`, "hex");
    return { id, cause: "user", by: userName, reason, since };
  }

  /** @param told a node's fresh answer, which may be ahead of its document */
  function list(
    context: CallContext,
    told?: { readonly node: NodeId; readonly stops: readonly EmergencyStop[] },
  ): StopList {
    const perNode = nodes.all().map((node) => {
      const stops = told?.node === node ? told.stops : known.ofNode(node);
      return { node, nodeName: nodes.nameOf(node), stops: [...stops] };
    });
    const mesh = known.ofMesh();
    const withStops = perNode.filter(({ stops }) => stops.length > 0);
    const stopped = mesh.length > 0 ? perNode : withStops;
    const unprotected = stopped.flatMap(({ node }) => unprotectedAt(components, node, context));
    return { mesh, nodes: withStops, unconfirmed: [], unprotected };
  }

  return {
    stops(context) {
      demand(context.requester, { verb: "list", resource: "gpio-stops" });
      known.refresh(context);
      return list(context);
    },

    async stop(node, request, context) {
      if (node === null) return stopAll(request, context);
      const { problems, stops } = await procedures.call(
        pinOwner.stop,
        { node, request, ofMesh: null },
        context,
      );
      if (problems?.isPublished === false) known.remember(node, stops);
      const response = { node, nodeName: nodes.nameOf(node), isConfirmed: true, problems };
      return withOutcome(list(context, { node, stops }), [response]);
    },

    async clear(node, context, named) {
      if (node === null) {
        demand(context.requester, { verb: "delete", resource: "gpio-stops" });
        const ids = named ?? requireOwnStops(known.ofMesh(), context.requester.userName);
        const unpublished = known.unpublished("mesh").filter(({ id }) => ids.includes(id));
        const cleared = await clearMeshStops(components, { ids, unpublished }, context);
        // Emitted once, here: the other nodes see the change in the document, but not who made it.
        const { userName: by } = context.requester;
        if (cleared > 0) events.emit("gpio.stop.cleared", { scope: "mesh", by }, context.correlationId);
        return list(context);
      }
      const stops = await procedures.call(pinOwner.clear, { node, ids: named ?? null }, context);
      known.prune(node, stops);
      return list(context, { node, stops });
    },
  };
}

function confirmationWaitMs(nodeCount: number): number {
  return CONFIRMED_WITHIN_MS * Math.max(1, Math.floor(nodeCount / NODES_PER_WAIT));
}

function untilConfirmed(context: CallContext, nodeCount: number): CallContext {
  return withTimeout(
    context,
    Math.min(confirmationWaitMs(nodeCount), context.timeoutMs * CONFIRMED_FRACTION),
  );
}

/** Passes a mesh-wide stop to one node. Never rejects. */
async function tell(
  { logger, nodes, procedures }: Components,
  input: { readonly node: NodeId; readonly request: StopRequest; readonly ofMesh: EmergencyStop },
  context: CallContext,
): Promise<StopResponse> {
  const { node } = input;
  const nodeName = nodes.nameOf(node);
  try {
    const { problems } = await procedures.call(pinOwner.stop, input, context);
    return { node, nodeName, isConfirmed: true, problems };
  } catch (error) {
    logger.warn({ error, node }, "A node has not confirmed the mesh-wide emergency stop.");
    return { node, nodeName, isConfirmed: false };
  }
}

/**
 * Repeats a stop that may have gone down a dead link, while the network goes on looking for a relay. One long attempt
 * could deliver the stop long after it was cleared. Never rejects.
 */
async function tellAgain(
  { clock, logger, procedures }: Components,
  known: KnownStops,
  input: { readonly node: NodeId; readonly stop: EmergencyStop },
  context: CallContext,
): Promise<void> {
  const isActive = () => known.ofMesh().some(({ id }) => id === input.stop.id);
  for (let count = 0; count < MAX_REPEATS && isActive(); count++) {
    try {
      await procedures.call(repeatStop, input, context);
      return;
    } catch (error) {
      logger.debug({ error, node: input.node }, "Could not repeat a mesh-wide emergency stop");
      const code = errorCode(error);
      // This error can come at once, which would use up the repeats.
      if (code === "UNAVAILABLE") await sleep(clock, context.timeoutMs);
      else if (code !== "DEADLINE_EXCEEDED") return;
    }
  }
}

/**
 * @param stops.unpublished those of them that are active on this node, but not in its mesh document
 * @returns how many stops were cleared
 * @throws as `AgreedSettings.clearStops`
 */
async function clearMeshStops(
  { logger, network, nodes, procedures, settings }: Components,
  { ids, unpublished }: { readonly ids: readonly string[]; readonly unpublished: readonly EmergencyStop[] },
  context: CallContext,
): Promise<number> {
  const others = nodes.all().filter((node) => node !== network.self);
  let refused: readonly EmergencyStop[] = [];
  try {
    for (const stop of unpublished) await settings.putStop(stop);
  } catch (error) {
    // Other nodes may have these stops too, and have to hear of the clearing.
    if (others.length > 0 && errorCode(error) !== "RESOURCE_EXHAUSTED") throw error;
    if (others.length > 0)
      refused = unpublished.filter(({ id }) => !settings.stops().some((each) => each.id === id));
  }
  const named = settings.stops().filter(({ id }) => ids.includes(id));
  const cleared = await settings.clearStops(context, [...named, ...refused]);
  const own = unpublished.map(({ id }) => id);
  if (own.length > 0) await procedures.call(pinOwner.clear, { node: network.self, ids: own }, context);
  const brief = untilConfirmed(context, others.length);
  const tellCleared = (node: NodeId) =>
    procedures
      .call(takeClearedStops, { node, ...cleared }, brief)
      .catch((error: unknown) =>
        logger.debug({ error, node }, "A node will learn of the clearing from the document"),
      );
  if (cleared.settings.length > 0)
    await Promise.all(others.filter((node) => nodes.stateOf(node) === "alive").map(tellCleared));
  return cleared.settings.length;
}

/** The mesh's own devices on a bus are sensors, which have no outputs. */
function isUnprotected({ holder, mode, safeTransaction, state }: ReservationRecord): boolean {
  const isOnBus = mode.kind === "i2c" || mode.kind === "spi";
  return isOnBus && state === "granted" && safeTransaction === undefined && holder.userName !== DEVICE_HOLDER;
}

/** A user who stops outputs must learn which ones stay on, so only the name depends on their right to see the reservation. */
function unprotectedAt(
  { documents, nodes }: Components,
  node: NodeId,
  { requester }: CallContext,
): UnprotectedDevice[] {
  return reservationsIn(documents.node(node), node)
    .filter(isUnprotected)
    .map(({ id, name = null, namespace, resource }) => {
      const maySee = requester.refusal({ verb: "list", resource: "gpio", namespace }) === undefined;
      return { reservation: id, node, nodeName: nodes.nameOf(node), resource, name: maySee ? name : null };
    });
}

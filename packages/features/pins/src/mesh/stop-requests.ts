import { hash, randomUUID } from "node:crypto";
import { DEVICE_HOLDER, type EmergencyStop, type ReservationRecord } from "@pi-controller/hardware/schemas";
import { type CallContext, demand } from "@pi-controller/procedures";
import { errorCode, unlessLate } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { reservationsIn } from "../collections.ts";
import type { StopList, StopRequest, UnprotectedDevice } from "../contract/schemas/safety.ts";
import { requireOwnStops } from "../contract/unnamed-stops.ts";
import { standInFor } from "../ledger/stop-limit.ts";
import type { GpioUseCases } from "../use-cases.ts";
import { SILENCE_MS } from "./announcements.ts";
import { KnownStops, type KnownStopsComponents } from "./known-stops.ts";
import { pinOwner } from "./owner-procedures.ts";
import type { GpioUseCaseComponents } from "./ports.ts";
import { withOutcome } from "./stop-outcome.ts";

type Components = KnownStopsComponents &
  Pick<GpioUseCaseComponents, "clock" | "confirmations" | "events" | "nodes" | "now">;

/** The share of a request's timeout in which nodes can confirm, so that the caller learns which have not. */
const CONFIRMED_FRACTION = 0.75;

/** Emergency stop requests. A node's stop goes to that node; a mesh-wide one is announced to all, and put into the mesh document. */
export function stopRequests(components: Components): Pick<GpioUseCases, "stops" | "stop" | "clear"> {
  const { clock, confirmations, events, logger, nodes, now, procedures, settings } = components;
  const known = new KnownStops(components);

  /** The announcement and the document do not depend on each other, so the failure of one still lets the other arrive. */
  async function stopAll(request: StopRequest, context: CallContext): Promise<StopList> {
    demand(context.requester, { verb: "create", resource: "gpio-stops" });
    const standing = known.ofMesh();
    const asked = recordOf(request, context);
    // An active stop with the same id is set again, because it may just have been cleared elsewhere.
    const isKnown = standing.some(({ id }) => id === asked.id);
    const stop = isKnown ? asked : (standInFor(asked, standing) ?? asked);
    const timeoutMs = context.timeoutMs * CONFIRMED_FRACTION;
    const announcing = confirmations.announce({ stop }, timeoutMs);
    // If this fails, each node that has the stop publishes it, and retries until its disk accepts it.
    const publishing = settings
      .putStop(stop, context)
      .catch((error: unknown) => logger.warn({ error }, "Failed to publish a mesh-wide emergency stop"));
    const { by, cause, id, reason } = stop;
    if (!isKnown && stop === asked)
      events.emit("gpio.stop.set", { scope: "mesh", cause, by, reason, stop: id }, context.correlationId);
    await unlessLate(clock, Math.min(SILENCE_MS, timeoutMs) / 2, publishing, async () => undefined);
    const outcomes = await announcing;
    const responses = nodes.all().map((node) => ({
      node,
      nodeName: nodes.nameOf(node),
      isConfirmed: outcomes.has(node),
      problems: outcomes.get(node),
    }));
    const answer = withOutcome(list(context), responses);
    if (answer.unconfirmed.length > 0)
      logger.warn({ nodes: answer.unconfirmed }, "Not all nodes have confirmed the mesh-wide emergency stop");
    return answer;
  }

  function recordOf({ reason }: StopRequest, { requester, idempotencyKey }: CallContext): EmergencyStop {
    const { userName } = requester;
    // A repeated request, perhaps to another peer, sets no second stop.
    const id =
      idempotencyKey === undefined ? randomUUID() : hash("sha256", `${userName}\0${idempotencyKey}`, "hex");
    // Nodes ignore a stop that is no later than a known one with its id, and this clock may be behind.
    const since = new Date(Math.max(now(), settings.sinceOf(id) + 1)).toISOString();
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
      return { ...list(context), unconfirmed: confirmations.unconfirmed() };
    },

    async stop(node, request, context) {
      if (node === null) return stopAll(request, context);
      const { problems, stops } = await procedures.call(pinOwner.stop, { node, request }, context);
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

/**
 * @param stops.unpublished those of them that are active on this node, but not in its mesh document
 * @returns how many stops were cleared
 * @throws as `AgreedSettings.clearStops`
 */
async function clearMeshStops(
  { confirmations, network, nodes, procedures, settings }: Components,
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
  if (cleared.settings.length > 0)
    await confirmations.announceCleared(cleared, context.timeoutMs * CONFIRMED_FRACTION);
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

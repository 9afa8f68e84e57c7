import { hash, randomUUID } from "node:crypto";
import { DEVICE_HOLDER, type EmergencyStop, type ReservationRecord } from "@pi-controller/hardware/schemas";
import { type CallContext, demand } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import { reservationsIn, stopsIn } from "../collections.ts";
import type { StopList, StopRequest, UnprotectedDevice } from "../contract/schemas/safety.ts";
import type { GpioUseCases } from "../use-cases.ts";
import { withTimeout } from "./call-context.ts";
import { pinOwner } from "./owner-procedures.ts";
import type { GpioUseCaseComponents } from "./ports.ts";

type Components = Pick<
  GpioUseCaseComponents,
  "procedures" | "network" | "nodes" | "documents" | "settings" | "events" | "now" | "logger"
>;

/** A node that has not confirmed by then learns of the stop from the mesh document. */
const CONFIRMED_WITHIN_MS = 2_000;
/** The wait is also capped at this share of the timeout, so that the caller learns which nodes did not confirm. */
const CONFIRMED_FRACTION = 0.75;
/** Outputs are already off, so more stops would only bloat the document. */
const MAX_STOPS = 32;

/**
 * Emergency stop requests. A node's stop goes to that node; a mesh-wide one goes to all, and into the mesh document.
 */
export function stopRequests(components: Components): Pick<GpioUseCases, "stops" | "stop" | "clear"> {
  const { documents, events, logger, nodes, now, procedures, settings } = components;
  const { self } = components.network;

  /**
   * Stops the local pins first. Then it concurrently notifies every node that may be reachable, and writes the mesh
   * document for the rest. A failure of one part does not prevent the others.
   */
  async function stopAll(request: StopRequest, context: CallContext): Promise<StopList> {
    demand(context.requester, { verb: "create", resource: "gpio-stops" });
    const standing = settings.stops();
    const asked = recordOf(request, context);
    // An active stop with the same id is set again, because it may just have been cleared elsewhere.
    const isKnown = standing.some(({ id }) => id === asked.id);
    const record = isKnown || standing.length < MAX_STOPS ? asked : standing[0];
    if (record === undefined) return list(context);
    const brief = withTimeout(context, Math.min(CONFIRMED_WITHIN_MS, context.timeoutMs * CONFIRMED_FRACTION));
    const others = nodes.all().filter((node) => node !== self);
    const told = [self, ...others];
    const telling = told.map(async (node) =>
      procedures.call(pinOwner.stop, { node, request, ofMesh: record }, brief),
    );
    const [recorded, ...confirmations] = await Promise.allSettled([
      settings.putStop(record, context),
      ...telling,
    ]);
    const unconfirmed: NodeId[] = [];
    for (const [index, node] of told.entries()) {
      const result = confirmations[index];
      if (result?.status !== "rejected") continue;
      const error: unknown = result.reason;
      logger.warn({ error, node }, "A node has not confirmed the mesh-wide emergency stop.");
      unconfirmed.push(node);
    }
    // The stop is active on the nodes that confirmed it, but unreachable ones would never learn of it.
    if (recorded.status === "rejected") throw recorded.reason;
    return { ...list(context), unconfirmed };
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
      const stops = told?.node === node ? told.stops : stopsIn(documents.node(node));
      return { node, nodeName: nodes.nameOf(node), stops: [...stops] };
    });
    const mesh = [...settings.stops()];
    const withStops = perNode.filter(({ stops }) => stops.length > 0);
    const stopped = mesh.length > 0 ? perNode : withStops;
    const unprotected = stopped.flatMap(({ node }) => unprotectedAt(components, node, context));
    return { mesh, nodes: withStops, unconfirmed: [], unprotected };
  }

  return {
    stops(context) {
      demand(context.requester, { verb: "list", resource: "gpio-stops" });
      return list(context);
    },

    async stop(node, request, context) {
      if (node === null) return stopAll(request, context);
      const stops = await procedures.call(pinOwner.stop, { node, request, ofMesh: null }, context);
      return list(context, { node, stops });
    },

    /** Clears only the stops known to this peer, so that none is cleared unseen. */
    async clear(node, context) {
      if (node === null) {
        demand(context.requester, { verb: "delete", resource: "gpio-stops" });
        const cleared = await settings.clearStops(context);
        // Emitted once, here: the other nodes see the change in the document, but not who made it.
        const { userName: by } = context.requester;
        if (cleared > 0) events.emit("gpio.stop.cleared", { scope: "mesh", by }, context.correlationId);
        return list(context);
      }
      const known = stopsIn(documents.node(node));
      // The node's document may not yet show a stop that the same user has just set.
      const ids = known.length === 0 ? null : known.map(({ id }) => id);
      const stops = await procedures.call(pinOwner.clear, { node, ids }, context);
      return list(context, { node, stops });
    },
  };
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

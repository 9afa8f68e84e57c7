import { hash, randomUUID } from "node:crypto";
import type { EmergencyStop } from "@pi-controller/hardware/schemas";
import { type CallContext, demand } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import { stopsIn } from "../collections.ts";
import type { StopList, StopRequest } from "../contract/schemas/safety.ts";
import type { GpioUseCases } from "../use-cases.ts";
import { withTimeout } from "./call-context.ts";
import { pinOwner } from "./owner-procedures.ts";
import type { GpioUseCaseComponents } from "./ports.ts";

type Components = Pick<
  GpioUseCaseComponents,
  "procedures" | "network" | "nodes" | "documents" | "settings" | "events" | "now" | "logger"
>;

/** What a node has not confirmed by then it hears from the mesh document. */
const CONFIRMED_WITHIN_MS = 2_000;
/** And within this share of the caller's time, so that the caller hears which nodes have not confirmed. */
const CONFIRMED_FRACTION = 0.75;
/** Everything is off already: more records of it would only fill the document. */
const MAX_STOPS = 32;

/** Emergency stops: of one node, asked of it; of all nodes, told to each at once and kept in the mesh document. */
export function stopRequests(components: Components): Pick<GpioUseCases, "stops" | "stop" | "clear"> {
  const { documents, events, logger, nodes, now, procedures, settings } = components;
  const { self } = components.network;

  /**
   * Own pins first, then, at the same time, everybody who may be there and the mesh document, for those who are not.
   * Whatever fails of it does not keep the rest from being done.
   */
  async function stopAll(request: StopRequest, context: CallContext): Promise<StopList> {
    demand(context.requester, { verb: "create", resource: "gpio-stops" });
    const standing = settings.stops();
    const asked = recordOf(request, context);
    // One that stands under the same id is asked for anew: somebody may just have cleared it elsewhere.
    const isKnown = standing.some(({ id }) => id === asked.id);
    const record = isKnown || standing.length < MAX_STOPS ? asked : standing[0];
    if (record === undefined) return list();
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
      logger.warn({ error, node }, "A node has not confirmed the emergency stop of all nodes.");
      unconfirmed.push(node);
    }
    // It stands where it was confirmed, but those who are away would never hear of it.
    if (recorded.status === "rejected") throw recorded.reason;
    return { ...list(), unconfirmed };
  }

  function recordOf({ reason }: StopRequest, { requester, idempotencyKey }: CallContext): EmergencyStop {
    const since = new Date(now()).toISOString();
    const { userName } = requester;
    // A repeated request, perhaps to another peer, sets no second stop.
    const id =
      idempotencyKey === undefined ? randomUUID() : hash("sha256", `${userName}\0${idempotencyKey}`, "hex");
    return { id, cause: "user", by: userName, reason, since };
  }

  /** @param told a node that has just answered, before its document does */
  function list(told?: { readonly node: NodeId; readonly stops: readonly EmergencyStop[] }): StopList {
    const perNode = nodes.all().map((node) => {
      const stops = told?.node === node ? told.stops : stopsIn(documents.node(node));
      return { node, nodeName: nodes.nameOf(node), stops: [...stops] };
    });
    return {
      mesh: [...settings.stops()],
      nodes: perNode.filter(({ stops }) => stops.length > 0),
      unconfirmed: [],
    };
  }

  return {
    stops({ requester }) {
      demand(requester, { verb: "list", resource: "gpio-stops" });
      return list();
    },

    async stop(node, request, context) {
      if (node === null) return stopAll(request, context);
      const stops = await procedures.call(pinOwner.stop, { node, request, ofMesh: null }, context);
      return list({ node, stops });
    },

    /** Clears those that this peer knows of, so that none is cleared that nobody here has seen. */
    async clear(node, context) {
      if (node === null) {
        demand(context.requester, { verb: "delete", resource: "gpio-stops" });
        const cleared = await settings.clearStops(context);
        // Told here, once: each node sees it in the document, and cannot tell who cleared it.
        const { userName: by } = context.requester;
        if (cleared > 0) events.emit("gpio.stop.cleared", { scope: "mesh", by }, context.correlationId);
        return list();
      }
      const known = stopsIn(documents.node(node));
      // Its document may not have told yet of one that the same person has just set.
      const ids = known.length === 0 ? null : known.map(({ id }) => id);
      const stops = await procedures.call(pinOwner.clear, { node, ids }, context);
      return list({ node, stops });
    },
  };
}

import { hash, randomUUID } from "node:crypto";
import { type CallContext, demand, type MeshNodes, type Procedures } from "@pi-controller/procedures";
import type { Logger } from "@pi-controller/runtime";
import type { EmergencyStop, NodeId, StopList, StopRequest } from "@pi-controller/schema";
import { stopsIn } from "../collections.ts";
import type { GpioEvents } from "../owner/components.ts";
import type { AgreedSettings } from "../settings/agreed-settings.ts";
import { withTimeout } from "./call-context.ts";
import { pinOwner } from "./owner-procedures.ts";
import type { GpioDocuments, TrustedNow } from "./ports.ts";

export interface StopRequestsComponents {
  readonly procedures: Pick<Procedures, "call">;
  readonly self: NodeId;
  readonly nodes: MeshNodes;
  readonly documents: Pick<GpioDocuments, "node">;
  readonly settings: Pick<AgreedSettings, "clearStops" | "putStop" | "stops">;
  readonly events: GpioEvents;
  readonly now: TrustedNow;
  readonly logger: Logger;
}

/** What a node has not confirmed by then it hears from the mesh document. */
const CONFIRMED_WITHIN_MS = 2_000;
/** And in this part of the time of whoever asks, who is to hear who has not confirmed. */
const CONFIRMED_FRACTION = 0.75;
/** Everything is off already: more records of it would only fill the document. */
const MAX_STOPS = 32;

/** Emergency stops: of one node, asked of it; of all nodes, told to each at once and kept in the mesh document. */
export class StopRequests {
  readonly #components: StopRequestsComponents;

  constructor(components: StopRequestsComponents) {
    this.#components = components;
  }

  /** As `GpioUseCases.stops`. */
  list({ requester }: CallContext): StopList {
    demand(requester, { verb: "list", resource: "gpio-stops" });
    return this.#list();
  }

  /** As `GpioUseCases.stop`. */
  async stop(node: NodeId | null, request: StopRequest, context: CallContext): Promise<StopList> {
    if (node === null) return this.#stopAll(request, context);
    const { procedures } = this.#components;
    const stops = await procedures.call(pinOwner.stop, { node, request, ofMesh: null }, context);
    return this.#list({ told: { node, stops } });
  }

  /** As `GpioUseCases.clear`: those that this peer knows of, so that none is cleared that nobody here has seen. */
  async clear(node: NodeId | null, context: CallContext): Promise<StopList> {
    const { documents, procedures, events, settings } = this.#components;
    if (node === null) {
      demand(context.requester, { verb: "delete", resource: "gpio-stops" });
      const cleared = await settings.clearStops(context);
      // Told here, once: each node sees it in the document, and cannot tell by whom it is.
      const { userName: by } = context.requester;
      if (cleared > 0) events.emit("gpio.stop.cleared", { scope: "mesh", by }, context.correlationId);
      return this.#list();
    }
    const known = stopsIn(documents.node(node));
    // Its document may not have told yet of one that the same person has just set.
    const ids = known.length === 0 ? null : known.map(({ id }) => id);
    const stops = await procedures.call(pinOwner.clear, { node, ids }, context);
    return this.#list({ told: { node, stops } });
  }

  /**
   * Own pins first, then, at the same time, everybody who may be there and the mesh document, for those who are not.
   * Whatever fails of it does not keep the rest from being done.
   */
  async #stopAll(request: StopRequest, context: CallContext): Promise<StopList> {
    const { nodes, procedures, self, settings } = this.#components;
    demand(context.requester, { verb: "create", resource: "gpio-stops" });
    const standing = settings.stops();
    const asked = this.#record(request, context);
    // One that stands under the same id is asked for anew: somebody may just have cleared it elsewhere.
    const isKnown = standing.some(({ id }) => id === asked.id);
    const record = isKnown || standing.length < MAX_STOPS ? asked : standing[0];
    if (record === undefined) return this.#list();
    const brief = withTimeout(context, Math.min(CONFIRMED_WITHIN_MS, context.timeoutMs * CONFIRMED_FRACTION));
    const tell = async (node: NodeId) => {
      await procedures.call(pinOwner.stop, { node, request, ofMesh: record }, brief);
    };
    const others = nodes.all().filter((node) => node !== self);
    const told = [self, ...others].map((node) => ({ node, done: tell(node) }));
    const [recorded, ...confirmations] = await Promise.allSettled([
      settings.putStop(record, context),
      ...told.map(({ done }) => done),
    ]);
    const unconfirmed = told.flatMap(({ node }, index) =>
      confirmations[index]?.status === "fulfilled" ? [] : [node],
    );
    this.#report(told, confirmations);
    // It stands where it was confirmed, but those who are away would never hear of it.
    if (recorded.status === "rejected") throw recorded.reason;
    return this.#list({ unconfirmed });
  }

  #record({ reason }: StopRequest, { requester, idempotencyKey }: CallContext): EmergencyStop {
    const since = new Date(this.#components.now()).toISOString();
    const { userName } = requester;
    // Who asks again, perhaps another peer, sets no second stop.
    const id =
      idempotencyKey === undefined ? randomUUID() : hash("sha256", `${userName}\0${idempotencyKey}`, "hex");
    return { id, cause: "user", by: userName, reason, since };
  }

  #report(told: readonly { readonly node: NodeId }[], results: readonly PromiseSettledResult<void>[]): void {
    for (const [index, result] of results.entries()) {
      if (result.status === "fulfilled") continue;
      const error: unknown = result.reason;
      this.#components.logger.warn(
        { error, node: told[index]?.node },
        "A node has not confirmed the emergency stop of all nodes.",
      );
    }
  }

  #list({
    told,
    unconfirmed = [],
  }: {
    /** A node that has just answered, before its document does. */
    readonly told?: { readonly node: NodeId; readonly stops: readonly EmergencyStop[] };
    readonly unconfirmed?: readonly NodeId[];
  } = {}): StopList {
    const { documents, nodes, settings } = this.#components;
    const perNode = nodes.all().map((node) => {
      const stops = told?.node === node ? told.stops : stopsIn(documents.node(node));
      return { node, nodeName: nodes.nameOf(node), stops: [...stops] };
    });
    return {
      mesh: [...settings.stops()],
      nodes: perNode.filter(({ stops }) => stops.length > 0),
      unconfirmed: [...unconfirmed],
    };
  }
}

import {
  type CallContext,
  demand,
  expectMember,
  type MeshNodes,
  type Procedures,
} from "@pi-controller/procedures";
import { type Clock, RecentMap } from "@pi-controller/runtime";
import { MeshError, type NodeGpio, type NodeId } from "@pi-controller/schema";
import { stopsIn } from "../collections.ts";
import type { OwnGpio } from "../owner/pin-owner.ts";
import { withTimeout } from "./call-context.ts";
import { pinOwner } from "./owner-procedures.ts";
import type { GpioDocuments } from "./ports.ts";
import type { ReservationViews } from "./reservation-views.ts";

export interface NodeDescriptionsComponents {
  readonly procedures: Pick<Procedures, "call">;
  readonly nodes: MeshNodes;
  readonly documents: Pick<GpioDocuments, "node">;
  readonly views: Pick<ReservationViews, "recordsOf">;
  readonly clock: Pick<Clock, "now">;
}

const ANSWERS_WITHIN_MS = 2_000;
/** A header is some 10 kB. */
const MAX_KEPT = 256;

/** What nodes can do with their pins: as they answer now, or else as they did last. */
export class NodeDescriptions {
  readonly #components: NodeDescriptionsComponents;
  readonly #kept = new RecentMap<NodeId, OwnGpio>(MAX_KEPT);

  constructor(components: NodeDescriptionsComponents) {
    this.#components = components;
  }

  /** As `GpioUseCases.node`. */
  async of(node: NodeId, context: CallContext): Promise<NodeGpio> {
    const { nodes, procedures } = this.#components;
    demand(context.requester, { verb: "get", resource: "gpio", namespace: { any: true } });
    expectMember(nodes, node);
    const about = { node, nodeName: nodes.nameOf(node), membership: nodes.stateOf(node) };
    try {
      const answer = await procedures.call(
        pinOwner.describe,
        { node },
        withTimeout(context, ANSWERS_WITHIN_MS),
      );
      this.#kept.set(node, answer);
      return { ...answer, ...about, status: "current" };
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      return { ...this.#last(node, error), ...about, status: "unknown" };
    }
  }

  /** What it said last, with what its documents say of it since. */
  #last(node: NodeId, error: MeshError): OwnGpio {
    const { documents, views, clock } = this.#components;
    const last = this.#kept.get(node) ?? nothingKnown(error.message, new Date(clock.now()).toISOString());
    const holders = new Map(
      views
        .recordsOf(node)
        .flatMap(({ state, resource, id }) => (state === "granted" ? [[resource, id] as const] : [])),
    );
    return {
      ...last,
      header: last.header.map((place) => ({
        ...place,
        reservation: holders.get(`GPIO${place.gpio}`) ?? null,
      })),
      stops: [...stopsIn(documents.node(node))],
    };
  }
}

/** Of a node that has not answered since this peer started. */
function nothingKnown(problem: string, asOf: string): OwnGpio {
  return {
    asOf,
    driver: "none",
    problem,
    header: [],
    pwm: [],
    i2cBuses: [],
    spiDevices: [],
    limits: { pinMilliamperes: 0, totalMilliamperes: null, boardMilliwatts: null, source: "" },
    stops: [],
  };
}

import { demand, expectMember } from "@pi-controller/procedures";
import { BoundedCache } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { reservationsIn, stopsIn } from "../collections.ts";
import type { OwnGpio } from "../owner/pin-owner.ts";
import type { GpioUseCases } from "../use-cases.ts";
import { withTimeout } from "./call-context.ts";
import { MAY_PEEK, pinOwner } from "./owner-procedures.ts";
import type { GpioUseCaseComponents } from "./ports.ts";

type Components = Pick<GpioUseCaseComponents, "procedures" | "nodes" | "documents" | "clock">;

const ANSWERS_WITHIN_MS = 2_000;
/** A header description takes about 16 kB. */
const MAX_KEPT_BYTES = 4 * 1024 * 1024;

/** Describes the pin capabilities of nodes, falling back to their last answer. */
export function nodeDescriptions({
  clock,
  documents,
  nodes,
  procedures,
}: Components): Pick<GpioUseCases, "node"> {
  const kept = new BoundedCache<NodeId, OwnGpio>({ maxBytes: MAX_KEPT_BYTES });

  /** The node's last answer, updated from its documents. */
  function lastKnown(node: NodeId, error: MeshError): OwnGpio {
    const last = kept.get(node) ?? nothingKnown(error.message, new Date(clock.now()).toISOString());
    const holders = new Map(
      reservationsIn(documents.node(node), node).flatMap(({ state, resource, id }) =>
        state === "granted" ? [[resource, id] as const] : [],
      ),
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

  return {
    async node(node, context, levels) {
      demand(context.requester, { verb: "get", resource: "gpio", namespace: { any: true } });
      if (levels !== undefined) demand(context.requester, MAY_PEEK);
      expectMember(nodes, node);
      const about = { node, nodeName: nodes.nameOf(node), membership: nodes.stateOf(node) };
      try {
        const answer = await procedures.call(
          pinOwner.describe,
          { node, levels },
          withTimeout(context, ANSWERS_WITHIN_MS),
        );
        // The programs depend on the user's namespaces, and other users get what is kept.
        const { stoppedPrograms: _own, ...shared } = answer;
        if (levels === undefined) kept.set(node, shared);
        return { ...answer, ...about, status: "current" };
      } catch (error) {
        if (!(error instanceof MeshError)) throw error;
        return { ...lastKnown(node, error), ...about, status: "unknown" };
      }
    },
  };
}

/** Placeholder for a node that has not answered since this peer started. */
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

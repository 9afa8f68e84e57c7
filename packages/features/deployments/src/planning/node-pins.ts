import type { DeploymentsPorts } from "../ports.ts";
import type { Placement } from "../registry/model.ts";
import type { Revision } from "../registry/revisions.ts";
import type { NodePins } from "./facts.ts";
import { sum } from "./probability.ts";

type Description = Awaited<ReturnType<DeploymentsPorts["describePins"]>>;

/**
 * The pins, buses and power that a node can give to a deployment.
 *
 * @param running the placements of the deployment's current replicas, which will give up what they hold
 */
export function availablePins(node: Description, running: readonly Placement[]): NodePins {
  const own = new Set(running.flatMap(resourcesOf));
  const free = node.header.flatMap(({ bus, gpio, reservation, reservedFor }) =>
    gpio !== null && bus === null && reservedFor === null && (reservation === null || own.has(`GPIO${gpio}`))
      ? [gpio]
      : [],
  );
  const { i2cBuses, spiDevices } = node;
  return { free, i2cBuses, spiDevices, milliwattsLeft: milliwattsLeft(node, own) };
}

/** The placements of a revision's functions that may run on a node. On any other node, the same pins are somebody else's. */
export function placementsOn(
  { plan, request }: Pick<Revision, "plan" | "request">,
  cluster: string,
  kubeName: string,
): Placement[] {
  const planned = plan.units.find((unit) => unit.cluster === cluster)?.functions ?? [];
  const here = planned.filter(({ nodes }) => nodes === null || nodes.includes(kubeName));
  return request.functions
    .filter((spec) => here.some(({ name }) => name === spec.name))
    .map(({ placement }) => placement);
}

function milliwattsLeft({ limits, reservedMilliwatts = {} }: Description, own: ReadonlySet<string>): number {
  if (limits.boardMilliwatts === null) return Number.POSITIVE_INFINITY;
  const ofOthers = Object.entries(reservedMilliwatts).filter(([resource]) => !own.has(resource));
  const left = limits.boardMilliwatts - sum(ofOthers.map(([, milliwatts]) => milliwatts));
  // Rounded, so that an exact fit is not lost to floating-point error. The budget may have been lowered below what is reserved.
  return Math.max(0, Math.round(left * 1_000) / 1_000);
}

/** In the notation of reservations. */
function resourcesOf({ buses, pins }: Placement): string[] {
  return [
    ...pins.map(({ gpio }) => `GPIO${gpio}`),
    ...buses.flatMap((bus) =>
      bus.kind === "i2c"
        ? bus.addresses.map((address) => `i2c-${bus.bus}:${address}`)
        : `spi-${bus.bus}.${bus.chipSelect}`,
    ),
  ];
}

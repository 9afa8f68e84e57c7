// Emergency stops, and faults of this node's pins. None has an `alert`: events report stops and a failed guard.
import type { Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import { type EmergencyStop, overlayAt } from "@pi-controller/hardware/schemas";
import type { NodeId } from "@pi-controller/schema";
import { reservationsIn } from "./collections.ts";
import { originOfStop } from "./contract/unnamed-stops.ts";
import { KnownStops, type KnownStopsComponents } from "./mesh/known-stops.ts";
import type { GpioUseCaseComponents } from "./mesh/ports.ts";
import type { PinOwnerComponents } from "./owner/components.ts";
import type { OwnPins } from "./owner/own-pins.ts";
import type { Reservation } from "./owner/reservation.ts";
import { gpioOf } from "./resources/resource-text.ts";

interface Components
  extends KnownStopsComponents,
    Pick<GpioUseCaseComponents, "nodes">,
    Pick<PinOwnerComponents, "overlays"> {
  readonly pins: Pick<OwnPins, "faults">;
}

interface NamedNode {
  readonly id: NodeId;
  readonly name: string;
}

const CAUSES = { user: [], "under-voltage": ["voltage"], "over-temperature": ["temperature"] } as const;

export async function pinProblems(components: Components): Promise<Problem[]> {
  const { network, nodes, pins } = components;
  const self = { id: network.self, name: nodes.nameOf(network.self) };
  const { drivers, guard, reservations = [] } = pins.faults();
  return [
    ...emergencyStops(components),
    ...(drivers === undefined ? [] : [unusablePins(self, drivers)]),
    ...(guard === undefined ? [] : [failedGuard(self, guard)]),
    ...reservations.map((reservation) => faultyPin(self, reservation)),
    ...(await contestedPins(components, self)),
  ];
}

/** Reservations and devices that are older than an overlay on their pin. */
async function contestedPins({ documents, overlays }: Components, node: NamedNode): Promise<Problem[]> {
  const records = reservationsIn(documents.node(node.id), node.id).filter(({ state }) => state === "granted");
  const loaded = records.length === 0 ? [] : ((await overlays?.()) ?? []);
  return records.flatMap(({ namespace, resource }): Problem | [] => {
    const overlay = overlayAt(loaded, gpioOf(resource));
    if (overlay === undefined) return [];
    return {
      key: `overlay ${resource}`,
      severity: "warning",
      title: `${resource} on ${node.name} is also used by an overlay`,
      text: `It is reserved, and used for ${overlay.source}. One of the two may not work.`,
      remedy: "Move its wire to another pin, or remove that line and restart.",
      page: `pins?${new URLSearchParams({ node: node.id, resource }).toString()}`,
      manual: "guides/interfaces#pins-that-overlays-use",
      right: { verb: "list", resource: "gpio", namespace },
    };
  });
}

/** A node also reports the stops that hold it, because a full disk keeps those out of the documents. */
function emergencyStops(components: Components): Problem[] {
  const { network, nodes } = components;
  const known = new KnownStops(components);
  const ofMesh = stopProblem(known.ofMesh(), "clear-stop-all", {
    key: "stop mesh",
    title: "Emergency stop on all nodes",
    isMeshWide: known.unpublished("mesh").length === 0,
  });
  const ofNodes = nodes.all().flatMap((node) =>
    stopProblem(known.ofNode(node), `clear-stop ${nodes.nameOf(node)}`, {
      key: `stop ${node}`,
      title: `Emergency stop on ${nodes.nameOf(node)}`,
      ...(node === network.self ? { isMeshWide: false } : { isMeshWide: true, alsoReportedBy: node }),
    }),
  );
  return [...ofMesh, ...ofNodes];
}

function stopProblem(
  stops: readonly EmergencyStop[],
  command: string,
  scope: Pick<Problem, "alsoReportedBy" | "isMeshWide" | "key" | "title">,
): Problem[] {
  if (stops.length === 0) return [];
  const isByUser = stops.some(({ cause }) => cause === "user");
  return [
    {
      ...scope,
      severity: "critical",
      text: stops.map((stop) => asSentence(`Outputs were stopped ${originOfStop(stop)}`)).join("\n"),
      remedy: `Once it is safe, clear the stop in the web UI, or with: pictl pins ${command}`,
      page: "pins",
      manual: "guides/pins#emergency-stop",
      right: { verb: "list", resource: "gpio-stops" },
      sinceMs: Math.min(...stops.map(({ since }) => Date.parse(since))),
      causes: isByUser ? [] : stops.flatMap(({ cause }) => CAUSES[cause]),
    },
  ];
}

function unusablePins(node: NamedNode, reason: string): Problem {
  return {
    ...aboutNode(node),
    key: "pins",
    title: `${node.name} cannot use its pins`,
    text: asSentence(reason),
  };
}

function failedGuard(node: NamedNode, reason: string): Problem {
  return {
    ...aboutNode(node),
    key: "guard",
    title: `The output guard is not working on ${node.name}`,
    text: `${asSentence(reason)} Outputs stay on if the peer fails.`,
    manual: "reference/output-guard",
  };
}

function aboutNode({ id }: NamedNode): Pick<Problem, "page" | "remedy" | "right" | "severity"> {
  return {
    severity: "critical",
    remedy: "Run the doctor on that node.",
    page: `nodes/${id}`,
    right: { verb: "list", resource: "nodes" },
  };
}

function faultyPin(node: NamedNode, { isDriven, isOfDevice, pin, record }: Reservation): Problem {
  const { name, namespace, resource } = record;
  return {
    key: `pin ${resource}`,
    // An output with a fault may be stuck on.
    severity: isDriven ? "critical" : "warning",
    title: `${resource} on ${node.name} ${pin.needsSafeState ? "has not reached its safe state" : "has a fault"}`,
    text: asSentence(pin.fault ?? ""),
    remedy: "Check its wiring, and that no other program uses it.",
    page: `pins?${new URLSearchParams({ node: node.id, resource }).toString()}`,
    right: { verb: "list", resource: "gpio", namespace },
    causes: isOfDevice ? [`device ${name}`] : [],
  };
}

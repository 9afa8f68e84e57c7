import type { GpioView, Holder } from "@pi-controller/pins/contract";
import type { NodeId, NodeView, PrincipalView } from "@pi-controller/schema";
import { compareText, shownName } from "../format/names.ts";
import { filledIn, textsIn } from "../forms/filled-in.ts";

/** Nodes that may have pins, by name: where no peer runs there is nobody to ask. */
export function nodesWithPins(nodes: readonly NodeView[]): readonly NodeView[] {
  return nodes
    .filter(({ kind }) => kind === "peer")
    .toSorted((one, other) => compareText(shownName(one), shownName(other)));
}

/** The node that the address bar names; without one, that of the peer that answers, or else the first. */
export function chosenNode(named: string | null, nodes: readonly NodeView[]): NodeId | null {
  if (named !== null && named !== "") return named;
  const candidates = nodesWithPins(nodes);
  return (candidates.find(({ self }) => self) ?? candidates[0])?.id ?? null;
}

/** Which reservations are shown; empty text means all. */
export interface ReservationFilter {
  readonly node: string;
  readonly namespace: string;
  readonly state: "" | "granted" | "waiting";
}

/** As the address bar has it. */
export function parseReservationFilter(query: URLSearchParams): ReservationFilter {
  const { state, ...texts } = textsIn(query, "node", "namespace", "state");
  return { ...texts, state: state === "granted" || state === "waiting" ? state : "" };
}

/** As the API takes it. */
export function reservationQuery(filter: ReservationFilter) {
  return filledIn(filter);
}

/** By node, then as pins are counted, then in the order of the line. */
export function sortReservations(views: readonly GpioView[]): readonly GpioView[] {
  return views.toSorted(
    (one, other) =>
      compareText(one.nodeName, other.nodeName) ||
      one.resource.localeCompare(other.resource, "en", { numeric: true }) ||
      (one.position ?? 0) - (other.position ?? 0) ||
      compareText(one.id, other.id),
  );
}

/** Whether the user is the one that holds a reservation. A user known only to a provider has a name, but no id. */
export function isHolder(principal: Pick<PrincipalView, "userId" | "userName">, holder: Holder): boolean {
  return holder.userId === null
    ? principal.userId === null && holder.userName === principal.userName
    : holder.userId === principal.userId;
}

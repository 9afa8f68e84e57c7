import type { GpioView, Holder } from "@pi-controller/pins/contract";
import type { NodeId, NodeView, PrincipalView } from "@pi-controller/schema";
import { compareText, shownName } from "../format/names.ts";
import { filledIn, textsIn } from "../forms/filled-in.ts";

/** The nodes that run a peer, and so may have pins, sorted by name. */
export function nodesWithPins(nodes: readonly NodeView[]): readonly NodeView[] {
  return nodes
    .filter(({ kind }) => kind === "peer")
    .toSorted((one, other) => compareText(shownName(one), shownName(other)));
}

/** The node named in the URL. Defaults to the serving node, or else the first one. */
export function chosenNode(named: string | null, nodes: readonly NodeView[]): NodeId | null {
  if (named !== null && named !== "") return named;
  const candidates = nodesWithPins(nodes);
  return (candidates.find(({ self }) => self) ?? candidates[0])?.id ?? null;
}

/** An empty field matches everything. */
export interface ReservationFilter {
  readonly node: string;
  readonly namespace: string;
  readonly state: "" | "granted" | "waiting";
}

/** Reads the filter from the URL. */
export function parseReservationFilter(query: URLSearchParams): ReservationFilter {
  const { state, ...texts } = textsIn(query, "node", "namespace", "state");
  return { ...texts, state: state === "granted" || state === "waiting" ? state : "" };
}

/** Converts the filter to the API's query. */
export function reservationQuery(filter: ReservationFilter) {
  return filledIn(filter);
}

/** Sorts by node, then by pin number, then by position in the queue. */
export function sortReservations(views: readonly GpioView[]): readonly GpioView[] {
  return views.toSorted(
    (one, other) =>
      compareText(one.nodeName, other.nodeName) ||
      one.resource.localeCompare(other.resource, "en", { numeric: true }) ||
      (one.position ?? 0) - (other.position ?? 0) ||
      compareText(one.id, other.id),
  );
}

/** Whether the user holds a reservation. A user who exists only at an OpenID provider has a name but no id. */
export function isHolder(principal: Pick<PrincipalView, "userId" | "userName">, holder: Holder): boolean {
  return holder.userId === null
    ? principal.userId === null && holder.userName === principal.userName
    : holder.userId === principal.userId;
}

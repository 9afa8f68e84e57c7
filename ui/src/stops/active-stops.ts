import { listStops } from "@pi-controller/client/routes";
import type { EmergencyStop, StopList } from "@pi-controller/pins/contract";
import type { NodeId } from "@pi-controller/schema";
import { createContext } from "preact";
import { useRef } from "preact/hooks";
import { useMay, useProvided } from "../context.ts";
import { type Loaded, useChanges, useLoaded } from "../session/session-context.ts";

/** An active emergency stop, with the node that it applies to. */
export interface ActiveStop extends EmergencyStop {
  /** Null for all nodes. */
  readonly node: NodeId | null;
  readonly nodeName: string | null;
}

/** All active stops: mesh-wide ones first, each group oldest first. */
export function activeStops({ mesh, nodes }: StopList): readonly ActiveStop[] {
  const ofMesh = mesh.map((stop) => ({ ...stop, node: null, nodeName: null }));
  const ofNodes = nodes.flatMap(({ node, nodeName, stops }) =>
    stops.map((stop) => ({ ...stop, node, nodeName })),
  );
  const byAge = (one: ActiveStop, other: ActiveStop) => Date.parse(one.since) - Date.parse(other.since);
  return [...ofMesh.sort(byAge), ...ofNodes.sort(byAge)];
}

/** Whether a stop keeps the outputs of a node off. */
export function isStopped({ mesh, nodes }: StopList, node: NodeId): boolean {
  return mesh.length > 0 || nodes.some((one) => one.node === node && one.stops.length > 0);
}

/** Whether the response to a stop reports an output that did not obey, or a disk that has not saved the stop. */
export function hasStopProblem({ unsafe, unsaved }: StopList): boolean {
  return unsafe !== undefined || unsaved !== undefined;
}

/** What a stop applies to. It names the outputs, because "stop all nodes" would sound like a shutdown. */
export function outputsOf(nodeName: string | null): string {
  return nodeName === null ? "all outputs" : `the outputs of ${nodeName}`;
}

/** Who or what caused a stop, such as `ann` or `under-voltage`. */
export function stopCause({ cause, by }: Pick<EmergencyStop, "cause" | "by">): string {
  if (cause === "user") return by;
  return cause === "under-voltage" ? "under-voltage" : "overheating";
}

/** Describes the active stops for screen readers. */
export function stopAnnouncement(stops: readonly ActiveStop[]): string {
  if (stops.length === 0) return "";
  const texts = stops.map(
    (stop) =>
      `Emergency stop of ${outputsOf(stop.nodeName)} by ${stopCause(stop)}` +
      (stop.reason === "" ? "." : `: ${stop.reason}.`),
  );
  return texts.join(" ");
}

export const StopsContext = createContext<Loaded<StopList> | null>(null);

/** The active emergency stops. `value` is null until they have loaded, and empty for a user who may not see them. */
export function useStops(): Loaded<StopList> {
  return useProvided(StopsContext, "a user's session");
}

/** Stops are polled at this interval, and also reloaded on every stop event. */
const POLL_EVERY_REFRESHES = 2;
const NO_STOPS: StopList = { mesh: [], nodes: [], unconfirmed: [], unprotected: [] };

/**
 * Loads the stops on mount, on stop events, and periodically: more often while nodes have yet to confirm one. Only the response
 * to setting a stop has a summary, so that is kept if it reports a problem.
 */
export function useLoadedStops(): Loaded<StopList> {
  const maySee = useMay()("list", "gpio-stops");
  const pollEvery = useRef(POLL_EVERY_REFRESHES);
  const changes = useChanges(({ type }) => type.startsWith("gpio.stop."), pollEvery.current);
  const warning = useRef<{ readonly summary?: string | undefined; readonly stopIds: string }>({
    stopIds: "",
  });
  const loaded = useLoaded(
    async (client, call) => (maySee ? client.call(listStops, {}, call) : NO_STOPS),
    [changes, maySee],
  );
  const list = loaded.value;
  if (list === null) return loaded;
  pollEvery.current = list.unconfirmed.length > 0 ? 1 : POLL_EVERY_REFRESHES;
  const stopIds = activeStops(list)
    .map(({ id }) => id)
    .join();
  if (hasStopProblem(list)) warning.current = { summary: list.summary, stopIds };
  const summary = warning.current.stopIds === stopIds ? warning.current.summary : undefined;
  return { ...loaded, value: { ...list, summary } };
}

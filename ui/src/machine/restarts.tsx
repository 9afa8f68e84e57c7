import type { NodeView } from "@pi-controller/schema";
import { type Signal, useSignal } from "@preact/signals";
import { type ComponentChildren, createContext } from "preact";
import { useProvided } from "../context.ts";
import type { NodeStatus } from "../features/define-feature.ts";
import { formatDuration } from "../format/time.ts";
import { useSession } from "../session/session-context.ts";

/** A restart that a node has accepted. */
interface AcceptedRestart {
  /** On this page's monotonic clock. */
  readonly atMs: number;
  /** The node's boot epoch before the restart. */
  readonly bootEpoch: number;
}

interface RestartProgress {
  /** False once it is overdue. The text then says what to check. */
  readonly underWay: boolean;
  readonly text: string;
}

/** systemd gives each service 90 s to stop. */
const STOPS_WITHIN_MS = 180_000;
/** A boot that creates the data partition takes several minutes. */
const BACK_WITHIN_MS = 600_000;
/** The peer of a simulated machine keeps running, so nothing signals the end of its restart. */
const SIMULATED_MS = 5_000;
const UNDER_WAY = { underWay: true, text: "Restarting…" };

/**
 * How a restart is going.
 *
 * @param isCurrent whether the node's state is up to date
 * @returns null once the node is back
 */
export function restartProgress(
  { atMs, bootEpoch }: AcceptedRestart,
  { board, membership }: Pick<NodeView, "board" | "membership">,
  { isCurrent, nowMs }: { readonly isCurrent: boolean; readonly nowMs: number },
): RestartProgress | null {
  const elapsedMs = nowMs - atMs;
  if (board?.simulated) return elapsedMs < SIMULATED_MS ? UNDER_WAY : null;
  const isAlive = isCurrent && membership.state === "alive";
  if (isAlive && membership.bootEpoch !== bootEpoch) return null;
  if (elapsedMs < (isAlive ? STOPS_WITHIN_MS : BACK_WITHIN_MS)) return UNDER_WAY;
  const text = isAlive
    ? `The node accepted a restart ${formatDuration(elapsedMs)} ago but is still running. Check its log for a service that will not stop.`
    : `The node is not back ${formatDuration(elapsedMs)} after its restart. Check its power, or connect a display.`;
  return { underWay: false, text };
}

/** The restarts requested from this browser tab, by node id. */
const RestartsContext = createContext<Signal<ReadonlyMap<string, AcceptedRestart>> | null>(null);

export function RestartsProvider({ children }: { readonly children: ComponentChildren }) {
  const restarts = useSignal<ReadonlyMap<string, AcceptedRestart>>(new Map());
  return <RestartsContext.Provider value={restarts}>{children}</RestartsContext.Provider>;
}

/** Returns a function to call once a node has accepted a restart. */
export function useRecordRestart(): (node: NodeView) => void {
  const session = useSession();
  const restarts = useProvided(RestartsContext, "RestartsProvider");
  return ({ id, membership: { bootEpoch } }) => {
    restarts.value = new Map(restarts.value).set(id, { atMs: session.monotonic(), bootEpoch });
  };
}

/** The progress of a restart requested from this tab, or null if there is none. */
export function useRestart(node: NodeView): RestartProgress | null {
  const { lost, now } = useSession();
  const restart = useProvided(RestartsContext, "RestartsProvider").value.get(node.id);
  if (restart === undefined) return null;
  return restartProgress(restart, node, { isCurrent: !lost.value, nowMs: now.value });
}

export function useRestartStatus(node: NodeView): NodeStatus | null {
  if (!useRestart(node)?.underWay) return null;
  return { label: "restarting…", look: "left", description: "restarted from this page" };
}

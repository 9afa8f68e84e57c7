import type { DeploymentsContext, DeploymentsPorts } from "../ports.ts";
import type { UptimeReport } from "./node-procedures.ts";
import { observe, UPTIME_EVENTS } from "./uptime.ts";

/** Bounds the time that a Pi spends on reading its log. A mesh with more events is measured over less than 30 days. */
const MAX_EVENTS = 3_000;

export type UptimeReportComponents = Pick<DeploymentsContext, "clock" | "nodes" | "roster"> &
  Pick<DeploymentsPorts, "eventLog">;

/** The uptime of every peer, according to this peer's event log. @throws MeshError if the log cannot be read */
export async function uptimeReport({
  clock,
  eventLog,
  nodes,
  roster,
}: UptimeReportComponents): Promise<UptimeReport> {
  const nowMs = clock.now();
  const { items, nextCursor } = await eventLog.query(
    { types: UPTIME_EVENTS, isLiveOnly: true },
    { limit: MAX_EVENTS },
  );
  const events = items.toReversed();
  const oldest = nextCursor === null ? eventLog.after(0, {}, 1)[0]?.event : events[0];
  const log = { observer: nodes.self, events, fromMs: oldest ? Date.parse(oldest.timestamp) : nowMs, nowMs };
  const peers = roster.all().filter(({ kind }) => kind === "peer");
  return {
    items: peers.map(({ createdAt, id, membership }) => ({
      node: id,
      ...observe(log, { id, joinedAtMs: Date.parse(createdAt), state: membership.state }),
    })),
  };
}

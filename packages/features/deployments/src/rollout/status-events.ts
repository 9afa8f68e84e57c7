import type { DeploymentsContext } from "../ports.ts";
import { compareRevisions, isSameRevision, type UnitStatus } from "./unit-status.ts";

/** `Pending` and `Applying` last only a moment, and every change passes through them. */
const REPORTED_STATES: ReadonlySet<string> = new Set(["Progressing", "Available", "Degraded"]);

export interface StatusEventsComponents {
  readonly events: Pick<DeploymentsContext["events"], "emit">;
  readonly nodes: Pick<DeploymentsContext["nodes"], "self">;
}

/** Emits the events for the change between two statuses of a unit. Either is undefined while there is no unit. */
export function emitChanges(
  { events, nodes }: StatusEventsComponents,
  unit: { readonly cluster: string; readonly deployment: string },
  before: UnitStatus | undefined,
  after: UnitStatus | undefined,
): void {
  const node = nodes.self;
  const { failure, revision } = after ?? {};
  if (failure?.cluster === unit.cluster && !isSameRevision(before?.failure?.revision, failure.revision)) {
    const data = { ...unit, revision: failure.revision.number, message: failure.message };
    events.emit("deployments.revision.failed", { node, data });
  }
  if (after === undefined || !revision) {
    if (before?.revision) events.emit("deployments.unit.removed", { node, data: unit });
    return;
  }
  const data = { ...unit, revision: revision.number };
  if (!isSameRevision(before?.revision, revision)) {
    const from = before?.revision;
    if (from && compareRevisions(from, revision) > 0)
      events.emit("deployments.revision.rolled-back", { node, data: { ...data, from: from.number } });
    else events.emit("deployments.revision.started", { node, data });
  }
  if (after.state !== before?.state && REPORTED_STATES.has(after.state)) {
    events.emit("deployments.state.changed", {
      node,
      data: { ...data, state: after.state, message: after.message },
    });
  }
}

import type { Arrival } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";

const SAME_CONNECTION =
  "The confirmation arrived over a connection that was opened before the trial: try again";
const INDIRECT =
  "The confirmation came through a proxy or from the machine itself, which does not prove that others can connect: confirm from another machine, using the node's own address";

/** The trial is still running, and can be confirmed over another connection. */
export class TrialStillOpen extends MeshError {}

/**
 * A firewall keeps existing connections open, so only a new one proves that users can still connect.
 *
 * @param arrival how the confirmation arrived
 * @param triedMs when the rules were applied, by the monotonic clock
 * @throws TrialStillOpen
 */
export function requireNewConnection(arrival: Arrival | undefined, triedMs: number): void {
  if (arrival === undefined || arrival.isIndirect) throw new TrialStillOpen("FAILED_PRECONDITION", INDIRECT);
  if (arrival.connectedMs <= triedMs) throw new TrialStillOpen("ABORTED", SAME_CONNECTION);
}

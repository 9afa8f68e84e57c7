import { awaitOperation } from "@pi-controller/apps/cli";
import { type Caller, exitCodes, type Terminal, workFailed } from "@pi-controller/cli-kit";
import type { OperationView } from "@pi-controller/operations/contract";
import { MeshError } from "@pi-controller/schema";

/** Shows an operation's progress until it ends. @throws MeshError unless it succeeds; CANCELLED on Ctrl-C */
export async function finishOperation(
  started: OperationView,
  client: Caller,
  terminal: Terminal,
): Promise<void> {
  const { code, operation } = await awaitOperation({ client, terminal }, started, true);
  if (code === exitCodes.interrupted) throw new MeshError("CANCELLED", "Stopped waiting");
  if (code !== exitCodes.done) throw workFailed(operation.problem?.message ?? "It was cancelled");
}

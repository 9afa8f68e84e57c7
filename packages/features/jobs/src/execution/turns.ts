// "N nodes at a time" without a coordinator: the targets form N lanes, and each node waits for those before it in its lane.
import { isGone } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { Wakeup } from "../job-loops.ts";
import type { Members } from "../members.ts";
import type { Status } from "../messages.ts";
import type { AcceptedJob } from "../model/definition.ts";
import type { SchedulerContext } from "../ports.ts";
import type { SchedulerRpc } from "../scheduler-rpc.ts";

/** A node says when it has finished; this only makes up for a lost message. */
const POLL_MS = 3_000;
/** How long to wait for a node that has not begun its part, or does not answer. */
const PATIENCE_MS = 30_000;

export interface TurnComponents extends Pick<SchedulerContext, "clock" | "membership" | "nodes"> {
  readonly members: Members;
  readonly peers: Pick<SchedulerRpc, "tryAsk">;
}

export interface Turn {
  readonly job: AcceptedJob;
  readonly slot: number;
  /** Woken by reports about the job, and by changes of membership. */
  readonly wakeup: Wakeup;
  readonly onBlocked: (reason: string) => void;
}

/** Resolves when it is this node's turn. @throws the signal's reason */
export async function awaitTurn(components: TurnComponents, turn: Turn, signal: AbortSignal): Promise<void> {
  const { members, nodes } = components;
  const { maxParallel } = turn.job.spec;
  if (maxParallel === undefined) return;
  const targets = members.targetsOfJob(turn.job);
  for (let index = targets.indexOf(nodes.self) - maxParallel; index >= 0; index -= maxParallel) {
    const node = targets[index];
    // A node that has had its turn has waited for those before it.
    if (node !== undefined && (await awaitNode(components, turn, node, signal))) return;
  }
}

/** @returns true once the node has had its turn; false if it takes no part */
async function awaitNode(
  { clock, membership, nodes, peers }: TurnComponents,
  { job, onBlocked, slot, wakeup }: Turn,
  node: NodeId,
  signal: AbortSignal,
): Promise<boolean> {
  let patientUntilMs = clock.monotonic() + PATIENCE_MS;
  while (!isGone(membership, node) && clock.monotonic() < patientUntilMs) {
    const status = await peers.tryAsk(node, "jobs.status", { job: job.id }, signal);
    const part = status && partOf(status, slot);
    if (part === "done" || part === "none") return part === "done";
    if (part === "busy") patientUntilMs = clock.monotonic() + PATIENCE_MS;
    onBlocked(`waiting for ${nodes.nameOf(node)} to finish`);
    await wakeup.sleep(POLL_MS, signal);
  }
  return false;
}

/** @returns undefined if the node has not got to the slot yet */
function partOf({ progress, runs }: Status, slot: number): "busy" | "done" | "none" | undefined {
  if (runs.some((run) => run.slot <= slot && run.endedAt === null)) return "busy";
  if (runs.some((run) => run.slot >= slot && run.startedAt !== null)) return "done";
  return progress.latest?.slot === slot || (slot > 0 && progress.cursorMs >= slot) ? "none" : undefined;
}

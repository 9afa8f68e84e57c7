import { type Caller, exitCodes, type Terminal, tolerateOutages } from "@pi-controller/cli-kit";
import type { Clock } from "@pi-controller/runtime";
import {
  type AppliedDeployment,
  type DeploymentSummary,
  getDeployment,
  type UnitView,
} from "../contract/index.ts";
import { lines, logHint, readyText } from "./texts.ts";

const POLL_INTERVAL_MS = 1_000;

export interface Waiting {
  readonly client: Caller;
  readonly clock: Pick<Clock, "monotonic">;
  /** Unlike a clock's timers, this must keep the process alive. */
  readonly sleep: (delayMs: number) => Promise<void>;
  readonly terminal: Pick<Terminal, "note">;
  readonly signal: AbortSignal;
}

type Rollout = Pick<AppliedDeployment, "id" | "revision">;

/**
 * Reports each change in the clusters, until every rollout has ended or the time is up.
 *
 * @returns the exit code: 0 only if all revisions are rolled out and available
 */
export async function waitForRollouts(
  waiting: Waiting,
  rollouts: readonly Rollout[],
  timeoutMs: number,
): Promise<number> {
  const untilMs = waiting.clock.monotonic() + timeoutMs;
  const outcomes: boolean[] = [];
  for (const rollout of rollouts) outcomes.push(await waitForRollout(waiting, rollout, untilMs));
  return outcomes.every(Boolean) ? exitCodes.done : exitCodes.failed;
}

async function waitForRollout(
  { client, clock, signal, sleep, terminal }: Waiting,
  rollout: Rollout,
  untilMs: number,
): Promise<boolean> {
  const { id } = rollout;
  const read = tolerateOutages(() => client.call(getDeployment, { id }, { signal }));
  const shown = new Map<string, string>();
  for (;;) {
    const view = await read();
    const outcome = outcomeOf(view, rollout);
    for (const unit of view.status.units) {
      const text = unitText(unit);
      if (shown.get(unit.cluster) !== text) terminal.note(lines(`${id} in ${unit.cluster}: ${text}`));
      shown.set(unit.cluster, text);
    }
    if (outcome !== undefined) {
      terminal.note(lines(outcome.text, ...view.status.units.map(logHint)));
      return outcome.isSuccess;
    }
    if (clock.monotonic() >= untilMs) {
      terminal.note(lines(`Stopped waiting for ${id}, but the rollout continues. ${view.status.summary}`));
      return false;
    }
    await sleep(POLL_INTERVAL_MS);
  }
}

/** @returns undefined while the rollout goes on */
function outcomeOf(
  { revision, status }: DeploymentSummary,
  rollout: Rollout,
): { isSuccess: boolean; text: string } | undefined {
  const { id } = rollout;
  if (revision === null) return { isSuccess: false, text: `${id} was deleted` };
  if (revision.number > rollout.revision)
    return {
      isSuccess: false,
      text: `${revision.createdBy} replaced ${id} with revision ${revision.number}`,
    };
  // After a failover, the answer may come from a node that does not have the revision yet.
  if (revision.number < rollout.revision || !status.isSettled) return undefined;
  const isSuccess = status.state === "Available" && status.rollout === "complete";
  const address = isSuccess && status.urls ? ` Open ${status.urls.join(" or ")}` : "";
  return { isSuccess, text: `${id}: ${status.summary}${address}` };
}

function unitText({ functions, message, revision, state, store }: UnitView): string {
  const ready = readyText([...functions, ...(store === null ? [] : [store])], [{ state }]);
  const facts = [state, revision !== null && `revision ${revision}`, ready && `${ready} ready`];
  return [facts.filter(Boolean).join(", "), state !== "Available" && message].filter(Boolean).join(". ");
}

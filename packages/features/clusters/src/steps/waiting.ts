import { type KubeClient, KubeError, withKube } from "@pi-controller/kube";
import { type StepContext, StepFailure } from "@pi-controller/operations";
import { pollPauseMs, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ClustersComponents } from "../ports.ts";

/** Most waits end sooner, and their reasons would only flicker. */
const EXPLAIN_AFTER_MS = 3_000;

/** Reports why a step is waiting, whenever the reason changes. */
function waitReporter({ report }: StepContext): (reason: string, waitedMs: number) => void {
  let reported: string | undefined;
  return (reason, waitedMs) => {
    if (reason === reported || waitedMs < EXPLAIN_AFTER_MS) return;
    reported = reason;
    report(`Still waiting: ${reason}`);
  };
}

/**
 * Polls until a condition holds, and tells the user what is missing meanwhile.
 *
 * @param look returns a description of what is still missing, without secrets, or undefined when done; an error ends the wait
 * @throws StepFailure with the last description after the timeout; the signal's reason
 */
export async function waitUntil(
  context: StepContext,
  timeoutMs: number,
  advice: string,
  look: () => Promise<string | undefined>,
): Promise<void> {
  const { clock, signal } = context;
  const explain = waitReporter(context);
  const startedMs = clock.monotonic();
  for (;;) {
    signal.throwIfAborted();
    const missing = await look();
    if (missing === undefined) return;
    const waitedMs = clock.monotonic() - startedMs;
    if (waitedMs >= timeoutMs) {
      const minutes = Math.round(timeoutMs / 60_000);
      const time = minutes < 2 ? `${Math.round(timeoutMs / 1_000)} seconds` : `${minutes} minutes`;
      throw new StepFailure(`${missing} (timed out after ${time})`, { advice });
    }
    explain(missing, waitedMs);
    await sleep(clock, Math.min(pollPauseMs(waitedMs), timeoutMs - waitedMs), signal);
  }
}

/** On a slow card, a restarting server is down for a minute or two. */
const AWAY_FOR_MS = 5 * 60_000;

/**
 * Like `withKube`, but retries while this server's API restarts or etcd elects a leader.
 *
 * @param work is repeated from the start after each transient failure
 * @throws StepFailure if the API refuses, or stays unreachable
 */
export async function withKubeRetries<T>(
  host: ClustersComponents["host"],
  context: StepContext,
  work: (kube: KubeClient) => Promise<T>,
): Promise<T> {
  const { clock, signal } = context;
  const explain = waitReporter(context);
  const startedMs = clock.monotonic();
  const waitedMs = () => clock.monotonic() - startedMs;
  for (;;) {
    signal.throwIfAborted();
    try {
      return await withKube(host, work);
    } catch (error) {
      if (!(error instanceof KubeError || error instanceof MeshError)) throw error;
      const mayPass = error instanceof MeshError || error.status === 0 || error.status >= 500;
      if (!mayPass || waitedMs() > AWAY_FOR_MS) {
        const advice = "Make sure that K3s is running on this node, then try again.";
        throw new StepFailure(error.message, { advice, retryable: mayPass }, { cause: error });
      }
      explain(error.message, waitedMs());
    }
    await sleep(clock, pollPauseMs(waitedMs()), signal);
  }
}

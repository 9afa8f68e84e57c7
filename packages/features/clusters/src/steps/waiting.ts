import { type KubeClient, KubeError, withKube } from "@pi-controller/kube";
import { type StepContext, StepFailure } from "@pi-controller/operations";
import { pollPauseMs, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ClustersComponents } from "../ports.ts";

/**
 * Looks again and again until something is as it should be.
 *
 * @param look returns what is still missing, for people, or undefined when all is well; what it throws ends the wait
 * @throws StepFailure of the last thing that was missing when the time is over; the signal's reason
 */
export async function waitUntil(
  { clock, signal }: StepContext,
  timeoutMs: number,
  advice: string,
  look: () => Promise<string | undefined>,
): Promise<void> {
  const startedMs = clock.monotonic();
  for (;;) {
    signal.throwIfAborted();
    const missing = await look();
    if (missing === undefined) return;
    const waitedMs = clock.monotonic() - startedMs;
    if (waitedMs >= timeoutMs) {
      const minutes = Math.round(timeoutMs / 60_000);
      const time = minutes < 2 ? `${Math.round(timeoutMs / 1_000)} seconds` : `${minutes} minutes`;
      throw new StepFailure(`${missing}, after ${time}`, { advice });
    }
    await sleep(clock, Math.min(pollPauseMs(waitedMs), timeoutMs - waitedMs), signal);
  }
}

/** A server that restarts is away for a minute or two on a slow card. */
const AWAY_FOR_MS = 5 * 60_000;

/**
 * As `withKube`, for steps: the API of this server may be restarting, or its etcd choosing a leader.
 *
 * @param work is done again from the start after each failure that can pass
 * @throws StepFailure when the API refuses, or stays away
 */
export async function withSteadyKube<T>(
  host: ClustersComponents["host"],
  { clock, signal }: StepContext,
  work: (kube: KubeClient) => Promise<T>,
): Promise<T> {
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
    }
    await sleep(clock, pollPauseMs(waitedMs()), signal);
  }
}

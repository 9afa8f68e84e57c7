import type { Clock } from "@pi-controller/runtime";
import { Topics } from "../topics.ts";
import type { BrokerSession, ConnectBroker, ConnectOptions } from "./broker.ts";

export interface SessionOptions extends ConnectOptions {
  readonly node: string;
  readonly timeoutMs: number;
}

/**
 * Connects, checks that the broker accepts messages to our topics, and subscribes. `AccessCheck` finds what a broker does not report.
 *
 * @throws MeshError UNAVAILABLE, with the cause in words
 */
export async function openSession(
  { clock, connect }: { readonly clock: Clock; readonly connect: ConnectBroker },
  { node, timeoutMs, ...options }: SessionOptions,
): Promise<BrokerSession> {
  const topics = new Topics(options.settings);
  const failed = new AbortController();
  const timer = clock.setTimer(
    () => failed.abort(new Error(`it did not respond within ${timeoutMs / 1_000} seconds`)),
    timeoutMs,
  );
  try {
    const session = await connect({ ...options, signal: AbortSignal.any([options.signal, failed.signal]) });
    await session.probe(topics.heartbeat(node));
    await session.probe(topics.discoveryProbe);
    for (const filter of [
      topics.allConfigs,
      topics.discoveryProbe,
      topics.status("+"),
      topics.command("+"),
      topics.heartbeat(node),
    ]) {
      await session.subscribe(filter);
    }
    return session;
  } catch (error) {
    failed.abort(error);
    throw error;
  } finally {
    timer.cancel();
  }
}

// Email recipients whom the server deferred, as greylisting does. Each gets its own copies of the alerts in the journal, so
// that they survive a restart and hold up nobody else.
import { type BackoffOptions, backoffMs, errorMessage } from "@pi-controller/runtime";
import type { Destination } from "../channels/destination.ts";
import type { Alert } from "../contract/index.ts";
import type { AlertsContext } from "../ports.ts";
import { alertId } from "../sources/new-alert.ts";
import type { AlertState } from "./alert-state.ts";
import {
  enqueue,
  idsOf,
  type Journal,
  plainAlert,
  settle,
  withDelivery,
  withFailure,
  withoutIdleFailure,
  withRefusal,
} from "./journal.ts";
import { composeMessage, DEFAULT_LIMIT, nextBatch } from "./message.ts";
import { DENIED_RETRY, DeliveryError, type Receipt, type Transport } from "./transport.ts";

const RETRY: BackoffOptions = { initialMs: 10_000, maximumMs: 900_000, jitterFraction: 0.2 };
const GIVE_UP_MS = 24 * 3_600_000;

/** Records who missed the alerts of a delivered message, and queues them again for those who were only deferred. */
export function withReceipt(
  journal: Journal,
  alerts: readonly Alert[],
  receipt: Receipt,
  nowMs: number,
): Journal {
  const rejected = receipt.find(({ isDeferred }) => !isDeferred);
  const shown = rejected ?? receipt[0];
  if (shown === undefined) return journal;
  const copies = receipt
    .filter(({ isDeferred }) => isDeferred)
    .flatMap(({ address }) =>
      alerts.map((alert) => ({
        ...alert,
        id: alertId(alert.id, address),
        deferred: { id: alert.id, address, sinceMs: Math.round(nowMs) },
      })),
    );
  const recorded = rejected === undefined ? journal : withRefusal(journal, alerts, rejected.problem);
  return withFailure(enqueue(recorded, copies), shown.problem, nowMs);
}

export interface DeferralsComponents
  extends Pick<AlertsContext, "clock" | "nodes" | "now" | "random" | "timeZone"> {
  readonly state: Pick<AlertState, "journal" | "updateJournal">;
  readonly transport: Pick<Transport, "deliver">;
}

/** Retries one channel's deferred recipients, each with its own backoff. */
export class Deferrals {
  readonly #components: DeferralsComponents;
  #retries = new Map<string, { readonly attempts: number; readonly atMs: number }>();

  constructor(components: DeferralsComponents) {
    this.#components = components;
  }

  /** @returns a recipient whose next attempt is due */
  due(channel: string): string | undefined {
    const { clock, state } = this.#components;
    const addresses = new Set(
      state.journal(channel).waiting.flatMap(({ deferred }) => deferred?.address ?? []),
    );
    this.#retries = new Map(
      [...addresses].map((each) => [each, this.#retries.get(each) ?? this.#retryAfter(1)]),
    );
    return [...this.#retries].find(([, { atMs }]) => atMs <= clock.monotonic())?.[0];
  }

  /** Makes one attempt for one recipient, and records the result. */
  async retry(channel: string, destination: Destination, address: string): Promise<void> {
    const { nodes, now, state, transport } = this.#components;
    const update = (change: (journal: Journal) => Journal) => state.updateJournal(channel, change);
    const waiting = state.journal(channel).waiting.filter(({ deferred }) => deferred?.address === address);
    if (waiting.length === 0) return;
    if (destination.kind !== "email" || !destination.to.includes(address)) {
      return update((journal) => withoutIdleFailure(settle(journal, idsOf(waiting)), now()));
    }
    const timeZone = this.#components.timeZone();
    const batch = nextBatch(waiting, DEFAULT_LIMIT, timeZone);
    const message = composeMessage(batch.map(plainAlert), nodes.nameOf(nodes.self), 0, timeZone);
    try {
      await transport.deliver({ ...destination, to: [address] }, message);
      update((journal) => withDelivery(settle(journal, idsOf(batch)), message, now()));
    } catch (error) {
      const problem = errorMessage(error);
      const expired = waiting.filter(({ deferred }) => now() - (deferred?.sinceMs ?? 0) >= GIVE_UP_MS);
      const attempts = (this.#retries.get(address)?.attempts ?? 0) + 1;
      const isDenied = error instanceof DeliveryError && error.kind === "denied";
      this.#retries.set(address, this.#retryAfter(attempts, isDenied ? DENIED_RETRY : RETRY));
      update((journal) => withFailure(withRefusal(journal, expired, problem), problem, now()));
    }
  }

  #retryAfter(attempts: number, backoff: BackoffOptions = RETRY): { attempts: number; atMs: number } {
    const { clock, random } = this.#components;
    return { attempts, atMs: clock.monotonic() + backoffMs(attempts, backoff, random) };
  }
}

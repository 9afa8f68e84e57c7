import { randomUUID } from "node:crypto";
import { backoffMs, type Clock, type Random, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { MAX_LOCKS } from "../limits.ts";
import type { AcquireRequest, Lease } from "../locks.ts";
import type { ForeignLeases } from "../protocol/foreign-leases.ts";
import type { ReplyOf } from "../protocol/messages.ts";
import { newestNote } from "../protocol/notes.ts";
import { TokenClock } from "../protocol/tokens.ts";
import type { Transport } from "../protocol/transport.ts";
import { nodesOf } from "../protocol/voter-set.ts";
import type { Quorum, Round } from "./quorum.ts";
import { judgeAcquire } from "./tally.ts";
import type { Waiters } from "./waiters.ts";

interface AcquirerComponents {
  readonly clock: Clock;
  readonly random: Random;
  readonly foreign: ForeignLeases;
  readonly quorum: Quorum;
  readonly transport: Transport;
  readonly waiters: Waiters;
}

type Outcome =
  | { readonly result: "granted"; readonly lease: Lease }
  | { readonly result: "contended" }
  | { readonly result: "held"; readonly remainingMs: number }
  | { readonly result: "unavailable"; readonly error: MeshError };

/** Attempts in a row that may split the votes before the lock counts as held. */
const MAX_CONTENDED_ATTEMPTS = 6;
/** Ends those attempts sooner if each has to wait for a voter that is cut off. */
const MAX_CONTENDED_MS = 2_000;
const CONTENTION_BACKOFF = { initialMs: 8, maximumMs: 200, jitterFraction: 1 };
/** Waiters try again this often, in case a wake-up was lost. */
const POLL_MS = 1_000;

/** Acquires locks, in one round trip if they are free. */
export class Acquirer {
  readonly #components: AcquirerComponents;
  readonly #tokens: TokenClock;

  constructor(components: AcquirerComponents) {
    this.#components = components;
    this.#tokens = new TokenClock(components.clock);
  }

  /** See `Locks.acquire`. */
  async acquire(request: AcquireRequest): Promise<Lease | undefined> {
    const { clock, waiters } = this.#components;
    const deadlineMs = clock.monotonic() + request.waitMs;
    const waiter = request.waitMs > 0 ? waiters.join(request.name) : undefined;
    try {
      for (;;) {
        const outcome = await this.#contend(request);
        if (outcome.result === "granted") return outcome.lease;
        const leftMs = deadlineMs - clock.monotonic();
        if (waiter === undefined || leftMs <= 0) {
          if (outcome.result === "unavailable") throw outcome.error;
          return undefined;
        }
        const freeInMs = outcome.result === "held" ? Math.ceil(outcome.remainingMs) : POLL_MS;
        await waiter.sleep(Math.min(freeInMs, POLL_MS, Math.ceil(leftMs)), request.signal);
      }
    } finally {
      waiter?.leave();
    }
  }

  async #contend(request: AcquireRequest): Promise<Outcome> {
    const { clock, random } = this.#components;
    const giveUpAtMs = clock.monotonic() + MAX_CONTENDED_MS;
    for (let attempt = 1; ; attempt++) {
      request.signal?.throwIfAborted();
      const outcome = await this.#attempt(request).catch(unavailable);
      if (outcome.result !== "contended") return outcome;
      // The first failure is usually just a low token.
      if (attempt === 1) continue;
      if (attempt === MAX_CONTENDED_ATTEMPTS || clock.monotonic() >= giveUpAtMs) return outcome;
      await sleep(clock, backoffMs(attempt - 1, CONTENTION_BACKOFF, random), request.signal);
    }
  }

  async #attempt({ holder, name, signal, ttlMs, waitMs }: AcquireRequest): Promise<Outcome> {
    const { clock, foreign, quorum, transport } = this.#components;
    // Each round has a lease id of its own, so that withdrawing one never touches the next.
    let [id, token] = ["", 0];
    const withdraw = ({ replies, set }: Round<ReplyOf<"acquire">>) => {
      const nodes = nodesOf(set.voters).filter(
        (node) => (replies.get(node)?.result ?? "promised") === "promised",
      );
      transport.notify(transport.worthAsking(nodes, 0), { operation: "release", set, body: { name, id } });
    };
    const { verdict, ...round } = await quorum.poll({
      operation: "acquire",
      body: ({ generation }) => {
        this.#tokens.observe(foreign.highestToken);
        [id, token] = [newLeaseId(), this.#tokens.next(generation)];
        return { name, id, token, holder, ttlMs, isWaiting: waitMs > 0 };
      },
      judge: judgeAcquire,
      onReply: (reply) => {
        if ("token" in reply) this.#tokens.observe(reply.token);
      },
      onUndecided: withdraw,
    });
    // The voters may not know of those leases yet.
    if (verdict.result === "granted" && foreign.remainingMs > 0) {
      withdraw(round);
      throw recovering(foreign.remainingMs);
    }
    const validUntilMs = round.startedAtMs + ttlMs;
    if (verdict.result === "granted" && clock.monotonic() < validUntilMs && signal?.aborted !== true) {
      const notes = Array.from(round.replies.values(), (reply) => ("note" in reply ? reply.note : undefined));
      return {
        result: "granted",
        lease: { name, id, token, ttlMs, validUntilMs, note: newestNote(notes)?.text },
      };
    }
    withdraw(round);
    signal?.throwIfAborted();
    switch (verdict.result) {
      case "granted":
        throw new MeshError(
          "UNAVAILABLE",
          `The lock voters took longer than the TTL of ${ttlMs} ms to respond`,
        );
      case "recovering":
        throw recovering(verdict.remainingMs);
      case "full":
        throw new MeshError("RESOURCE_EXHAUSTED", `At most ${MAX_LOCKS} locks can be held at once`);
      case "held":
        return { result: "held", remainingMs: verdict.remainingMs };
      case "contended":
        return { result: "contended" };
    }
  }
}

/** Unguessable, because it lets anybody renew and release. Unlike `randomBytes`, `randomUUID` draws its entropy in batches. */
function newLeaseId(): string {
  return randomUUID().replaceAll("-", "");
}

function unavailable(error: unknown): Outcome {
  if (error instanceof MeshError && error.code === "UNAVAILABLE") return { result: "unavailable", error };
  throw error;
}

function recovering(remainingMs: number): MeshError {
  const message = `The lock voters are waiting for earlier leases to expire. Grants resume in ${Math.ceil(remainingMs / 1_000)} s`;
  return new MeshError("UNAVAILABLE", message, { retryAfterMs: Math.ceil(remainingMs) });
}

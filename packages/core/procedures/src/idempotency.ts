import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document/definitions";
import { BoundedCache, type Clock, SingleTimer } from "@pi-controller/runtime";
import { fieldError, MeshError } from "@pi-controller/schema";
import type { CallOrigin } from "./call-context.ts";

/** How long a key is bound to the first request that used it. */
export const KEY_LIFETIME_MS = 10 * 60_000;
const MAX_REMEMBERED = 10_000;
/** Beyond this total, the oldest results are dropped. Their keys stay, so that the requests do not run again. */
export const MAX_RESULT_BYTES = 8 * 1024 * 1024;

interface Run {
  readonly fingerprint: string;
  readonly startedMs: number;
  /** Undefined once the request has succeeded. */
  pending: Promise<unknown> | undefined;
}

/** Runs each request with an idempotency key once, even if it is repeated concurrently. */
export class Idempotency {
  readonly #clock: Pick<Clock, "monotonic" | "setTimer">;
  /** Oldest first. */
  readonly #runs = new Map<string, Run>();
  readonly #results = new BoundedCache<string, { readonly value: unknown }>({ maxBytes: MAX_RESULT_BYTES });
  /** Frees the memory when no further request comes. */
  readonly #sweep: SingleTimer;

  constructor(components: { readonly clock: Pick<Clock, "monotonic" | "setTimer"> }) {
    this.#clock = components.clock;
    this.#sweep = new SingleTimer(components.clock, () => {
      this.#prune();
      if (this.#runs.size > 0) this.#sweep.ensure(KEY_LIFETIME_MS);
    });
  }

  /**
   * @param request the request as plain JSON. Reusing a key for a different request is an error
   * @param run called synchronously, unless the request has run before. A failed request may be retried
   * @param isDone a result for which it returns false counts as a failure
   * @throws what `run` throws, and MeshError INVALID_ARGUMENT naming `Idempotency-Key`; ALREADY_EXISTS if the request has
   *   run, but its result was dropped
   */
  once<T>(
    origin: CallOrigin,
    request: unknown,
    run: () => Promise<T>,
    isDone: (result: T) => boolean = () => true,
  ): Promise<T> {
    const key = requestKeyOf(origin);
    if (key === null) return run();
    const fingerprint = hash("sha256", canonicalJson(request), "base64");
    this.#prune();
    const earlier = this.#runs.get(key);
    if (earlier !== undefined) {
      if (earlier.fingerprint !== fingerprint) throw keyReused();
      return (earlier.pending ?? this.#resultOf(key)) as Promise<T>;
    }
    const result = run();
    const entry: Run = { fingerprint, startedMs: this.#clock.monotonic(), pending: result };
    this.#runs.set(key, entry);
    this.#sweep.ensure(KEY_LIFETIME_MS);
    const settle = (done?: { readonly value: T }) => {
      if (this.#runs.get(key) !== entry) return;
      entry.pending = undefined;
      if (done === undefined) this.#runs.delete(key);
      else this.#results.set(key, done);
    };
    result.then(
      (value) => settle(isDone(value) ? { value } : undefined),
      () => settle(),
    );
    return result;
  }

  async #resultOf(key: string): Promise<unknown> {
    const result = this.#results.get(key);
    if (result !== undefined) return result.value;
    const message =
      "The request with this Idempotency-Key has already succeeded, but its result is no longer available";
    throw new MeshError("ALREADY_EXISTS", message);
  }

  #prune(): void {
    const nowMs = this.#clock.monotonic();
    for (const [key, { startedMs }] of this.#runs) {
      if (nowMs - startedMs < KEY_LIFETIME_MS && this.#runs.size <= MAX_REMEMBERED) return;
      this.#runs.delete(key);
      this.#results.delete(key);
    }
  }
}

/** Hashes user and key, so that a handler can find a request again after a restart. Null without a key. */
export function requestKeyOf({ requester, idempotencyKey }: CallOrigin): string | null {
  if (idempotencyKey === undefined) return null;
  const user = requester.userId ?? `name:${requester.userName}`;
  return hash("sha256", `${user}\0${idempotencyKey}`);
}

/** Derives the key of a nested call from the outer request's key. It is the same for every retry, on every peer. */
export function nestedKey(key: string, call: { readonly name: string; readonly input: unknown }): string {
  return hash("sha256", `${key}\0${canonicalJson(call)}`);
}

/** The error for a key that was used for a different request. */
export function keyReused(): MeshError {
  const message = "was already used for another request: choose a new one";
  return fieldError("Invalid request: Idempotency-Key", "Idempotency-Key", message);
}

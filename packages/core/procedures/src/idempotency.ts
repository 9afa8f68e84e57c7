import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document/definitions";
import type { Clock } from "@pi-controller/runtime";
import { fieldError, type MeshError } from "@pi-controller/schema";
import type { CallOrigin } from "./call-context.ts";

/** How long a key is bound to the first request that used it. */
export const KEY_LIFETIME_MS = 10 * 60_000;
const MAX_REMEMBERED = 10_000;

interface Run {
  readonly fingerprint: string;
  readonly result: Promise<unknown>;
  readonly startedMs: number;
}

/** Runs each request with an idempotency key once, even if it is repeated concurrently. */
export class Idempotency {
  readonly #clock: Pick<Clock, "monotonic">;
  /** Oldest first. */
  readonly #runs = new Map<string, Run>();

  constructor(components: { readonly clock: Pick<Clock, "monotonic"> }) {
    this.#clock = components.clock;
  }

  /**
   * @param request the request as plain JSON. Reusing a key for a different request is an error
   * @param run called synchronously, unless the request has run before. A failed request may be retried
   * @param isDone a result for which it returns false counts as a failure
   * @throws what `run` throws, and MeshError INVALID_ARGUMENT naming `Idempotency-Key`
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
    const nowMs = this.#clock.monotonic();
    this.#forget(nowMs);
    const earlier = this.#runs.get(key);
    if (earlier !== undefined) {
      if (earlier.fingerprint !== fingerprint) throw keyReused();
      return earlier.result as Promise<T>;
    }
    const result = run();
    const entry = { fingerprint, result, startedMs: nowMs };
    this.#runs.set(key, entry);
    const forget = () => {
      if (this.#runs.get(key) === entry) this.#runs.delete(key);
    };
    result.then((value) => {
      if (!isDone(value)) forget();
    }, forget);
    return result;
  }

  #forget(nowMs: number): void {
    for (const [key, { startedMs }] of this.#runs) {
      if (nowMs - startedMs < KEY_LIFETIME_MS && this.#runs.size < MAX_REMEMBERED) return;
      this.#runs.delete(key);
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

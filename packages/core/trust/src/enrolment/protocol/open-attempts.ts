import { RecentMap } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { toBase64Url } from "../../crypto/index.ts";
import type { Conversation } from "./transcript.ts";

/** Maximum time between two steps of an attempt. No step waits for a human. */
export const STEP_TIMEOUT_MS = 30_000;
/** A member normally has one attempt per pending node, and a second if a response was lost. */
const MAX_ATTEMPTS_PER_SOURCE = 4;
const MAX_ATTEMPTS = 64;

/** An attempt that a hello message started. Only its sender can continue it, with the nonce from the response. */
export interface OpenAttempt<State> {
  readonly conversation: Conversation;
  /** The source address, which has a limit on open attempts. */
  readonly source: string;
  readonly state: State;
  /** Monotonic. */
  readonly expiresMs: number;
}

/** A bounded set of open attempts. A source that opens too many loses its own oldest one first. */
export class OpenAttempts<State> {
  /** By nonce, least recently advanced first. */
  readonly #open = new RecentMap<string, OpenAttempt<State>>(MAX_ATTEMPTS);

  get size(): number {
    return this.#open.size;
  }

  open(conversation: Conversation, source: string, state: State, nowMs: number): void {
    for (const [key, { expiresMs }] of this.#open) if (nowMs >= expiresMs) this.#open.delete(key);
    const ofSource = [...this.#open.values()].filter((attempt) => attempt.source === source);
    const [oldest] = ofSource;
    if (oldest !== undefined && ofSource.length >= MAX_ATTEMPTS_PER_SOURCE) this.close(oldest.conversation);
    this.#put(conversation, source, state, nowMs);
  }

  /** Finds a peer's unexpired attempt by nonce. */
  find(from: NodeId, nonce: Uint8Array, nowMs: number): OpenAttempt<State> | undefined {
    const attempt = this.#open.get(toBase64Url(nonce));
    if (attempt === undefined || attempt.conversation.member !== from) return undefined;
    return nowMs < attempt.expiresMs ? attempt : undefined;
  }

  /** Whether any of the peer's unexpired attempts meets the condition. */
  some(from: NodeId, condition: (state: State) => boolean, nowMs: number): boolean {
    return [...this.#open.values()].some(
      ({ conversation, expiresMs, state }) =>
        conversation.member === from && nowMs < expiresMs && condition(state),
    );
  }

  /** Moves an attempt to its next state and renews its timeout. */
  advance({ conversation, source }: OpenAttempt<State>, state: State, nowMs: number): void {
    this.#put(conversation, source, state, nowMs);
  }

  close({ pendingNonce }: Conversation): void {
    this.#open.delete(toBase64Url(pendingNonce));
  }

  clear(): void {
    this.#open.clear();
  }

  #put(conversation: Conversation, source: string, state: State, nowMs: number): void {
    const attempt = { conversation, source, state, expiresMs: nowMs + STEP_TIMEOUT_MS };
    this.#open.set(toBase64Url(conversation.pendingNonce), attempt);
  }
}

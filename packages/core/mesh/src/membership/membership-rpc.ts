import { type Clock, type Logger, limitedLogger, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import { encodeJson } from "../json-payload.ts";
import type { Network } from "../network.ts";
import type { SelfReport } from "./local-member.ts";
import {
  compareAnswerSchema,
  compareSchema,
  decode,
  helpAnswerSchema,
  helpRequestSchema,
  MAX_VIEW_BYTES,
  ProbeCodec,
  type ProbeMessage,
  syncSchema,
  viewSchema,
} from "./messages.ts";

const PROBE = "membership.probe";
const INDIRECT_PROBE = "membership.indirect-probe";
const COMPARE = "membership.compare";
const SYNC = "membership.sync";

/** Even a late response is a sign of life. It may have waited for a stalled process, or behind a large transfer to another site. */
const PROBE_RESPONSE_TIMEOUT_MS = 15_000;
const SYNC_TIMEOUT_MS = 5_000;
/** Added to the helper's own timeout. */
const HELPER_MARGIN_MS = 1_000;
/** Limit on outstanding requests. Reaching it means that none are being answered, so more would not help. */
const MAX_WAITING = 512;
/** Rate-limits the log, because a peer that sends garbage sends a lot of it. */
const LOG_PERIOD_MS = 10_000;
/** Limit on concurrent indirect probes on behalf of other peers. */
const MAX_HELPING = 32;

/** One half of a view exchange: the buckets that differ, and the sender's view of their members. */
type SyncMessage = z.infer<typeof syncSchema>;
export type Comparison = z.infer<typeof compareSchema>;
export type ComparisonAnswer = z.infer<typeof compareAnswerSchema>;

/** Handlers for incoming requests. */
interface MembershipRpcHandlers {
  probed(from: NodeId, message: ProbeMessage): ProbeMessage;
  compared(from: NodeId, message: Comparison): ComparisonAnswer;
  synced(from: NodeId, message: SyncMessage): ProbeMessage;
  /** The probe to send on behalf of another peer. */
  helping(target: NodeId): ProbeMessage;
  helped(target: NodeId, answer: ProbeMessage): void;
}

/** `unsendable`: there is no connection. `silent`: no response, or an invalid one. */
export type Answer<T> = T | "unsendable" | "silent";

/** Sends and serves membership requests, converting between bytes and validated messages. */
export class MembershipRpc {
  readonly #network: Network;
  readonly #limitedLogger: Logger;
  readonly #probes = new ProbeCodec();
  #waiting = 0;
  #helping = 0;

  constructor(components: { readonly network: Network; readonly clock: Clock; readonly logger: Logger }) {
    this.#network = components.network;
    this.#limitedLogger = limitedLogger(components, LOG_PERIOD_MS);
  }

  /** Registers the request handlers. @returns the functions that unregister them */
  listen(handlers: MembershipRpcHandlers): Unsubscribe[] {
    return [
      this.#network.handle(PROBE, async ({ from, payload }) =>
        this.#probes.encode(handlers.probed(from, this.#probes.decode(from, payload))),
      ),
      this.#network.handle(COMPARE, async ({ from, payload }) =>
        encodeJson(handlers.compared(from, decode(compareSchema, payload))),
      ),
      this.#network.handle(SYNC, async ({ from, payload }) =>
        encodeJson(handlers.synced(from, decode(syncSchema, payload, MAX_VIEW_BYTES))),
      ),
      this.#network.handle(INDIRECT_PROBE, async ({ payload }) => {
        const { target, timeoutMs } = decode(helpRequestSchema, payload);
        return encodeJson({ report: await this.#help(target, timeoutMs, handlers) });
      }),
    ];
  }

  /** @param timeoutMs defaults to long enough for a late sign of life */
  probe(
    target: NodeId,
    message: ProbeMessage,
    timeoutMs = PROBE_RESPONSE_TIMEOUT_MS,
  ): Promise<Answer<ProbeMessage>> {
    const question = this.#probes.encode(message);
    return this.#ask(target, PROBE, question, timeoutMs, (answer) => this.#probes.decode(target, answer));
  }

  compare(peer: NodeId, message: Comparison): Promise<Answer<ComparisonAnswer>> {
    return this.#ask(peer, COMPARE, encodeJson(message), SYNC_TIMEOUT_MS, (answer) =>
      decode(compareAnswerSchema, answer),
    );
  }

  sync(peer: NodeId, message: SyncMessage): Promise<Answer<ProbeMessage>> {
    return this.#ask(peer, SYNC, encodeJson(message), SYNC_TIMEOUT_MS, (answer) =>
      decode(viewSchema, answer, MAX_VIEW_BYTES),
    );
  }

  /** Asks a helper to probe `target` within `timeoutMs`. */
  askHelper(
    helper: NodeId,
    target: NodeId,
    timeoutMs: number,
  ): Promise<Answer<{ report: SelfReport | null }>> {
    const question = encodeJson({ target, timeoutMs });
    return this.#ask(helper, INDIRECT_PROBE, question, timeoutMs + HELPER_MARGIN_MS, (answer) =>
      decode(helpAnswerSchema, answer),
    );
  }

  async #help(
    target: NodeId,
    timeoutMs: number,
    handlers: MembershipRpcHandlers,
  ): Promise<SelfReport | null> {
    if (this.#helping >= MAX_HELPING) {
      throw new MeshError("RESOURCE_EXHAUSTED", "This peer is already running too many indirect probes");
    }
    this.#helping++;
    try {
      const answer = await this.probe(target, handlers.helping(target), timeoutMs);
      if (typeof answer === "string") return null;
      handlers.helped(target, answer);
      return answer.report;
    } finally {
      this.#helping--;
    }
  }

  /** Uses no abort signal, which would cost more than it saves: a stopped peer ignores responses anyway. */
  async #ask<T>(
    peer: NodeId,
    method: string,
    question: Uint8Array,
    timeoutMs: number,
    read: (answer: Uint8Array) => T,
  ): Promise<Answer<T>> {
    if (this.#waiting >= MAX_WAITING) return "silent";
    this.#waiting++;
    try {
      return read(await this.#network.request(peer, method, question, { timeoutMs }));
    } catch (error) {
      const code = error instanceof MeshError ? error.code : undefined;
      if (code === "UNAVAILABLE") return "unsendable";
      if (code === "DEADLINE_EXCEEDED" || code === "CANCELLED") return "silent";
      this.#limitedLogger.warn({ peer, method, error }, "A membership request failed");
      return "silent";
    } finally {
      this.#waiting--;
    }
  }
}

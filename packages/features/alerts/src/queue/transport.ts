import type { BackoffOptions } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Destination } from "../channels/destination.ts";
import type { Message } from "./message.ts";

/** Port: delivers messages to a channel's receiver. The texts of its errors and receipts are for users, and contain no secrets. */
export interface Transport {
  /** @throws DeliveryError if nobody got the message */
  readonly deliver: (destination: Destination, message: Message) => Promise<Receipt>;
  /** Checks that the receiver accepts connections, without sending anything. @throws DeliveryError */
  readonly probe: (destination: Destination) => Promise<void>;
}

/** The email recipients who did not get a message that others got. */
export type Receipt = readonly MissedRecipient[];

export interface MissedRecipient {
  readonly address: string;
  /** Whether the server asked us to try again later. */
  readonly isDeferred: boolean;
  readonly problem: string;
}

/**
 * - `temporary`: the same message may succeed later, or may even have arrived.
 * - `refused`: the receiver will never accept this message, but may accept others.
 * - `unclear`: this message may be the cause, as when it crashes the receiver or a firewall objects to its words.
 * - `denied`: the credentials are wrong, and frequent attempts could get this address banned.
 */
export type FailureKind = "temporary" | "refused" | "unclear" | "denied";

/** For wrong credentials. fail2ban, for one, bans an address after five failed logins in ten minutes. */
export const DENIED_RETRY: BackoffOptions = { initialMs: 300_000, maximumMs: 1_800_000, jitterFraction: 0.2 };

export class DeliveryError extends MeshError {
  readonly kind: FailureKind;
  /** The pause that the receiver asked for. */
  readonly retryAfterMs: number | undefined;

  constructor(kind: FailureKind, message: string, retryAfterMs?: number) {
    super("UNAVAILABLE", message);
    this.kind = kind;
    this.retryAfterMs = retryAfterMs;
  }
}

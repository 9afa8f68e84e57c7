import { type Clock, plainAddress, RecentMap, senderOf } from "@pi-controller/runtime";
import { MeshError, requireNoWait } from "@pi-controller/schema";
import type { Keyring } from "../keys.ts";
import type { UserId } from "../statements/statements.ts";
import {
  type AttemptPolicy,
  type Attempts,
  afterFailure,
  failuresAt,
  penaltyMs,
  retryAfterMs,
} from "./attempts.ts";

const senderPolicy: AttemptPolicy = {
  free: 5,
  initialMs: 1_000,
  maximumMs: 15 * 60_000,
  forgetAfterMs: 60 * 60_000,
};
/** Failures for a user name never delay anyone by more than `maximumMs`. */
const userNamePolicy: AttemptPolicy = { ...senderPolicy, free: 10, maximumMs: 30_000 };
const keyringPolicy: AttemptPolicy = { ...senderPolicy, maximumMs: 5 * 60_000 };
const MAX_SENDERS = 4_096;
const MAX_USER_NAMES = 1_024;
const MAX_USERS = 256;

/** An allowed attempt. It counts as failed until reported otherwise, so that concurrent attempts all count. */
export interface LoginAttempt {
  /** Whether a failure of this attempt starts a lockout of the sender or the user name. */
  readonly locks: boolean;
  /** The password was right. */
  succeeded(): void;
  /** The password was not checked. */
  abandoned(): void;
}

/**
 * Limits login attempts per address, and per user name across all addresses.
 *
 * An address waits for its own failures. Failures from other addresses with the same user name only delay it briefly,
 * counted from its own last attempt, and its first attempt is always allowed. So an attacker with many addresses is
 * slow at each one, and cannot lock the owner out.
 *
 * A user who has logged in from an address before is counted separately there, so that neighbours in the same /64 do
 * not delay them. A correct password resets the user name's count but not the address's, or an attacker with an
 * account could keep clearing their own failures.
 */
export class LoginLimit {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #senders = new RecentMap<string, Attempts>(MAX_SENDERS);
  readonly #userNames = new RecentMap<string, Attempts>(MAX_USER_NAMES);
  /** Addresses with the user names that have logged in from there. */
  readonly #known = new RecentMap<string, true>(MAX_USER_NAMES);

  constructor(components: { readonly clock: Pick<Clock, "monotonic"> }) {
    this.#clock = components.clock;
  }

  /** @returns the attempt, or after how many ms one may be made */
  attempt(address: string, userName: string): LoginAttempt | { readonly retryAfterMs: number } {
    const nowMs = this.#clock.monotonic();
    const owner = `${userName} at ${plainAddress(address)}`;
    const sender = this.#known.get(owner) === true ? owner : senderOf(address);
    const ofSender = this.#senders.get(sender);
    const ofUserName = this.#userNames.get(userName);
    const forUserNameMs = penaltyMs(failuresAt(ofUserName, userNamePolicy, nowMs), userNamePolicy);
    const waitMs = Math.max(
      retryAfterMs(ofSender, senderPolicy, nowMs),
      ofSender === undefined ? 0 : ofSender.lastAtMs + forUserNameMs - nowMs,
    );
    if (waitMs > 0) return { retryAfterMs: Math.ceil(waitMs) };

    const failed = afterFailure(ofSender, senderPolicy, nowMs);
    const failedName = afterFailure(ofUserName, userNamePolicy, nowMs);
    this.#senders.set(sender, failed);
    this.#userNames.set(userName, failedName);
    return {
      locks: failed.failures === senderPolicy.free || failedName.failures === userNamePolicy.free,
      succeeded: () => {
        takeBack(this.#senders, sender);
        this.#userNames.delete(userName);
        this.#known.set(owner, true);
      },
      abandoned: () => {
        takeBack(this.#senders, sender);
        takeBack(this.#userNames, userName);
      },
    };
  }

  get size(): number {
    return this.#senders.size + this.#userNames.size + this.#known.size;
  }
}

/** Undoes one failure, keeping any that were counted in the meantime. */
function takeBack(counted: RecentMap<string, Attempts>, key: string): void {
  const attempts = counted.get(key);
  if (attempts === undefined) return;
  if (attempts.failures <= 1) counted.delete(key);
  else counted.set(key, { ...attempts, failures: attempts.failures - 1 });
}

export interface LimitedKeyringComponents {
  readonly clock: Pick<Clock, "monotonic">;
  readonly keyring: Keyring;
}

/**
 * Limits password confirmations, so that someone with a stolen session or token cannot guess the password. Logins are
 * limited by `LoginLimit`.
 */
export function limitedKeyring({ clock, keyring }: LimitedKeyringComponents): Keyring {
  const users = new RecentMap<UserId, Attempts>(MAX_USERS);

  return {
    unlockUser(name, password) {
      const unlock = () => keyring.unlockUser(name, password);
      return "id" in name ? limited(name.id, unlock) : unlock();
    },
    unlockAuthority: (user, password) => limited(user, () => keyring.unlockAuthority(user, password)),
  };

  async function limited<Key>(user: UserId, unlock: () => Promise<Key>): Promise<Key> {
    const nowMs = clock.monotonic();
    const attempts = users.get(user);
    requireNoWait(retryAfterMs(attempts, keyringPolicy, nowMs), "Too many wrong passwords: wait a moment");
    // Count the attempt as failed until it succeeds, so that concurrent attempts all count.
    users.set(user, afterFailure(attempts, keyringPolicy, nowMs));
    try {
      const key = await unlock();
      users.delete(user);
      return key;
    } catch (error) {
      if (!(error instanceof MeshError) || error.code !== "UNAUTHENTICATED") takeBack(users, user);
      throw error;
    }
  }
}

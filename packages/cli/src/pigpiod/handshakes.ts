import { type Clock, sleep } from "@pi-controller/runtime";
import type { Session } from "./session.ts";

/** What a connection has contributed to a handshake whose other half is still missing. */
type Step = "connected" | "read-bank" | "opened-notifications";

interface Unpaired {
  readonly connectedMs: number;
  step: Step;
  /** The handshake's reading of the levels, once it has begun. */
  refreshed?: Promise<void>;
}

/** A library opens its two connections within this time. */
const PAIR_WITHIN_MS = 1_000;
/** Node-RED reads the bank before its second connection is open. `pigs br1`, which has none, is delayed by this much. */
const PARTNER_WAIT_MS = 200;
const RECHECK_MS = 5;

/**
 * Recognises the bank read with which a pigpio library starts, which must not reserve every pin. Each library opens two
 * connections, and the protocol does not say which belong together.
 *
 * - Python reads the bank and then opens notifications, both on its second connection.
 * - C opens notifications on its second connection, and then reads the bank on the first.
 * - Node-RED sends the same as C, in either order.
 *
 * The levels are refreshed once for both halves, because the library and its subscription must start from the same ones.
 */
export class Handshakes {
  readonly #clock: Clock;
  readonly #refreshLevels: () => Promise<void>;
  readonly #unpaired = new Map<Session, Unpaired>();

  constructor(clock: Clock, refreshLevels: () => Promise<void>) {
    this.#clock = clock;
    this.#refreshLevels = refreshLevels;
  }

  add(session: Session): void {
    this.#unpaired.set(session, { connectedMs: this.#clock.monotonic(), step: "connected" });
  }

  delete(session: Session): void {
    this.#unpaired.delete(session);
  }

  /** Notes a session's bank read. @returns whether it is part of a handshake */
  async onBankRead(session: Session): Promise<boolean> {
    const own = this.#unpaired.get(session);
    if (own === undefined || session.commands > 1) return false;
    own.step = "read-bank";
    const partner = this.#pair(session, "opened-notifications");
    const deadlineMs = own.connectedMs + PARTNER_WAIT_MS;
    while (this.#unpaired.has(session) && this.#find(session, "connected") === undefined) {
      if (this.#clock.monotonic() >= deadlineMs) {
        this.#unpaired.delete(session);
        return false;
      }
      await sleep(this.#clock, RECHECK_MS);
    }
    await this.#refresh(partner ?? own);
    return true;
  }

  /** Notes that a session has opened notifications. */
  onNotifications(session: Session): Promise<void> {
    const own = this.#unpaired.get(session);
    if (own === undefined) return this.#refreshLevels();
    if (own.step === "read-bank") {
      this.#pair(session, "connected");
      return this.#refresh(own);
    }
    own.step = "opened-notifications";
    return this.#refresh(this.#pair(session, "read-bank") ?? own);
  }

  #refresh(first: Unpaired): Promise<void> {
    return (first.refreshed ??= this.#refreshLevels());
  }

  /** @returns the partner at that step, if there was one */
  #pair(session: Session, step: Step): Unpaired | undefined {
    const partner = this.#find(session, step);
    if (partner === undefined) return undefined;
    const state = this.#unpaired.get(partner);
    this.#unpaired.delete(session);
    this.#unpaired.delete(partner);
    return state;
  }

  #find(session: Session, step: Step): Session | undefined {
    const own = this.#unpaired.get(session);
    if (own === undefined) return undefined;
    return [...this.#unpaired].findLast(
      ([other, state]) =>
        other !== session &&
        state.step === step &&
        (step !== "connected" || other.commands === 0) &&
        Math.abs(state.connectedMs - own.connectedMs) <= PAIR_WITHIN_MS,
    )?.[0];
  }
}

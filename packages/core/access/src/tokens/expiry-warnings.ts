import { type Clock, type Service, SingleTimer } from "@pi-controller/runtime";
import type { Trust } from "@pi-controller/trust";
import { type ApiToken, credentialState } from "../authentication/principal.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** Days before the expiry, in ascending order. */
const WARNING_DAYS = [2, 14];
/** Long enough for a script that runs once a month. */
const IN_USE_MS = 35 * DAY_MS;

export interface ExpiryWarning {
  /** The token's id. */
  readonly token: string;
  readonly name: string;
  readonly userName: string;
  readonly expiresAt: string;
  /** Such as "14 days". It is the same on every node, so that their warnings become one alert. */
  readonly within: string;
}

export interface ExpiryWarningsComponents {
  readonly clock: Clock;
  readonly trust: Pick<Trust, "now" | "view">;
  readonly onExpiring: (warning: ExpiryWarning) => void;
}

interface Use {
  /** By the monotonic clock. A warning clears it, so that a token that has been replaced gets no second one. */
  readonly usedAtMs?: number;
  readonly warnedDays?: number;
}

/** Warns before an API token that is used on this node expires. Uses are kept in memory, to spare the card. */
export class ExpiryWarnings implements Service {
  readonly name = "token expiry warnings";
  readonly #components: ExpiryWarningsComponents;
  readonly #uses = new Map<string, Use>();
  readonly #timer: SingleTimer;
  #isStopped = false;

  constructor(components: ExpiryWarningsComponents) {
    this.#components = components;
    this.#timer = new SingleTimer(components.clock, () => {
      for (const [id, use] of this.#uses) this.#check(id, use);
    });
  }

  /** The timer starts with the first use. */
  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer.cancel();
  }

  noteUse(id: string): void {
    if (this.#isStopped) return;
    const use = { ...this.#uses.get(id), usedAtMs: this.#components.clock.monotonic() };
    this.#uses.set(id, use);
    this.#check(id, use);
  }

  #check(id: string, { usedAtMs = -Infinity, warnedDays }: Use): void {
    const { clock, onExpiring, trust } = this.#components;
    const nowMs = trust.now();
    const token = trust.view.apiTokens.get(id);
    if (token === undefined || credentialState(token, trust.view, nowMs) !== "valid") {
      this.#uses.delete(id);
      return;
    }
    this.#timer.ensure(HOUR_MS);
    const days = dueWarningDays(token, nowMs);
    if (days === undefined || days === warnedDays || clock.monotonic() - usedAtMs > IN_USE_MS) return;
    this.#uses.set(id, { warnedDays: days });
    const userName = trust.view.users.get(token.user)?.name ?? "";
    onExpiring({ token: id, name: token.name, userName, expiresAt: token.expiresAt, within: `${days} days` });
  }
}

/** Skips a warning that would be due as soon as the token is created. */
function dueWarningDays({ createdAt, expiresAt }: ApiToken, nowMs: number): number | undefined {
  return WARNING_DAYS.find((days) => {
    const dueMs = Date.parse(expiresAt) - days * DAY_MS;
    return Date.parse(createdAt) < dueMs && dueMs <= nowMs;
  });
}

import { type Clock, type Service, SingleTimer } from "@pi-controller/runtime";
import { DAY_MS, HOUR_MS } from "@pi-controller/schema";
import type { StatementOf, Trust } from "@pi-controller/trust";
import { credentialState } from "../authentication/principal.ts";

type Credential = StatementOf<"api-token" | "client-certificate">;

/** Days before the expiry, in ascending order. */
const WARNING_DAYS = [2, 14];
/** Long enough for a script that runs once a month. */
const IN_USE_MS = 35 * DAY_MS;
/** Requests within this time count as one use, so that a busy program does not pay for a check with each. */
const SAME_USE_MS = 1_000;

export interface ExpiryWarning {
  /** A token's id or a certificate's fingerprint. */
  readonly credential: string;
  readonly name: string;
  readonly userName: string;
  readonly expiresAt: string;
  /** For the owner. */
  readonly message: string;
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

/** Warns before an API token or client certificate that is used on this node expires. Uses are kept in memory, to spare the card. */
export class ExpiryWarnings implements Service {
  readonly name = "token expiry warnings";
  readonly #components: ExpiryWarningsComponents;
  readonly #uses = new Map<string, Use>();
  /** The latest warning about each credential. It outlasts the expiry, which locks the program out. */
  readonly #warnings = new Map<string, ExpiryWarning>();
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

  /** @param id a principal's `credentialId`. Those of other kinds of logins are ignored */
  noteUse(id: string): void {
    if (this.#isStopped || this.#find(id) === undefined) return;
    const earlier = this.#uses.get(id);
    const usedAtMs = this.#components.clock.monotonic();
    if (usedAtMs - (earlier?.usedAtMs ?? -Infinity) < SAME_USE_MS) return;
    const use = { ...earlier, usedAtMs };
    this.#uses.set(id, use);
    this.#check(id, use);
  }

  /** The warnings since the start whose credentials have been neither replaced nor revoked. */
  unresolved(): ExpiryWarning[] {
    return [...this.#warnings.values()].filter(({ credential }) => !this.#isResolved(credential));
  }

  #isResolved(id: string): boolean {
    const { trust } = this.#components;
    const { view } = trust;
    const old = this.#find(id);
    if (old === undefined || credentialState(old, view, trust.now()) === "revoked") return true;
    return [...view.apiTokens.values(), ...view.clientCertificates.values()].some((each) =>
      replaces(each, old),
    );
  }

  #find(id: string): Credential | undefined {
    const { apiTokens, clientCertificates } = this.#components.trust.view;
    return apiTokens.get(id) ?? clientCertificates.get(id);
  }

  #check(id: string, { usedAtMs = -Infinity, warnedDays }: Use): void {
    const { clock, onExpiring, trust } = this.#components;
    const nowMs = trust.now();
    const credential = this.#find(id);
    if (credential === undefined || credentialState(credential, trust.view, nowMs) !== "valid") {
      this.#uses.delete(id);
      return;
    }
    this.#timer.ensure(HOUR_MS);
    const days = dueWarningDays(credential, nowMs);
    if (days === undefined || days === warnedDays || clock.monotonic() - usedAtMs > IN_USE_MS) return;
    this.#uses.set(id, { warnedDays: days });
    const userName = trust.view.users.get(credential.user)?.name ?? "";
    const { expiresAt, kind, name } = credential;
    const message =
      `The ${kind === "api-token" ? "API token" : "client certificate"} ${name} of ${userName} is in use, and expires ` +
      `within ${days} days, on ${expiresAt.slice(0, 10)}. Give its program a new one. Jobs and rules that it has set up keep working`;
    const warning = { credential: id, name, userName, expiresAt, message };
    this.#warnings.set(id, warning);
    onExpiring(warning);
  }
}

/** A namesake from before the first warning belongs to another program, since the old credential stayed in use. */
function replaces({ createdAt, expiresAt, name, user }: Credential, old: Credential): boolean {
  const isNamesake = user === old.user && name === old.name;
  const lastsLonger = Date.parse(expiresAt) > Date.parse(old.expiresAt);
  return isNamesake && lastsLonger && dueWarningDays(old, Date.parse(createdAt)) !== undefined;
}

/** Skips a warning that would be due as soon as the credential is created. */
function dueWarningDays({ createdAt, expiresAt }: Credential, nowMs: number): number | undefined {
  return WARNING_DAYS.find((days) => {
    const dueMs = Date.parse(expiresAt) - days * DAY_MS;
    return Date.parse(createdAt) < dueMs && dueMs <= nowMs;
  });
}

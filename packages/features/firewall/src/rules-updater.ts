import type { Host, Listener } from "@pi-controller/hosts";
import {
  errorMessage,
  Reconciler,
  type ReconcilerComponents,
  type Service,
  SingleTimer,
} from "@pi-controller/runtime";
import type { FirewallRules } from "./contract/rules.ts";
import type { FirewallClient } from "./root/index.ts";

export interface RulesUpdaterComponents extends ReconcilerComponents {
  readonly host: Pick<Host, "listeners">;
  readonly root: Pick<FirewallClient, "changeFirewall" | "firewall" | "listeningTcpPorts">;
  /** Whether the root helper is available. */
  readonly hasRoot: () => boolean;
  /** Derives the rules that should apply now. */
  readonly rules: (kept: FirewallRules, sshPorts: readonly number[]) => FirewallRules;
  /** Called after every successful check. */
  readonly onChecked: () => Promise<void>;
}

/** How often to check whether the node's ports have changed. The check is cheap and needs no root. */
const FOLLOW_MS = 3_000;
/** How often to check whether sshd may have started or changed its port. */
const SSH_CHECK_MS = 30_000;
/** How often to reapply unchanged rules, in case something has flushed the kernel's tables. */
const REAPPLY_MS = 3_600_000;
/** How often to check whether a missing root helper has appeared. */
const HELPER_CHECK_MS = 60_000;
const RETRY = { initialMs: FOLLOW_MS, maximumMs: 60_000, jitterFraction: 0.2 } as const;

/** Updates this machine's rules, while its firewall is on, when it starts or stops using a port. */
export class RulesUpdater implements Service {
  readonly name = "firewall";
  readonly #components: RulesUpdaterComponents;
  readonly #checks: Reconciler;
  readonly #nextCheck: SingleTimer;
  /** sshd may listen on other ports than 22. */
  #sshPorts: readonly number[] = [];
  /** The listening ports of all programs at the last check for sshd. */
  #listening: string | undefined;
  #nextSshCheckMs = Number.NEGATIVE_INFINITY;
  /** The rules that were last applied, as JSON. */
  #applied: string | undefined;
  #appliedMs = 0;
  #failure: string | null | undefined;

  constructor(components: RulesUpdaterComponents) {
    this.#components = components;
    this.#checks = new Reconciler(components, {
      pass: () => this.#check(),
      failureMessage: "Failed to update the firewall rules",
      retry: RETRY,
    });
    this.#nextCheck = new SingleTimer(components.clock, () => this.#checks.trigger());
  }

  async start(): Promise<void> {
    this.#schedule(0);
  }

  async stop(): Promise<void> {
    this.#checks.stop();
    this.#nextCheck.cancel();
  }

  /** Why the rules could not be applied; null if they were, or the firewall is off; undefined before the first check. */
  get failure(): string | null | undefined {
    return this.#failure;
  }

  get sshPorts(): readonly number[] {
    return this.#sshPorts;
  }

  /** Lists the reachable programs, and remembers sshd's ports. */
  async listeners(): Promise<readonly Listener[]> {
    const listeners = await this.#components.host.listeners();
    this.#sshPorts = listeners
      .filter(({ program, protocol }) => program === "sshd" && protocol === "tcp")
      .map(({ port }) => port);
    return listeners;
  }

  /** Call this after a trial has begun. */
  resume(): void {
    this.#schedule(FOLLOW_MS);
  }

  /** Call this after the rules have been removed. */
  forget(): void {
    this.#applied = undefined;
    this.#failure = null;
  }

  #schedule(delayMs: number): void {
    if (!this.#checks.isStopped) this.#nextCheck.ensure(delayMs);
  }

  async #check(): Promise<void> {
    const { hasRoot, root, onChecked } = this.#components;
    const { kept, trying } = await root.firewall();
    try {
      if (kept !== null && trying === null) await this.#apply(kept);
      this.#failure = null;
    } catch (error) {
      this.#failure = errorMessage(error);
      throw error;
    }
    await onChecked();
    if (kept !== null || trying !== null) this.#schedule(FOLLOW_MS);
    // The mesh is told that the helper is missing, so it must also be told when the helper appears.
    else if (!hasRoot()) this.#schedule(HELPER_CHECK_MS);
  }

  /** Only root sees which program has a port, so the root helper is started only if the ports have changed. */
  async #followSshd(): Promise<void> {
    const { clock, root } = this.#components;
    if (clock.monotonic() < this.#nextSshCheckMs) return;
    const listening = (await root.listeningTcpPorts()).join();
    if (listening !== this.#listening) await this.listeners();
    this.#listening = listening;
    this.#nextSshCheckMs = clock.monotonic() + SSH_CHECK_MS;
  }

  async #apply(kept: FirewallRules): Promise<void> {
    const { clock, root } = this.#components;
    await this.#followSshd();
    const rules = this.#components.rules(kept, this.sshPorts);
    const text = JSON.stringify(rules);
    const nowMs = clock.monotonic();
    if (text === this.#applied && nowMs - this.#appliedMs < REAPPLY_MS) return;
    await root.changeFirewall(rules);
    this.#applied = text;
    this.#appliedMs = nowMs;
  }
}

import type { Host, Listener } from "@pi-controller/hosts";
import type { Clock, Logger, Service, Timer } from "@pi-controller/runtime";
import type { FirewallRules } from "./contract/rules.ts";
import type { FirewallClient } from "./root/index.ts";

export interface RulesUpdaterComponents {
  readonly host: Pick<Host, "listeners">;
  readonly root: Pick<FirewallClient, "changeFirewall" | "firewall">;
  /** Whether the root helper is available. */
  readonly hasRoot: () => boolean;
  /** Derives the rules that should apply now. */
  readonly rules: (kept: FirewallRules, sshPorts: readonly number[]) => FirewallRules;
  /** Called after every successful check. */
  readonly onChecked: () => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** How often to check whether the node's ports have changed. The check is cheap and needs no root. */
const FOLLOW_MS = 3_000;
/** How often to reapply unchanged rules, in case something has flushed the kernel's tables. */
const REAPPLY_MS = 3_600_000;
const RETRY_MS = 60_000;

/** Updates this machine's rules, while its firewall is on, when it starts or stops using a port. */
export class RulesUpdater implements Service {
  readonly name = "firewall";
  readonly #components: RulesUpdaterComponents;
  /** sshd may listen on other ports than 22. */
  #sshPorts: readonly number[] | undefined;
  /** The rules that were last applied, as JSON. */
  #applied: string | undefined;
  #appliedMs = 0;
  /** Keeps a lasting failure, such as a full disk, from being logged repeatedly. */
  #isFailing = false;
  /** The pending or running check; undefined while the firewall is off. */
  #timer: Timer | undefined;
  /** Whether a trial has begun since the last check started. */
  #isResumed = false;
  #isStopped = false;

  constructor(components: RulesUpdaterComponents) {
    this.#components = components;
  }

  async start(): Promise<void> {
    this.#isStopped = false;
    this.#schedule(0);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  get sshPorts(): readonly number[] {
    return this.#sshPorts ?? [];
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
    this.#isResumed = true;
    if (this.#timer === undefined) this.#schedule(FOLLOW_MS);
  }

  /** Call this after the rules have been removed. */
  forget(): void {
    this.#applied = undefined;
  }

  #schedule(delayMs: number): void {
    if (this.#isStopped) return;
    this.#timer = this.#components.clock.setTimer(() => void this.#follow(), delayMs);
  }

  /** Never rejects. */
  async #follow(): Promise<void> {
    const { hasRoot, root, logger, onChecked } = this.#components;
    let nextMs: number | undefined;
    this.#isResumed = false;
    try {
      const { kept, trying } = await root.firewall();
      if (kept !== null && trying === null) await this.#apply(kept);
      await onChecked();
      this.#isFailing = false;
      if (kept !== null || trying !== null || this.#isResumed) nextMs = FOLLOW_MS;
      // The mesh is told that the helper is missing, so it must also be told when it appears.
      else if (!hasRoot()) nextMs = RETRY_MS;
    } catch (error) {
      if (!this.#isFailing) logger.warn({ error }, "Failed to update the firewall rules");
      this.#isFailing = true;
      nextMs = RETRY_MS;
    }
    this.#timer = undefined;
    if (nextMs !== undefined) this.#schedule(nextMs);
  }

  async #apply(kept: FirewallRules): Promise<void> {
    const { clock, root } = this.#components;
    if (this.#sshPorts === undefined) await this.listeners();
    const rules = this.#components.rules(kept, this.sshPorts);
    const text = JSON.stringify(rules);
    const nowMs = clock.monotonic();
    if (text === this.#applied && nowMs - this.#appliedMs < REAPPLY_MS) return;
    await root.changeFirewall(rules);
    this.#applied = text;
    this.#appliedMs = nowMs;
  }
}

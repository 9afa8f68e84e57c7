import type { Host, Listener } from "@pi-controller/hosts";
import type { Clock, Logger, Service, Timer } from "@pi-controller/runtime";
import type { FirewallRules } from "./contract/rules.ts";
import type { FirewallClient } from "./root/index.ts";

export interface RulesFollowerComponents {
  readonly host: Pick<Host, "listeners">;
  readonly root: Pick<FirewallClient, "changeFirewall" | "firewall">;
  /** What the rules should be now. */
  readonly rules: (kept: FirewallRules, sshPorts: readonly number[]) => FirewallRules;
  /** Called each time that the rules are as they should be. */
  readonly onLooked: () => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** How often it is looked whether the node uses something else. That takes no root, and hardly any time. */
const FOLLOW_MS = 3_000;
/** Others can have emptied all tables of the kernel: that is seen to so often. */
const LOOK_AGAIN_MS = 3_600_000;
/** After what did not work. */
const RETRY_MS = 60_000;

/** Changes the rules of this machine, if it has any, when it begins or ceases to use a port. */
export class RulesFollower implements Service {
  readonly name = "firewall";
  readonly #components: RulesFollowerComponents;
  /** Of sshd, which need not be the usual one. */
  #sshPorts: readonly number[] | undefined;
  /** Rules that stand, as text; undefined until that was seen to. */
  #applied: string | undefined;
  #appliedMs = 0;
  /** Said once, as on a disk that is full. */
  #isFailing = false;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(components: RulesFollowerComponents) {
    this.#components = components;
  }

  async start(): Promise<void> {
    this.#isStopped = false;
    this.#later(0);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  get sshPorts(): readonly number[] {
    return this.#sshPorts ?? [];
  }

  /** Programs that listen for others; sshd is remembered. */
  async listeners(): Promise<readonly Listener[]> {
    const listeners = await this.#components.host.listeners();
    this.#sshPorts = listeners
      .filter(({ program, protocol }) => program === "sshd" && protocol === "tcp")
      .map(({ port }) => port);
    return listeners;
  }

  /** Somebody has removed the rules. */
  forget(): void {
    this.#applied = undefined;
  }

  #later(delayMs: number): void {
    if (this.#isStopped) return;
    this.#timer = this.#components.clock.setTimer(() => void this.#follow(), delayMs);
  }

  /** Never rejects. */
  async #follow(): Promise<void> {
    const { root, logger, onLooked } = this.#components;
    let nextMs = FOLLOW_MS;
    try {
      const { kept, trying } = await root.firewall();
      if (kept !== null && trying === null) await this.#apply(kept);
      await onLooked();
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing) logger.warn({ error }, "The firewall does not follow what this node uses");
      this.#isFailing = true;
      nextMs = RETRY_MS;
    }
    this.#later(nextMs);
  }

  async #apply(kept: FirewallRules): Promise<void> {
    const { clock, root } = this.#components;
    if (this.#sshPorts === undefined) await this.listeners();
    const rules = this.#components.rules(kept, this.sshPorts);
    const text = JSON.stringify(rules);
    const nowMs = clock.monotonic();
    if (text === this.#applied && nowMs - this.#appliedMs < LOOK_AGAIN_MS) return;
    await root.changeFirewall(rules);
    this.#applied = text;
    this.#appliedMs = nowMs;
  }
}

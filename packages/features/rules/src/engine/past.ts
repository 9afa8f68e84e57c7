import {
  type Outage,
  readSnapshot,
  resume,
  type Snapshot,
  strictestOf,
  type Verdict,
} from "@pi-controller/device-model/snapshot";
import type { Unsubscribe } from "@pi-controller/runtime";
import { MINUTE_MS } from "@pi-controller/schema";
import type { RulesComponents } from "../ports.ts";
import { type Duration, type RuleSnapshot, ruleSnapshotSchema } from "./snapshot.ts";

/** A shorter duration filters out noise, so it counts on only through a planned restart. */
export const MIN_RESUMED_DURATION_MS = 30_000;
/** A duration such as "dry for 24 hours" also outlasts gaps in its inputs, and longer outages. */
export const LONG_DURATION_MS = 60 * MINUTE_MS;
/** An outage of an hour, plus the hour by which `lastRanAtMs` can be early. */
const MAX_UNSEEN_MS = 120 * MINUTE_MS;
const REBOOT_MS = 10 * MINUTE_MS;

type Components = Pick<RulesComponents, "clock" | "devices" | "lastRanAtMs" | "now">;

interface Options {
  readonly snapshot: Snapshot;
  /** Whether the guard has kept at least one of the rule's outputs, together with this snapshot. */
  readonly carriesOn: boolean;
}

/** A rule's snapshot from before its start, and what may resume from it. */
export class Past {
  readonly carriesOn: boolean;
  /** As read at the start. After a boot its times may still leave out the outage; see `reread`. */
  readonly state: RuleSnapshot;
  readonly #components: Components;
  readonly #snapshot: Snapshot;

  constructor(components: Components, { carriesOn, snapshot }: Options) {
    this.#components = components;
    this.#snapshot = snapshot;
    this.carriesOn = carriesOn;
    this.state = this.reread();
  }

  get isFromOldCard(): boolean {
    return this.#snapshot.outage().cause === "old-card";
  }

  /** The longest that the rule can have been away, in ms. See `Outage.lengthMs`. */
  get unseenMs(): number | undefined {
    const { lastRanAtMs = 0, now } = this.#components;
    const { cause, lengthMs } = this.#snapshot.outage();
    const isExact = cause === "restart" || cause === "reboot";
    if (isExact || lengthMs === undefined || lengthMs === Infinity || lastRanAtMs > now()) return lengthMs;
    return Math.min(lengthMs, now() - lastRanAtMs);
  }

  /** The snapshot, with its times corrected by what is known about the outage now. */
  reread(): RuleSnapshot {
    return this.#snapshot.data === undefined ? {} : (readSnapshot(this.#snapshot, ruleSnapshotSchema) ?? {});
  }

  /** Whether all of these devices are as the rule left them. */
  hasKept(devices: readonly string[]): boolean {
    return this.carriesOn && devices.every((each) => this.#components.devices.handOver.wasKept(each));
  }

  /** Calls back when more may be known about the outage. */
  observe(listener: () => void): Unsubscribe {
    return this.#snapshot.observe(listener);
  }

  /** Whether work may go on that switches these outputs on again. */
  verdictOn(outputs: readonly string[]): Verdict {
    const resumeClass = strictestOf(["harmless", this.#components.devices.handOver.classOf(outputs)]);
    const outage: Outage = this.#snapshot.outage();
    // `lastRanAtMs` can come from a boot that was too short to start the rules, which is not proof enough for a pump.
    return resume(resumeClass === "harmless" ? { ...outage, lengthMs: this.unseenMs } : outage, resumeClass);
  }

  /** Whether a duration of this length may count on through this kind of outage. */
  mayCountOn(forMs: number): boolean {
    return this.carriesOn || forMs >= MIN_RESUMED_DURATION_MS || this.#snapshot.outage().cause === "restart";
  }

  /**
   * Since when a duration counts whose condition held before the outage, and holds again.
   *
   * @param device the contact or switch whose state it is about, if any
   * @returns a time on the monotonic clock; Infinity if it starts again; undefined while the length of the outage is unknown
   */
  startOf(pick: (snapshot: RuleSnapshot) => Duration | undefined, device?: string): number | undefined {
    const verdict = resume(this.#snapshot.outage(), "passive");
    if (verdict === "wait") return undefined;
    const { forMs = 0, sinceMs = Infinity } = pick(this.reread()) ?? {};
    const isLong = forMs >= LONG_DURATION_MS;
    const mayHaveEnded = (this.unseenMs ?? Infinity) > (isLong ? MAX_UNSEEN_MS : forMs + REBOOT_MS);
    if (verdict === "drop" || mayHaveEnded || !this.mayCountOn(forMs)) return Infinity;
    if (device === undefined) return sinceMs;
    if (!isLong && this.#wasCutOff(device)) return Infinity;
    return forMs < MIN_RESUMED_DURATION_MS ? sinceMs : Math.max(sinceMs, this.#lastChangeMs(device));
  }

  /** "The fan has run for a minute" must not count a time in which it stood still. */
  #wasCutOff(device: string): boolean {
    const { devices } = this.#components;
    const { reason, values } = devices.stateOf(device);
    return reason?.source === "restart" && values["on"] === 1 && devices.get(device)?.virtual !== true;
  }

  /** Another node's device may have changed and changed back while this node was off. */
  #lastChangeMs(device: string): number {
    const { clock, devices, now } = this.#components;
    const { changedAt, changedBy } = devices.stateOf(device);
    if (changedAt === undefined || changedBy?.type === "restart") return -Infinity;
    return clock.monotonic() - (now() - Date.parse(changedAt));
  }
}

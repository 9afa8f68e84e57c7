import { activeBlocks } from "@pi-controller/device-model";
import type { Verdict } from "@pi-controller/device-model/snapshot";
import { SingleTimer, Subscriptions } from "@pi-controller/runtime";
import { type Action, isOff } from "../contract/index.ts";
import { endOf, wasTakenOver } from "./effects.ts";
import type { Past } from "./past.ts";
import { relationsOf } from "./related-steps.ts";
import { type EngineComponents, outputProblem } from "./running-rule.ts";
import type { Progress } from "./snapshot.ts";

interface Components extends Pick<EngineComponents, "allSpecs" | "clock" | "devices" | "trust"> {
  readonly rule: string;
  readonly actions: readonly Action[];
  /** The run goes on: all of it if `progress` has effects, and otherwise only the end of its pause. */
  readonly onContinue: (progress: Progress) => void;
  readonly onDrop: (cause: string) => void;
  /** Called before `onDrop` if the outage has cost the run some of its work. */
  readonly onCutShort: () => void;
  /** The run is over but for its pause, which cannot end yet. */
  readonly onOverdue: (cause: string) => void;
}

export const RESTARTED = "Its node restarted before the last action";
export const STOPPED = "Its remaining actions ended when outputs were stopped";
export const OLD_CARD = "Its node started from an old copy of its card";

/** How long it waits for the time or its devices before it tells people. A pause goes on waiting afterwards. */
const REPORT_WAITING_AFTER_MS = 10 * 60_000;
/** A planned reboot begins with a stop of the outputs, which should not cause an alert. */
const REPORT_STOP_AFTER_MS = 2 * 60_000;

/** A run of actions whose outputs have gone safe, until it is known whether the run goes on. It switches nothing. */
export class Interruption {
  readonly #components: Components;
  readonly #subscriptions = new Subscriptions();
  readonly #timer: SingleTimer;
  readonly #patience: SingleTimer;
  readonly #outputs: readonly string[];
  /** Undefined during a stop. Clearing that must not start an output, so only the next peer can go on. */
  readonly #past: Past | undefined;
  /** Commands from this time on, by the monotonic clock, are newer than the run. */
  readonly #sinceMs: number;
  #progress: Progress;
  #wasOutputStopped = false;
  #hasEnded = false;

  constructor(components: Components, progress: Progress, past?: Past) {
    this.#components = components;
    this.#progress = progress;
    this.#past = past;
    this.#sinceMs = past === undefined ? components.clock.monotonic() : -Infinity;
    this.#outputs = [
      ...new Set(components.actions.flatMap((each) => (each.type === "set" ? each.device : []))),
    ];
    this.#timer = new SingleTimer(components.clock, () => void this.#check());
    this.#patience = new SingleTimer(components.clock, () => this.#onOverdue());
  }

  get isStopped(): boolean {
    return this.#past === undefined;
  }

  /** Whether more than its pause may yet go on. */
  get isWhole(): boolean {
    const isOvertaken = this.#outputs.some((each) => wasTakenOver(this.#components, each, this.#sinceMs));
    return this.#progress.effects !== undefined && !isOvertaken;
  }

  /** A new snapshot would make an outage of unknown length look short, so the next peer inherits only the pause of such a run. */
  snapshot(): Progress {
    const progress = { ...this.#progress, isInterrupted: true };
    return this.isStopped && this.isWhole ? progress : { ...progress, due: undefined, effects: undefined };
  }

  start(): void {
    const { devices, trust } = this.#components;
    // In a later turn, so that time rules have caught up on a missed "off" first.
    const check = (): void => this.#timer.set(0);
    this.#patience.set(this.isStopped ? REPORT_STOP_AFTER_MS : REPORT_WAITING_AFTER_MS);
    this.#subscriptions.add(this.#timer, this.#patience, devices.watch(this.#outputs, check));
    if (this.#past !== undefined)
      this.#subscriptions.add(this.#past.observe(check), trust.clock.observe(check));
    check();
  }

  /** From now on, at most its pause is finished. */
  reduceToPause(): void {
    this.#progress = { ...this.#progress, effects: undefined };
    this.#timer.set(0);
  }

  end(): void {
    this.#hasEnded = true;
    this.#subscriptions.end();
  }

  async #check(): Promise<void> {
    const { devices, onDrop } = this.#components;
    // Without pins there is no output to stop.
    const lastStopMs = await devices.handOver.lastStopMs().catch(() => 0);
    if (this.#hasEnded) return;
    if (lastStopMs >= this.#progress.startedAtMs || this.#hasOutlivedStop()) onDrop(STOPPED);
    else if (this.#past !== undefined) this.#decide(this.#past);
  }

  #decide(past: Past): void {
    const { clock, onContinue, onCutShort, onDrop } = this.#components;
    const { next, paused } = this.#progress;
    const verdict = this.#verdict(past);
    if (verdict === "wait") return;
    const { due, effects } = past.reread().progress ?? {};
    const hasWorkLeft = next !== undefined || endOf(effects) > clock.monotonic();
    if (verdict === "drop" && paused === undefined) onCutShort();
    if (verdict === "continue" && hasWorkLeft) onContinue({ ...this.#progress, due, effects });
    else if (paused === undefined) onDrop(RESTARTED);
    else if (this.#awaited() === undefined) onContinue({ ...this.#progress, effects: undefined });
  }

  /** The run needs all of its outputs, because one may be the valve that a pump depends on. */
  #verdict(past: Past): Verdict {
    if (!this.isWhole) return "drop";
    const { actions } = this.#components;
    const started = actions.flatMap((each) => (each.type === "set" && !isOff(each.value) ? each.device : []));
    const verdict = past.verdictOn(started);
    if (verdict !== "continue") return verdict;
    if (this.#outputs.some((each) => this.#isStarting(each))) return "wait";
    return started.some((each) => this.#wouldRefuse(each)) ? "drop" : "continue";
  }

  /** A block does not count if the run's own steps release it, as for a pump whose valves are closed. */
  #wouldRefuse(device: string): boolean {
    const { allSpecs, devices, rule } = this.#components;
    const spec = allSpecs().find(({ name }) => name === rule);
    const { waitsFor = [] } = spec ? relationsOf(this.#components, spec, { device, value: "on" }) : {};
    const isBlocked = activeBlocks(devices.stateOf(device).protection).some(
      (each) => !waitsFor.includes(each.rule),
    );
    return isBlocked || outputProblem(this.#components, device) !== undefined;
  }

  #isStarting(output: string): boolean {
    const { protection, status } = this.#components.devices.stateOf(output);
    return status !== "ok" || activeBlocks(protection).some(({ isUnknown }) => isUnknown === true);
  }

  /** The event that ends its pause. */
  #awaited(): string | undefined {
    const { devices, trust } = this.#components;
    const starting = this.#progress.paused?.find((device) => devices.stateOf(device).status === "unknown");
    return starting ?? (trust.clock.isKnown() ? undefined : "the time");
  }

  #onOverdue(): void {
    const { onDrop, onOverdue } = this.#components;
    const awaited = this.#awaited();
    this.reduceToPause();
    if (this.isStopped) onDrop(STOPPED);
    else if (awaited !== undefined) onOverdue(`Its node restarted, and it is still waiting for ${awaited}`);
  }

  /** A stop that is cleared was not the start of a reboot, so no later one may finish a run that began during it. */
  #hasOutlivedStop(): boolean {
    const statuses = this.#outputs.map((device) => this.#components.devices.stateOf(device).status);
    this.#wasOutputStopped ||= statuses.includes("stopped");
    return (
      this.isStopped && this.#wasOutputStopped && !statuses.includes("stopped") && statuses.includes("ok")
    );
  }
}

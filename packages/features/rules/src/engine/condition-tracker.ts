import { describeSeconds, isDeviceName } from "@pi-controller/device-model";
import { Formulas, type NumberInput } from "@pi-controller/device-model/formula-input";
import { FIRST_VALUE_WITHIN_MS, Input } from "@pi-controller/device-model/input";
import { SingleTimer, Subscriptions } from "@pi-controller/runtime";
import {
  type ConditionPart,
  childrenOf,
  conditionOf,
  type ExplainedPart,
  formulasOf,
  isWindow,
  type RuleFormula,
  type RuleSpec,
} from "../contract/index.ts";
import { describeCondition, labelOf } from "../describe-condition.ts";
import type { RulesComponents } from "../ports.ts";
import { LONG_DURATION_MS, type Past } from "./past.ts";
import {
  DevicePredicate,
  type Predicate,
  type Truth,
  type WindowComponents,
  WindowPredicate,
} from "./predicates.ts";
import type { Duration, RuleSnapshot } from "./snapshot.ts";
import type { TimeTriggers } from "./time-triggers.ts";

export interface TrackerComponents extends WindowComponents, Pick<RulesComponents, "clock" | "devices"> {
  /** Without it, windows are only looked at when something else changes. */
  readonly times?: Pick<TimeTriggers, "follow">;
  /** Without it, no values are put into texts. */
  readonly authorMaySee?: (device: string) => boolean;
}

/**
 * A longer gap in an alarm's inputs is reported. Its durations continue through a shorter one, such as a restart of a sensor's
 * node; otherwise a sensor that keeps dropping out would never raise it. So do the long durations of any rule.
 */
export const ALARM_GAP_MS = 5 * 60_000;

interface Part extends ConditionPart {
  readonly children: readonly Part[];
  readonly predicate: Predicate | undefined;
  truth: Truth;
  /** Since when it would hold without its duration, by the monotonic clock. */
  sinceMs?: number | undefined;
  /** Whether it was false before that, and not unknown. */
  sawStart?: boolean;
  /** While it is unknown: the `sinceMs` that it gets back if it holds again before `untilMs`. */
  gap?: { readonly sinceMs: number; readonly untilMs: number } | undefined;
  /** The last known length of its duration. */
  forMs?: number | undefined;
  /** Its duration from before an outage, until that continues or is known not to. */
  inherited?: { readonly duration: Duration; readonly startMs: () => number | undefined } | undefined;
}

/**
 * Follows a rule's `if` or `while`, and the formulas in its values, durations and texts. It uses three-valued logic: a part that is
 * unknown makes the whole unknown only if the other parts do not settle it.
 */
export class ConditionTracker {
  readonly #components: TrackerComponents;
  readonly #spec: RuleSpec;
  readonly #onUpdate: () => void;
  readonly #inputs = new Map<string, Input>();
  readonly #formulas: Formulas;
  readonly #ofActions: readonly RuleFormula[];
  /** Kept apart, since a value that is missing from a text must not stop the alert. */
  readonly #texts: Formulas;
  readonly #windows: WindowPredicate[] = [];
  readonly #subscriptions = new Subscriptions();
  readonly #timer: SingleTimer;
  #root: Part | undefined;
  #isRunning = false;
  #nextDurationEndMs = Infinity;
  #isCatchingUp = false;
  #offDelaySeconds = 0;

  /** @param onUpdate called whenever the result or a value may have changed, but not during `start` */
  constructor(components: TrackerComponents, spec: RuleSpec, onUpdate: () => void) {
    this.#components = components;
    this.#spec = spec;
    this.#onUpdate = onUpdate;
    this.#timer = new SingleTimer(components.clock, () => this.#update());
    const {
      action = [],
      condition = [],
      "off-delay": offDelay = [],
      text = [],
    } = Object.groupBy(formulasOf(spec), ({ role }) => role);
    const options = {
      isFirst: spec.block !== undefined,
      staleAfterSeconds: spec.staleAfterSeconds,
      onUpdate: () => this.#update(),
    };
    this.#ofActions = action;
    this.#formulas = new Formulas(components, [...condition, ...action, ...offDelay], options);
    this.#texts = new Formulas(components, text, options);
  }

  /** A formula that has become unknown keeps its last value here. */
  get offDelaySeconds(): number {
    return this.#offDelaySeconds;
  }

  /** Whether a value in an alert has yet to arrive or to time out. */
  get isTextStarting(): boolean {
    return this.#texts.isStarting;
  }

  get #allInputs(): NumberInput[] {
    return [...this.#inputs.values(), ...this.#formulas.inputs];
  }

  /** The last result. True for a rule without a condition; unknown instead of true while a value to set is missing. */
  get truth(): Truth {
    const truth = this.#root === undefined || this.#root.truth;
    const lacksValue = this.#ofActions.some((use) => this.#formulas.get(use)?.value === undefined);
    return truth === true && lacksValue ? undefined : truth;
  }

  /** Whether a device has yet to deliver its first value or to time out. */
  get isStarting(): boolean {
    return this.#allInputs.some(({ problem, value }) => value === undefined && problem === undefined);
  }

  get hasLostInput(): boolean {
    return this.lostInput !== undefined;
  }

  /** Why a device cannot be read. */
  get lostInput(): string | undefined {
    return this.#allInputs.find(({ problem }) => problem !== undefined)?.problem;
  }

  /** Whether a duration runs that began with a start or after a gap, so that it might really be over already. */
  get isCatchingUp(): boolean {
    return this.#isCatchingUp;
  }

  /** Why a part is unknown, even if the whole is not. */
  get problem(): string | undefined {
    return [...this.#allInputs, ...this.#windows].find(({ problem }) => problem !== undefined)?.problem;
  }

  /** In ms since 1970; infinite if there is none within a week. */
  get nextWindowChangeMs(): number {
    return Math.min(...this.#windows.map(({ changesAtMs = Infinity }) => changesAtMs));
  }

  /** Whether it holds, and not merely because a start or a gap has reset a duration under a `not`. */
  get hasBegun(): boolean {
    return this.#truthWithout((part) => isTooRecent(part) && part.sawStart !== true) === true;
  }

  /** Whether it is false, and would be so even if the durations that are running were over. */
  get hasEnded(): boolean {
    return this.#truthWithout(isTooRecent) === false;
  }

  /**
   * Whether it has ended because of what it is about, and not only because of its circumstances. Beside a real device, those
   * are its time windows and virtual devices: sunrise ends "open after dark" without closing the door.
   */
  get isResolved(): boolean {
    const rankOf = ({ condition: { device } }: Part): number =>
      device === undefined ? 0 : this.#components.devices.get(device)?.virtual === true ? 1 : 2;
    const subject = Math.max(...leavesOf(this.#root).map(rankOf));
    const isCircumstance = (part: Part) => part.children.length === 0 && rankOf(part) < subject;
    return this.#truthWithout((part) => isTooRecent(part) || isCircumstance(part)) === false;
  }

  /** The current value of each device that it compares, such as `Freezer: -9.5 °C`. */
  readings(): string[] {
    const names = { device: (name: string) => this.#components.devices.get(name) };
    const lines = leavesOf(this.#root).flatMap(({ condition: { channel, device }, predicate }) => {
      if (device === undefined) return [];
      const label = labelOf(device, names) + (channel === undefined ? "" : ` (${channel})`);
      return `${label}: ${predicate?.detail() ?? "unknown"}`;
    });
    return [...new Set(lines)];
  }

  get formulas(): Formulas[] {
    return [this.#formulas, this.#texts];
  }

  snapshot(): RuleSnapshot["parts"] {
    const nowMs = this.#components.clock.monotonic();
    return partsOf(this.#root).map((part) => ({
      duration: durationOf(part, nowMs),
      hasHeld: (part.condition.hysteresis ?? 0) === 0 ? undefined : part.predicate?.hasHeld,
    }));
  }

  /**
   * @param wasHolding whether it is known to have held until now, so that its hysteresis applies from the first reading
   * @param past a duration continues from it if its part still holds at the first reading
   */
  start(wasHolding = false, past?: Past): void {
    const root = conditionOf(this.#spec);
    this.#root = root && this.#build(root, wasHolding ? true : undefined);
    if (past !== undefined) this.#inherit(past, wasHolding);
    // First, so that a formula is up to date when a device that it shares with a comparison changes.
    this.#texts.start();
    this.#formulas.start();
    for (const input of this.#inputs.values()) input.start();
    this.#isRunning = true;
    this.evaluate();
    const { times } = this.#components;
    if (times === undefined || this.#windows.length === 0) return;
    this.#subscriptions.add(
      times.follow(() => {
        this.#update();
        return this.nextWindowChangeMs;
      }),
    );
  }

  stop(): void {
    this.#isRunning = false;
    this.#timer.cancel();
    this.#subscriptions.end();
    this.#formulas.stop();
    this.#texts.stop();
    for (const input of this.#inputs.values()) input.stop();
  }

  /** The value of one of the rule's formulas. @param output the result is fitted to the range and step of this device */
  valueOf(formula: string, output = ""): number | undefined {
    const value = this.#formulas.numberOf(formula);
    if (value === undefined || isDeviceName(formula)) return value;
    const { max = Infinity, min = -Infinity, step } = this.#components.devices.get(output)?.channels[0] ?? {};
    const stepped = step === undefined ? value : min + step * Math.round((value - min) / step);
    return Math.min(max, Math.max(min, Number(stepped.toPrecision(12))));
  }

  /** See `Formulas.secondsOf`. */
  secondsOf(duration: number | string): number | undefined {
    return this.#formulas.secondsOf(duration);
  }

  /** Puts the present values into the title or text of one of the rule's alerts. */
  fill(text: string): string {
    return this.#texts.fill(text, (device) => this.#components.authorMaySee?.(device) === true);
  }

  /** Brings windows and durations up to date. */
  evaluate(): Truth {
    const nowMs = this.#components.clock.monotonic();
    this.#offDelaySeconds = this.secondsOf(this.#spec.offDelaySeconds ?? 0) ?? this.#offDelaySeconds;
    this.#nextDurationEndMs = Infinity;
    this.#isCatchingUp = false;
    if (this.#root !== undefined) this.#evaluate(this.#root, nowMs);
    if (this.#nextDurationEndMs === Infinity) this.#timer.cancel();
    else this.#timer.set(Math.ceil(this.#nextDurationEndMs - nowMs));
    return this.truth;
  }

  explain(): ExplainedPart[] {
    this.evaluate();
    const explain = (part: Part, depth: number): ExplainedPart[] => [
      {
        field: part.field,
        depth,
        text: this.#textOf(part),
        holds: part.truth ?? null,
        detail: this.#detailOf(part) ?? null,
      },
      ...part.children.flatMap((child) => explain(child, depth + 1)),
    ];
    return this.#root === undefined ? [] : explain(this.#root, 0);
  }

  /** Names the part that decides the last result, such as `“Door is open” does not hold (closed)`. */
  reason(): string {
    let part = this.#root;
    if (part === undefined || part.truth !== this.truth) return this.problem ?? "A value to set is unknown";
    for (let next: Part | undefined = part; next !== undefined; next = decidingChildOf(next)) part = next;
    const verdict = part.truth === undefined ? "is unknown" : part.truth ? "holds" : "does not hold";
    const detail = this.#detailOf(part);
    return `“${this.#textOf(part)}” ${verdict}${detail === undefined ? "" : ` (${detail})`}`;
  }

  #inherit(past: Past, wasHolding: boolean): void {
    const nowMs = this.#components.clock.monotonic();
    const parts = partsOf(this.#root);
    for (const [index, part] of parts.entries()) {
      const { duration, hasHeld } = past.state.parts?.[index] ?? {};
      if (hasHeld !== undefined && part.predicate !== undefined && (past.carriesOn || !wasHolding))
        part.predicate.hasHeld = hasHeld;
      if (duration === undefined || !past.mayCountOn(duration.forMs)) continue;
      part.forMs = duration.forMs;
      const untilMs = nowMs + (this.#bridgesGaps(part) ? ALARM_GAP_MS : FIRST_VALUE_WITHIN_MS);
      part.gap = { sinceMs: past.carriesOn ? duration.sinceMs : nowMs, untilMs };
      const device = part.condition.is === undefined ? undefined : part.condition.device;
      const startMs = () => past.startOf((snapshot) => snapshot.parts?.[index]?.duration, device);
      if (!past.carriesOn) part.inherited = { duration, startMs };
    }
    const isWaiting = (): boolean => parts.some(({ inherited }) => inherited !== undefined);
    if (isWaiting()) this.#subscriptions.add(past.observe(() => isWaiting() && this.#update()));
  }

  #bridgesGaps({ forMs = 0 }: Part): boolean {
    return this.#spec.alert !== undefined || forMs >= LONG_DURATION_MS;
  }

  /** The last result, had these parts been unknown. */
  #truthWithout(isLeftOut: (part: Part) => boolean): Truth {
    const truthOf = (part: Part): Truth => {
      if (isLeftOut(part)) return undefined;
      return part.children.length === 0 || isTooRecent(part)
        ? part.truth
        : combine(part, part.children.map(truthOf));
    };
    return this.#root && truthOf(this.#root);
  }

  /** @param held the part's presumed result before the start */
  #build(part: ConditionPart, held: Truth): Part {
    const { condition } = part;
    const childrenHeld = held === undefined || condition.not === undefined ? held : !held;
    const children = childrenOf(part).map((child) => this.#build(child, childrenHeld));
    if (!isWindow(condition)) {
      const predicate =
        children.length > 0
          ? undefined
          : new DevicePredicate(
              condition,
              { input: this.#inputFor(condition.device ?? "", condition.channel), formulas: this.#formulas },
              held === true,
            );
      return { ...part, children, predicate, truth: undefined };
    }
    const predicate = new WindowPredicate(this.#components, condition);
    this.#windows.push(predicate);
    return { ...part, children, predicate, truth: undefined };
  }

  #inputFor(device: string, channel?: string): Input {
    const key = channel === undefined ? device : `${device}/${channel}`;
    const options = {
      device,
      channel,
      use: "trigger",
      isFirst: this.#spec.block !== undefined,
      staleAfterSeconds: this.#spec.staleAfterSeconds,
    } as const;
    const update = () => this.#update();
    const input =
      this.#inputs.get(key) ?? new Input(this.#components, options, { onValue: update, onLost: update });
    this.#inputs.set(key, input);
    return input;
  }

  #update(): void {
    if (!this.#isRunning) return;
    this.evaluate();
    this.#onUpdate();
  }

  /** Visits every part, even once the result is settled, because each keeps its own duration and hysteresis. */
  #evaluate(part: Part, nowMs: number): Truth {
    const truths = part.children.map((child) => this.#evaluate(child, nowMs));
    const present = part.predicate === undefined ? combine(part, truths) : part.predicate.evaluate();
    const seconds = this.secondsOf(part.condition.forSeconds ?? 0);
    const truth = present === true && seconds === undefined ? undefined : present;
    if (seconds !== undefined) part.forMs = seconds * 1_000;
    this.#updateSince(part, truth, nowMs);
    continueInherited(part);
    const endMs = (part.sinceMs ?? -Infinity) + (seconds ?? 0) * 1_000;
    if (endMs > nowMs) this.#nextDurationEndMs = Math.min(this.#nextDurationEndMs, endMs);
    if (truth !== true) part.sawStart = truth === false;
    this.#isCatchingUp ||= endMs > nowMs && part.sawStart !== true;
    part.truth = endMs > nowMs ? false : truth;
    return part.truth;
  }

  #updateSince(part: Part, truth: Truth, nowMs: number): void {
    const { gap, sinceMs } = part;
    if (truth !== undefined) part.gap = undefined;
    else if (sinceMs !== undefined && this.#bridgesGaps(part))
      part.gap = { sinceMs, untilMs: nowMs + ALARM_GAP_MS };
    const resumedMs = gap !== undefined && nowMs < gap.untilMs ? gap.sinceMs : nowMs;
    part.sinceMs = truth === true ? (sinceMs ?? resumedMs) : undefined;
    const isBridged = gap === undefined || nowMs < gap.untilMs;
    if (!isBridged || (part.sinceMs ?? part.gap) === undefined) part.inherited = undefined;
    // The snapshot has to lose a long duration when its gap has become too long.
    if (isBridged && part.gap !== undefined && (part.forMs ?? 0) >= LONG_DURATION_MS)
      this.#nextDurationEndMs = Math.min(this.#nextDurationEndMs, part.gap.untilMs);
  }

  #textOf({ condition }: Part): string {
    return describeCondition(condition, { device: (name) => this.#components.devices.get(name) });
  }

  #detailOf(part: Part): string | undefined {
    const { device } = part.condition;
    const value = part.predicate?.detail();
    const isOld =
      value !== undefined &&
      device !== undefined &&
      this.#components.devices.stateOf(device).lastValues !== undefined;
    const detail = isOld ? `${value} (last known value, because its node is out of reach)` : value;
    if (!isTooRecent(part)) return detail;
    const seconds = Math.floor((this.#components.clock.monotonic() - (part.sinceMs ?? 0)) / 1_000);
    const soFar = `only for ${describeSeconds(seconds < 120 ? seconds : seconds - (seconds % 60))} so far`;
    return detail === undefined ? soFar : `${detail}, ${soFar}`;
  }
}

function continueInherited(part: Part): void {
  if (part.sinceMs === undefined) return;
  const startMs = part.inherited?.startMs();
  if (startMs === undefined) return;
  part.sinceMs = Math.min(part.sinceMs, startMs);
  part.inherited = undefined;
}

function durationOf(part: Part, nowMs: number): Duration | undefined {
  const { condition, forMs = 0, gap, inherited } = part;
  const sinceMs = gap !== undefined && nowMs < gap.untilMs ? gap.sinceMs : part.sinceMs;
  if (condition.forSeconds === undefined || sinceMs === undefined) return undefined;
  return inherited?.duration ?? { sinceMs, forMs };
}

function combine({ condition }: Part, truths: readonly Truth[]): Truth {
  if (condition.not !== undefined) return truths[0] === undefined ? undefined : !truths[0];
  const settling = condition.any !== undefined;
  if (truths.includes(settling)) return settling;
  return truths.includes(undefined) ? undefined : !settling;
}

function partsOf(root: Part | undefined): Part[] {
  return root === undefined ? [] : [root, ...root.children.flatMap(partsOf)];
}

function leavesOf(root: Part | undefined): Part[] {
  return partsOf(root).filter(({ children }) => children.length === 0);
}

/** Whether only its duration keeps it from holding. */
function isTooRecent({ sinceMs, truth }: Part): boolean {
  return truth === false && sinceMs !== undefined;
}

/** The one part inside a group that accounts for its result, if there is one. */
function decidingChildOf(part: Part): Part | undefined {
  const { children, condition, truth } = part;
  if (isTooRecent(part)) return undefined;
  if (children.length === 1) return children[0];
  const needsEveryChild = truth === (condition.all !== undefined);
  return needsEveryChild ? undefined : children.find((child) => child.truth === truth);
}

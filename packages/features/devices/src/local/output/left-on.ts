import { type Outage, resume } from "@pi-controller/device-model/snapshot";
import { afterRestartOf, comesBack, LEFT_OFF } from "../../kinds/unattended.ts";
import type { DeviceRecord } from "../../records.ts";
import type { DriverComponents } from "../driver.ts";
import { isOn } from "../signals.ts";
import { describeCommand, type Facts, hasWish } from "./decision.ts";

/** The data of the note on an output that a stop has switched off. It is no value, so nothing restores it. */
const STOPPED = "stopped";

interface Components extends Pick<DriverComponents, "saved" | "snapshots"> {
  readonly record: () => DeviceRecord;
}

/**
 * A note on the card that an output was left on, for those whose position is not saved. After a restart it switches on a plug
 * that has lost its power, and otherwise tells the owner that the output is off. So does the note that a stop leaves.
 */
export class LeftOnNote {
  readonly #components: Components;
  /** Whether the note is the previous peer's or a stop's, and nothing has set the output since. */
  #isInherited = false;
  /** The value that this peer has noted. */
  #value: number | undefined;
  /** Whether a command kept it on, with no end in sight, when that was last known. */
  #wasLasting = false;

  constructor(components: Components) {
    this.#components = components;
  }

  /** @param isRestart false if the output is new, or its wiring has changed */
  begin(isRestart: boolean): void {
    this.#isInherited = isRestart && this.#note !== undefined;
    const { output } = this.#components.saved.get(this.#components.record().id);
    this.#wasLasting = isRestart && output !== undefined && isOn(output) && output.timedUntilMs === undefined;
  }

  /** Set if a restart or a stop has left the output off, and nobody has decided on it since. */
  warningFor(facts: Facts): string | undefined {
    if (!this.#isInherited || hasWish(facts) || facts.safety !== undefined) return undefined;
    if (this.#note?.data === STOPPED) return LEFT_OFF.stopped;
    if (!this.#applies) return undefined;
    const { settings } = this.#components.record();
    const wouldClassHelp = settings.class === undefined && comesBack({ ...settings, class: "outlet" });
    return wouldClassHelp ? LEFT_OFF.withoutClass : LEFT_OFF.wasOn;
  }

  /** The value to give a plug that was found off. Unless it may have lost its power, somebody has switched it off. */
  valueToRestore(): number | undefined {
    const { record, snapshots } = this.#components;
    const { settings } = record();
    const note = this.#note;
    if (!this.#isInherited || note === undefined || note.data === STOPPED) return undefined;
    const outage: Outage = { ...snapshots.open(note).outage(), lengthMs: 0 };
    // A freezer is seldom switched off by hand. It may have been resting, or a UPS may have shut its node down in good order.
    this.#isInherited = outage.cause === "power-cut" || settings.class === "cooler";
    const mayReturn = this.#isInherited && comesBack(settings) && resume(outage, "wanted") === "continue";
    return mayReturn && typeof note.data === "number" ? note.data : undefined;
  }

  /** Call it after each pass. @param isStopped whether an emergency stop holds the output. A shutdown is none */
  update(facts: Facts, isStopped: boolean): void {
    const { record, saved, snapshots } = this.#components;
    if (this.#isEndedByStop(facts)) this.#noteStop();
    this.#wasLasting = lastingValueOf(facts) !== undefined;
    const isUndecided = this.#isInherited && this.#note?.data === STOPPED && !hasWish(facts);
    if (isUndecided || this.warningFor(facts) !== undefined) return;
    if (isStopped && facts.command?.value !== 0) return;
    this.#isInherited = false;
    const { id, settings } = record();
    const value = this.#applies ? lastingValueOf(facts) : undefined;
    const { leftOn, ...others } = saved.get(id);
    if (value === this.#value && (value === undefined) === (leftOn === undefined)) return;
    this.#value = value;
    saved.set(id, value === undefined ? others : { ...others, leftOn: snapshots.stamp(value) });
    // A rule may switch all day, so its changes wait for the next write, unless a stale note could switch the output on.
    const isUrgent =
      (facts.command !== undefined && facts.command.by.type !== "rule") ||
      (value === undefined && comesBack(settings));
    // A failed write is logged and retried.
    if (isUrgent) saved.flushSoon().catch(() => undefined);
  }

  /** People see that a light or siren is off, and a run with a limit was going to end. */
  #isEndedByStop(facts: Facts): boolean {
    if (!this.#wasLasting || hasWish(facts)) return false;
    // A fault has the same source, but is a problem of its own.
    if (facts.rest.text !== describeCommand({ type: "stop" }).text) return false;
    const { class: use, kind, maxOnSeconds, pulseMs, virtual } = this.#components.record().settings;
    if (use === "light" || use === "siren" || kind === "servo" || virtual === true) return false;
    return (maxOnSeconds ?? pulseMs) === undefined;
  }

  #noteStop(): void {
    const { record, saved, snapshots } = this.#components;
    const { id } = record();
    this.#isInherited = true;
    this.#value = undefined;
    saved.set(id, { ...saved.get(id), leftOn: snapshots.stamp(STOPPED) });
    // A failed write is logged and retried.
    saved.flushSoon().catch(() => undefined);
  }

  get #note(): ReturnType<Components["saved"]["get"]>["leftOn"] {
    return this.#components.saved.get(this.#components.record().id).leftOn;
  }

  /** An owner who has set `afterRestart` knows what happens, and a run with a limit was going to end. */
  get #applies(): boolean {
    const { settings } = this.#components.record();
    const { afterRestart, kind, maxOnSeconds, pulseMs } = settings;
    if ((afterRestart ?? maxOnSeconds ?? pulseMs) !== undefined || kind === "servo") return false;
    return afterRestartOf(settings) === "off";
  }
}

/** Undefined unless a command keeps the output on, with no end in sight. */
function lastingValueOf({ command, thermostat }: Facts): number | undefined {
  if (command === undefined || thermostat !== undefined || command.problem !== undefined) return undefined;
  return isOn(command) && command.forMs === Infinity ? command.value : undefined;
}

import type { DeviceState } from "@pi-controller/device-model";
import type { OutputTerms } from "@pi-controller/hardware";
import type { GpioValue } from "@pi-controller/hardware/schemas";
import { type Unsubscribe, unlessLate } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { DeviceSettings } from "../../contract/index.ts";
import {
  failsSafe,
  mustStartOff,
  type OutputUse,
  returnsAfterRestart,
  unattendedMsOf,
} from "../../kinds/unattended.ts";
import { LEFT_ON, NO_TIMER } from "../../mqtt/address.ts";
import type { DeviceRecord } from "../../records.ts";
import { problemOf, tidy } from "../driver.ts";
import { NO_PIN } from "../drivers.ts";
import type { RemoteSwitch } from "../output/remote-switch.ts";
import type { HeldPin, RemoteChange } from "../reservations.ts";
import type { ConnectionComponents, MqttConnection, Stops, Successor } from "./connection.ts";
import type { Endpoint } from "./endpoint.ts";
import { OutputReconciler, SWITCHED_BY_ITSELF } from "./output-reconciler.ts";
import { failureOf, shownState } from "./output-view.ts";
import { CONFIRM_WITHIN_MS, LONGEST_PAUSE_MS } from "./wanted-state.ts";

/** As long as the output guard holds a pin during a planned restart. */
const RESTART_MS = 90_000;
/** How long after its pause a withdrawn command may still take effect. */
const LATE_WITHIN_MS = 20_000;
const FIRST_REPORT_WITHIN_MS = { asked: 1_500, retained: 200 } as const;

/**
 * A switch or dimmer on MQTT, as its controller and the emergency stop see it. A write sets the wanted state, and waits briefly for
 * the device to confirm it. Without that, only the write of an output that fails safe is refused, which ends its commands.
 */
export class MqttOutput implements MqttConnection, RemoteSwitch {
  readonly endpoint: Endpoint;
  readonly pin: HeldPin;
  use: OutputUse = { isRegulated: false };
  readonly #components: ConnectionComponents;
  readonly #stops: Stops;
  readonly #record: () => DeviceRecord;
  readonly #device: OutputReconciler;
  readonly #unobserve: Unsubscribe;
  readonly #waiters = new Set<() => void>();
  #notify: ((change: RemoteChange) => void) | undefined;
  /** When the run has to end, by the machine's uptime. */
  #untilMs = Infinity;
  #mustResend = false;
  /** The last "on", if it was given up. */
  #withdrawn: { readonly text: string; readonly retryAtMs: number } | undefined;

  constructor(components: ConnectionComponents, stops: Stops, record: () => DeviceRecord) {
    this.#components = components;
    this.#stops = stops;
    this.#record = record;
    this.#device = new OutputReconciler(components, {
      settings: () => this.#settings,
      terms: () => ({ unattendedMs: this.#unattendedMs, untilMs: this.#untilMs }),
      use: () => this.use,
      onChange: (change) => this.#announce(change),
    });
    this.endpoint = this.#device.reported.endpoint;
    this.#unobserve = stops.observeHalts({
      onHalt: () => this.#halt(),
      unconfirmed: () => (this.#mayBeOn ? record().name : undefined),
    });
    this.pin = {
      ...NO_PIN,
      remote: this,
      isInherited: () => true,
      write: (signal) => this.#write(outputValueOf(signal)),
      makeSafe: () => this.#switchOff(),
      setTerms: (terms) => this.#setTerms(terms),
      listen: ({ onRemoteChange }) => {
        this.#notify = onRemoteChange;
        return () => {
          this.#notify = undefined;
        };
      },
    };
  }

  get reported(): number | undefined {
    return this.#device.reported.value;
  }

  get switchedMs(): number {
    return this.#device.switchedMs;
  }

  get travel(): RemoteSwitch["travel"] {
    return this.#device.reported.travel;
  }

  get ownLimitMs(): number {
    return this.#device.ownLimitMs;
  }

  get isDueOff(): boolean {
    const { isConfirmed, value } = this.#device.wanted;
    return (value === 0 && !isConfirmed) || this.#stopRefusal() !== undefined;
  }

  firstReport(): Promise<void> {
    const withinMs = FIRST_REPORT_WITHIN_MS[this.#device.reported.canAsk ? "asked" : "retained"];
    return this.#until(() => this.reported !== undefined, withinMs);
  }

  adopt(value: number): void {
    this.#device.wanted.accept(value, "found");
    if (value > 0) this.#device.verifySoon();
  }

  assumeOwnLimit(limitMs: number): void {
    const { reported } = this.#device;
    reported.traits = { maxOnMs: limitMs, ...reported.traits };
  }

  resendNextWrite(): void {
    this.#mustResend = true;
  }

  abandonOn(): void {
    const { isConfirmed, isOn } = this.#device.wanted;
    if (!isOn || isConfirmed) return;
    this.#device.command(0);
    this.#announce({ type: "status" });
  }

  demandReachable(): void {
    const { outage } = this.endpoint;
    if (outage !== undefined) throw unavailable(outage.problem);
  }

  demandConfirmed(): void {
    const failure = failureOf(this.#device);
    if (failure !== undefined)
      throw unavailable(`${failure}. The command is repeated until the device confirms it`);
  }

  shown(state: DeviceState): DeviceState {
    const shown = shownState(state, this.#device, this.#withdrawn?.text ?? this.#hazard());
    const { outage } = this.endpoint;
    if (shown.status !== "failed" || outage === undefined || !this.#isLeftOn) return shown;
    return { ...shown, problem: problemOf(`${LEFT_ON}. ${outage.problem}`) };
  }

  close(successor?: Successor): void {
    const { shutdown, snapshots } = this.#components;
    const { wanted } = this.#device;
    if (wanted.isOn) this.#leaveTo(shutdown.aborted && snapshots.isRestarting ? "next-peer" : successor);
    else if (!wanted.isConfirmed) wanted.send();
    // Its next load may be a freezer.
    if (successor === undefined && !shutdown.aborted) this.#device.setBackstop(false);
    this.#unobserve();
    this.#device.close();
  }

  #leaveTo(successor: Successor | undefined): void {
    if (!this.#staysOnFor(successor)) return this.#device.command(0);
    // The new settings may do without the timer, and otherwise set it again.
    const unattendedMs =
      successor === "same-controller" ? Infinity : Math.max(this.#unattendedMs, RESTART_MS);
    if ((this.reported ?? 0) > 0) this.#device.wind({ unattendedMs, untilMs: this.#untilMs });
  }

  #staysOnFor(successor: Successor | undefined): boolean {
    if (this.#settings.pulseMs !== undefined) return false;
    if (this.#outlastsNode || successor === "same-controller") return true;
    if (successor === "other-node") return this.#outlastsMove;
    return successor === "next-peer" && (this.#device.hasTimer || !failsSafe(this.#settings, this.use));
  }

  /** The other node does not take over the command or rule that would have ended the run. */
  get #outlastsMove(): boolean {
    const { isManual = false, isRegulated, isTemporary = false } = this.use;
    return isTemporary ? isManual && !failsSafe(this.#settings, this.use) : !isRegulated;
  }

  get #settings(): DeviceSettings {
    return this.#record().settings;
  }

  get #unattendedMs(): number {
    return unattendedMsOf(this.#record(), this.use);
  }

  /** Whether nothing on this node is needed to end its run. */
  get #outlastsNode(): boolean {
    const endsByOwnLimit =
      this.ownLimitMs !== Infinity &&
      this.use.isTemporary !== true &&
      this.#settings.maxOnSeconds === undefined;
    return this.#unattendedMs === Infinity && (this.#untilMs === Infinity || endsByOwnLimit);
  }

  /** A device that was unplugged while it was off counts as off. */
  get #mayBeOn(): boolean {
    const { reported, wanted } = this.#device;
    if (reported.lastValue !== 0 || wanted.mayHaveSwitchedOn || this.travel.phase === "closing") return true;
    return !wanted.isConfirmed && !this.endpoint.isDeviceOffline;
  }

  /** It was last on or told to go on, must not run unattended, and has no timer that would end its run. */
  get #isLeftOn(): boolean {
    const { hasTimer, ownLimitMs, reported, wanted } = this.#device;
    const wasOn = (reported.lastValue ?? 0) > 0 || wanted.mayHaveSwitchedOn;
    const endsByItself = hasTimer || ownLimitMs !== Infinity;
    return wasOn && failsSafe(this.#settings, this.use) && !endsByItself;
  }

  /** Unlike a pin, it can stay on through a planned reboot. */
  #stopRefusal(): MeshError | undefined {
    return this.#stops.stopRefusal({ ignoresPause: this.#outlastsNode });
  }

  /** @throws MeshError FAILED_PRECONDITION during a stop; UNAVAILABLE if the output fails safe, and lacks the value */
  async #write(value: number): Promise<void> {
    const stop = this.#stopRefusal();
    if (stop !== undefined) await this.#switchOff();
    else if (this.#needsConfirmation()) await this.#switchOrFail(value);
    else await this.#switch(value);
    const refusal = stop ?? this.#stopRefusal();
    if (refusal !== undefined) throw refusal;
  }

  /** `afterRestart` applies when the device can first be reached, however long that takes. */
  #needsConfirmation(): boolean {
    if (this.use.isLasting === true) return false;
    const settings = this.#settings;
    const isAwaited = this.#device.reported.lastValue === undefined && returnsAfterRestart(settings);
    return failsSafe(settings, this.use) && (!isAwaited || settings.interlock !== undefined);
  }

  async #switchOrFail(value: number): Promise<void> {
    const { clock } = this.#components;
    // The controller would try again every second.
    if (this.#withdrawn !== undefined && clock.monotonic() < this.#withdrawn.retryAtMs)
      throw unavailable(this.#withdrawn.text);
    if (value === 0) return this.#switchOff();
    await this.#switch(value);
    const text = failureOf(this.#device);
    if (text === undefined) return;
    if (this.endpoint.outage === undefined)
      this.#withdrawn = { text, retryAtMs: clock.monotonic() + LONGEST_PAUSE_MS };
    this.#device.command(0);
    throw unavailable(text);
  }

  /** @throws MeshError UNAVAILABLE unless the device has confirmed it */
  async #switchOff(): Promise<void> {
    await this.#switch(0);
    this.demandReachable();
    const failure = failureOf(this.#device);
    if (failure !== undefined) throw unavailable(failure);
  }

  async #switch(value: number): Promise<void> {
    const { wanted } = this.#device;
    const isResent = this.#mustResend && (value === 0 || this.endpoint.outage === undefined);
    this.#mustResend = false;
    if (value !== wanted.value || isResent) {
      this.#device.command(value);
      this.#notify?.({ type: "status" });
    }
    await this.#until(() => wanted.progress !== "sent" || wanted.value !== value, 2 * CONFIRM_WITHIN_MS);
    if (wanted.isOn && wanted.isConfirmed) this.#withdrawn = undefined;
  }

  #halt(): void {
    if (this.#stopRefusal() === undefined) return;
    this.#device.command(0);
    this.#announce({ type: "interrupted" });
  }

  #setTerms({ untilMs }: OutputTerms): void {
    this.#untilMs = untilMs;
    this.#device.followTerms();
    this.#device.ensureFailsSafe();
  }

  #announce(change: RemoteChange): void {
    this.#device.ensureFailsSafe();
    for (const check of this.#waiters) check();
    if (change.type !== "operated" || !this.#mayObeyLate) return this.#notify?.(change);
    this.#device.command(0);
    this.#notify?.(SWITCHED_BY_ITSELF);
  }

  /** Whether going on would be the effect of a withdrawn "on", and not somebody's wish. */
  get #mayObeyLate(): boolean {
    const { retryAtMs = -Infinity } = this.#withdrawn ?? {};
    return this.#components.clock.monotonic() < retryAtMs + LATE_WITHIN_MS;
  }

  /** Also resolves when the device is out of reach, or the time is up. */
  async #until(holds: () => boolean, withinMs: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const check = (): void => {
      if (holds() || this.endpoint.outage !== undefined) resolve();
    };
    this.#waiters.add(check);
    check();
    await unlessLate(this.#components.clock, withinMs, promise, async () => undefined);
    this.#waiters.delete(check);
  }

  /** Says how an output that is on could stay on without its node, although it must not. */
  #hazard(): string | undefined {
    const { hasTimer, ownLimitMs, reported } = this.#device;
    if (!reported.value || this.#unattendedMs > 0 || ownLimitMs !== Infinity) return undefined;
    if (reported.traits.hasBackstop === true) return undefined;
    const advice = this.endpoint.dialect.powerOnAdvice;
    if (reported.traits.startsOff === false && mustStartOff(this.#settings, this.use))
      return `After a power cut it can come back on, and stay on while its node or the broker is down. ${advice}`;
    return hasTimer ? undefined : NO_TIMER;
  }
}

function unavailable(problem: string): MeshError {
  return new MeshError("UNAVAILABLE", problem, { manual: "guides/mqtt-devices#outputs" });
}

function outputValueOf(signal: GpioValue): number {
  return "level" in signal ? Number(signal.level === "high") : tidy((signal.dutyCycle ?? 0) * 100);
}

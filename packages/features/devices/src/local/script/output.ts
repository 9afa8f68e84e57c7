import { isDeepStrictEqual } from "node:util";
import type { DeviceState } from "@pi-controller/device-model";
import type { GpioValue } from "@pi-controller/hardware/schemas";
import { abortable, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { failsSafe, type OutputUse, unattendedMsOf } from "../../kinds/unattended.ts";
import type { DevicesPorts, SensorCommand } from "../../ports.ts";
import type { DeviceRecord } from "../../records.ts";
import { commandOf } from "../../sensor-command.ts";
import { type DriverComponents, failedState, problemOf } from "../driver.ts";
import { NO_PIN } from "../drivers.ts";
import type { Stops } from "../mqtt/connection.ts";
import type { RemoteSwitch } from "../output/remote-switch.ts";
import type { HeldPin, RemoteChange } from "../reservations.ts";
import { listen } from "./listen.ts";
import { LiveText, type TextComponents } from "./live-text.ts";
import { Requests } from "./requests.ts";

type Components = Omit<DriverComponents, "record" | "report" | "saved"> &
  Pick<DevicesPorts, "pins"> &
  TextComponents;

/** How long a write waits for the command. A slower one goes on, and the caller of the API gets its answer in time. */
const CONFIRM_WITHIN_MS = 4_000;
/** How long the peer may stall, as for a pin. */
const SHORTEST_LEASE_MS = 5_000;
/** The controller goes first at a time limit, since it knows why the run ends. */
const MARGIN_MS = 2_000;

/** @throws MeshError FAILED_PRECONDITION without a command; the signal's reason; as `DevicePins.owner` */
export async function openOutput(
  components: Components,
  record: DeviceRecord,
  signal: AbortSignal,
): Promise<ScriptOutput> {
  const { network, pins, snapshots } = components;
  const command = commandOf(record.name, network.self, record.settings);
  if (command === undefined) throw new MeshError("FAILED_PRECONDITION", "It has no command");
  // The snapshots have to hear of a reboot before the output does, which halts itself.
  await abortable(snapshots.loaded(), signal);
  // Only then does the node know of the emergency stops that it has missed.
  const stops = await abortable(pins.owner().then(pins.outputs), signal);
  const output = new ScriptOutput({ ...components, stops }, record, command);
  output.start();
  return output;
}

/**
 * A switch or dimmer with a command, as its controller and the emergency stop see it. As on MQTT, it keeps its wanted value
 * through a failure, unless it fails safe: then the write is refused, which ends its commands.
 */
export class ScriptOutput implements RemoteSwitch {
  readonly pin: HeldPin;
  readonly travel = { endMs: -Infinity, phase: "idle" } as const;
  readonly ownLimitMs = Infinity;
  readonly #components: Components & { readonly stops: Stops };
  readonly #command: SensorCommand;
  readonly #requests: Requests;
  readonly #closed = new AbortController();
  #record: DeviceRecord;
  #use: OutputUse = { isRegulated: false };
  #text: LiveText | undefined;
  #unobserve: Unsubscribe | undefined;
  #notify: ((change: RemoteChange) => void) | undefined;
  /** When the run has to end, by the machine's uptime. */
  #untilMs = Infinity;
  #mustResend = false;
  #hadFailed = false;

  constructor(
    components: Components & { readonly stops: Stops },
    record: DeviceRecord,
    command: SensorCommand,
  ) {
    this.#components = components;
    this.#record = record;
    this.#command = command;
    this.#requests = new Requests({
      ...components,
      onChange: (isFailure) => this.#onChange(isFailure),
      onLapse: () => this.#onLapse(),
      leaseMs: () => this.#leaseMs,
    });
    this.pin = {
      ...NO_PIN,
      remote: this,
      isInherited: () => true,
      write: (signal) => this.#write(valueOf(signal)),
      makeSafe: () => this.#switchOff(),
      setTerms: ({ untilMs }) => {
        if (untilMs === this.#untilMs) return;
        this.#untilMs = untilMs;
        this.#requests.renew();
      },
      listen: ({ onRemoteChange }) => {
        this.#notify = onRemoteChange;
        return () => {
          this.#notify = undefined;
        };
      },
    };
  }

  start(): void {
    const onResult = this.#requests.take.bind(this.#requests);
    listen(this.#components, { command: this.#command, onResult }, this.#closed.signal);
    this.#unobserve = this.#components.stops.observeHalts({
      onHalt: () => this.#halt(),
      unconfirmed: () => (this.#requests.mayBeOn ? this.#record.name : undefined),
    });
  }

  /** Whether these settings have the same service. */
  runs({ name, settings }: DeviceRecord): boolean {
    return isDeepStrictEqual(commandOf(name, this.#command.node, settings), this.#command);
  }

  /** Takes the device's settings for its next driver. */
  pinFor(record: DeviceRecord): HeldPin {
    const { text } = record.settings;
    this.#record = record;
    this.#text?.stop();
    this.#text =
      text === undefined ? undefined : new LiveText(this.#components, record, () => this.#updateText());
    this.#text?.start();
    return this.pin;
  }

  /** Switches it off, unless it may be left as it is. @param isReplaced whether its controller goes on with another service */
  close(isReplaced: boolean): void {
    const { shutdown, snapshots } = this.#components;
    const isLeftToNextPeer = snapshots.isRestarting && !this.#failsSafe;
    const stays = shutdown.aborted ? isLeftToNextPeer || this.#outlastsNode : isReplaced && this.#isLasting;
    const { wanted } = this.#requests;
    if (!stays) this.#want(0);
    // The rule that was going to end its run may have been deleted since.
    else if (wanted !== undefined && this.#isLasting) this.#want(wanted.value);
    this.#requests.close();
    this.#closed.abort();
    this.#unobserve?.();
    this.#text?.stop();
  }

  get use(): OutputUse {
    return this.#use;
  }

  /** A new block or rule causes no write, but the service has to learn that the value no longer lasts. */
  set use(use: OutputUse) {
    const didFailSafe = this.#failsSafe;
    this.#use = use;
    const { wanted } = this.#requests;
    if (wanted?.isLasting === true && !this.#isLasting && !this.#mustResend) this.#want(wanted.value);
    else if (this.#failsSafe && !didFailSafe) this.#requests.renew();
  }

  get service(): Requests {
    return this.#requests;
  }

  get reported(): number | undefined {
    return this.#requests.confirmed;
  }

  get switchedMs(): number {
    return this.#requests.switchedMs;
  }

  get isDueOff(): boolean {
    const { outcome, wanted } = this.#requests;
    return (wanted?.value === 0 && outcome !== "done") || this.#stopRefusal() !== undefined;
  }

  /** A command has no state or limit of its own to report. */
  async firstReport(): Promise<void> {}
  adopt(): void {}
  assumeOwnLimit(): void {}

  resendNextWrite(): void {
    this.#mustResend = true;
  }

  abandonOn(): void {
    if (this.#requests.outcome !== "done") this.#want(0);
  }

  demandReachable(): void {
    const { isRunning, outage = "The command is not running yet" } = this.#requests;
    if (!isRunning) throw unavailable(outage);
  }

  demandConfirmed(isPersonsStart: boolean): void {
    const { outage, outcome, problem } = this.#requests;
    // The end of a service is noticed a moment later, so `demandReachable` may have let the command in.
    if (isPersonsStart && outage !== undefined) {
      this.#interrupt(outage);
      throw unavailable(outage);
    }
    if (outcome === "failed") throw unavailable(`${problem}. It is tried again until it succeeds`);
  }

  shown(own: DeviceState): DeviceState {
    const { confirmed, mayBeOn, problem, wanted } = this.#requests;
    const { protection } = own;
    if (problem !== undefined && own.status !== "failed")
      return { ...failedState(problem, this.#components.now()), ...(protection && { protection }) };
    if (wanted === undefined && own.reason?.source === "default")
      return { ...own, reason: { ...own.reason, text: "nothing has set it, so its real state is unknown" } };
    if (wanted === undefined && own.reason?.source === "shortest-time")
      return { ...own, reason: { ...own.reason, text: `${own.reason.text}; its real state is unknown` } };
    const [[channel, value] = []] = Object.entries(own.values);
    // A slow command must not be shown as off before it has finished.
    if (channel === undefined || value !== 0 || !mayBeOn || !confirmed) return own;
    const { reason: _reason, ...others } = own;
    return { ...others, values: { [channel]: confirmed } };
  }

  get #failsSafe(): boolean {
    return failsSafe(this.#record.settings, this.use);
  }

  /** Whether nothing is needed to end its run. It may then feed a freezer, so it stays as it is without its service. */
  get #isLasting(): boolean {
    return !this.#failsSafe && this.#use.isTemporary !== true;
  }

  /** The service stands in for the output guard, which cannot run a command. */
  get #leaseMs(): number {
    const leftMs = Math.max(0, this.#untilMs - this.#components.machineTime.uptimeMs());
    const unattendedMs = unattendedMsOf(this.#record, { ...this.#use, isTemporary: true });
    return Math.min(leftMs + MARGIN_MS, Math.max(unattendedMs, SHORTEST_LEASE_MS));
  }

  get #outlastsNode(): boolean {
    return this.#isLasting && this.#record.settings.afterRestart !== "off";
  }

  #stopRefusal(): MeshError | undefined {
    return this.#components.stops.stopRefusal({ ignoresPause: this.#outlastsNode });
  }

  /**
   * @throws MeshError FAILED_PRECONDITION during a stop. If the output fails safe, UNAVAILABLE if the command has failed, and
   *   RESOURCE_EXHAUSTED while it has no outcome, so that the controller asks again
   */
  async #write(value: number): Promise<void> {
    const stop = this.#stopRefusal();
    const requests = this.#requests;
    const isCommanded = this.#mustResend;
    this.#mustResend = false;
    this.#want(stop === undefined ? value : 0, isCommanded);
    // A new or edited device's service is only submitted after its first write.
    if (requests.isRunning || isCommanded) await requests.settled(CONFIRM_WITHIN_MS);
    const refusal = stop ?? this.#stopRefusal();
    if (refusal !== undefined) throw refusal;
    const { outcome, problem, wanted } = requests;
    if (!this.#failsSafe || (outcome === "done" && wanted?.value === value)) return;
    if (problem === undefined || (outcome === "pending" && wanted?.value === value))
      throw new MeshError("RESOURCE_EXHAUSTED", "The command has not finished");
    this.#want(0);
    throw unavailable(problem);
  }

  /** A command that has never worked has switched nothing on, and its owner must be able to correct it. @throws MeshError UNAVAILABLE */
  async #switchOff(): Promise<void> {
    this.#want(0);
    if (this.#requests.mayBeOn) await this.#requests.settled(CONFIRM_WITHIN_MS);
    const { mayBeOn, problem = "The command has not finished" } = this.#requests;
    if (mayBeOn) throw unavailable(problem);
  }

  #want(value: number, isForced = false): void {
    const { wanted } = this.#requests;
    const text = this.#text && (value === 0 ? "" : this.#text.text);
    const isLasting = value > 0 && this.#isLasting;
    const isSame = value === wanted?.value && text === wanted.text && isLasting === wanted.isLasting;
    if (isForced || !isSame) this.#requests.want({ value, text, isLasting });
  }

  /** A failing command gets no new texts, which would cut its backoff short. */
  #updateText(): void {
    const { problem, wanted } = this.#requests;
    if (wanted !== undefined && problem === undefined) this.#want(wanted.value);
  }

  #onChange(isFailure: boolean): void {
    const { problem, wanted } = this.#requests;
    if (isFailure && problem !== undefined && this.#failsSafe && (wanted?.value ?? 0) > 0)
      return this.#interrupt(problem);
    if (this.#hadFailed) this.#updateText();
    this.#hadFailed = problem !== undefined;
    this.#notify?.({ type: "status" });
  }

  /** Switches it off, and ends its commands. */
  #interrupt(fault: string): void {
    this.#want(0);
    this.#notify?.({ type: "interrupted", fault });
  }

  #onLapse(): void {
    if (!this.#failsSafe) this.#want(this.#requests.wanted?.value ?? 0, true);
    this.#onChange(true);
  }

  #halt(): void {
    if (this.#stopRefusal() === undefined) return;
    this.#want(0);
    this.#notify?.({ type: "interrupted" });
  }
}

function unavailable(problem: string): MeshError {
  return new MeshError("UNAVAILABLE", problemOf(problem), { manual: "guides/scripts#when-a-script-fails" });
}

/** A whole number, which is easy to use in a shell. The lowest levels stay on. */
function valueOf(signal: GpioValue): number {
  if ("level" in signal) return Number(signal.level === "high");
  const { dutyCycle = 0 } = signal;
  return dutyCycle === 0 ? 0 : Math.max(1, Math.round(dutyCycle * 100));
}

import { isDeepStrictEqual } from "node:util";
import {
  type Actor,
  commandsOf,
  type DeviceCommand,
  type DeviceState,
  type LastCommand,
} from "@pi-controller/device-model";
import type { Deadline } from "@pi-controller/device-model/snapshot";
import { abortable, SerialQueue, SingleTimer, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import { fieldError, MeshError } from "@pi-controller/schema";
import type { DeviceCatalog } from "../catalog.ts";
import { isOutput, type ReportedValues } from "../contract/index.ts";
import type { DevicesPorts } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";
import { deviceTakesNoReports, UNKNOWN } from "../states.ts";
import {
  type Controller,
  type Driver,
  failedState,
  invalidCommand,
  type OutputStart,
  problemOf,
  type Resumable,
} from "./driver.ts";
import { NO_PIN, type RunnerComponents, runners } from "./drivers.ts";
import { addressOf } from "./edit.ts";
import { Metering, type MeteringComponents } from "./metering.ts";
import type { MqttConnection, Successor } from "./mqtt/connection.ts";
import { OutputController } from "./output/controller.ts";
import { partsOf } from "./plan.ts";
import type { HeldPin, Reservations } from "./reservations.ts";
import type { ScriptOutput } from "./script/output.ts";
import { signalOf } from "./signals.ts";

export interface RunningDeviceComponents
  extends Omit<RunnerComponents, "createPart" | "report" | "saved">,
    Pick<DevicesPorts, "broker" | "pins"> {
  readonly saved: RunnerComponents["saved"] & MeteringComponents["saved"];
  readonly catalog: Pick<DeviceCatalog, "all">;
  readonly reservations: Pick<Reservations, "hold" | "holdAll">;
  readonly report: (device: DeviceRecord, state: DeviceState, before: DeviceState) => void;
}

/** Long enough for whoever released the pin by force to reserve it. */
const RETRY_MS = 30_000;
/** The wait for the broker before a device starts. After a power cut, the broker may be starting too. */
const BROKER_WAIT_MS = { restart: 30_000, off: 2_500, "forced-off": 2_500, keep: 0 } as const;

/** One device of this node: holds its pin, runs its driver, and tries again when either fails. */
export class RunningDevice {
  readonly #components: RunningDeviceComponents;
  readonly #queue = new SerialQueue();
  readonly #subscriptions = new Subscriptions();
  readonly #retry: SingleTimer;
  #record: DeviceRecord;
  #state: DeviceState = UNKNOWN;
  #driver: Driver | undefined;
  /** Set if the card turned out to be old while no driver was running. The next driver is told. */
  #isCardDistrusted = false;
  #controller: Controller | undefined;
  #mqtt: MqttConnection | undefined;
  #script: ScriptOutput | undefined;
  #metering: Metering | undefined;
  #lastCommand: LastCommand | undefined;
  #running = new AbortController();
  #dropSnapshot: Unsubscribe | undefined;
  /** Whether the previous peer's snapshot is used up, or is for other settings. */
  #hasResumed = false;
  /** Set until the start after a restart has run. An edit that comes sooner must not skip `afterRestart`. */
  #isRestartDue = false;
  #starts = 0;

  constructor(components: RunningDeviceComponents, record: DeviceRecord) {
    this.#components = components;
    this.#record = record;
    this.#retry = new SingleTimer(components.clock, () => void this.#queue.always(() => this.#open("off")));
  }

  get state(): DeviceState {
    return this.#state;
  }

  get isOnFirstStart(): boolean {
    return this.#starts === 1;
  }

  get #lastUnshared(): LastCommand | undefined {
    const last = this.lastCommand;
    return last?.isShared === true ? last.lastUnshared : last;
  }

  /** See `DeviceDirectory.lastCommandOf`. */
  get lastCommand(): LastCommand | undefined {
    return laterOf(this.#lastCommand, this.#controller?.lastDemand);
  }

  /** False once it is stopped. */
  get isPaused(): boolean {
    const pause =
      this.#controller instanceof OutputController ? this.#controller.snapshot()?.commands.pause : undefined;
    return (
      pause !== undefined &&
      (!pause.isApplied || pause.sinceMs + pause.forMs > this.#components.clock.monotonic())
    );
  }

  /** See `Controller.holdsInterlock`. */
  get holdsInterlock(): boolean {
    return this.#controller?.holdsInterlock === true;
  }

  /** Never rejects: a device that cannot start shows why in its state. It may be started again after `stop`. */
  start(wanted: OutputStart, record = this.#record): Promise<void> {
    const start = wanted === "keep" && this.#isRestartDue ? "restart" : wanted;
    this.#isRestartDue = start === "restart";
    this.#starts++;
    if (record.settings.kind !== this.#record.settings.kind) this.close();
    else if (!isDeepStrictEqual(addressOf(record), addressOf(this.#record)))
      this.#disconnect(start === "keep" ? "same-controller" : undefined);
    if (this.#script?.runs(record) === false) this.#closeScript(wanted === "keep");
    this.#record = record;
    this.#keepSnapshot();
    const runner = runners[record.settings.kind];
    if ("controller" in runner) {
      this.#controller ??= runner.controller(this.#runnerComponents(), record);
      this.#controller.configure(record, start);
    }
    this.#running = new AbortController();
    return this.#queue.always(() => this.#open(start));
  }

  /**
   * Starts a stopped device again as it was, possibly under a new name. If its first start was still waiting for the pending
   * changes, it goes on waiting. This does not then wait for it, because the caller may be applying one of them.
   */
  async carryOn(record: DeviceRecord): Promise<void> {
    const isWaiting = this.#isRestartDue && this.isOnFirstStart;
    if (isWaiting) this.#starts = 0;
    const started = this.start("keep", record);
    if (!isWaiting) await started;
  }

  /** Leaves the pin reserved and as it is. */
  async stop(): Promise<void> {
    this.#running.abort();
    return this.#queue.always(async () => {
      this.#retry.cancel();
      await this.#closeDriver();
    });
  }

  /**
   * If this stopped output holds an interlock, switches it off before it gives up its pin. Afterwards nothing could tell the
   * other outputs that the pin is still on.
   *
   * @throws MeshError FAILED_PRECONDITION if it does not go off
   */
  async releaseInterlock(): Promise<void> {
    if (!this.holdsInterlock) return;
    const { name, settings } = this.#record;
    try {
      for (const part of partsOf(this.#record)) {
        const pin =
          (this.#mqtt ?? this.#script)?.pin ?? (await this.#components.reservations.hold(name, part));
        const off = signalOf(part.settings, 0);
        // After a failed write the owner sets the line up again, so a second attempt can succeed.
        await pin?.makeSafe(off).catch(() => pin.makeSafe(off));
      }
    } catch (error) {
      this.#components.shutdown.throwIfAborted();
      const [refused, advice] =
        settings.kind === "cover"
          ? ["rewired", "Disconnect its motor, delete it, and add it again"]
          : [
              "deleted or rewired",
              `Disconnect its load, and first take it out of the interlock ${settings.interlock}`,
            ];
      const problem = `${this.#components.names.nameOf(name)} did not switch off, so it cannot be ${refused}: ${problemOf(error)}`;
      throw new MeshError("FAILED_PRECONDITION", `${problem}. ${advice}`, {
        manual: "guides/devices#interlocks",
      });
    }
  }

  /** For a stopped device that another node has taken over. One on MQTT is left as it is, where that is safe. */
  handOverToOtherNode(): void {
    this.#disconnect("other-node");
  }

  /** For a device that was stopped for good, and whose pin was released. */
  close(): void {
    this.#dropSnapshot?.();
    this.#disconnect();
    this.#closeScript();
    this.#controller?.close();
    this.#controller = undefined;
  }

  /** For a stopped device whose next values will not be comparable with its last. */
  forgetState(): void {
    this.#show({ ...UNKNOWN, isReset: true });
  }

  async operate(command: DeviceCommand, actor: Actor): Promise<DeviceState> {
    const { clock, snapshots } = this.#components;
    const { id, name, settings } = this.#record;
    if (this.#controller === undefined)
      throw fieldError(
        `${this.#components.names.nameOf(name)} is a ${settings.kind}`,
        "name",
        "it can be read, but not set",
      );
    if (command.overSeconds !== undefined && commandsOf(settings)?.canFade !== true)
      throw invalidCommand("overSeconds", "applies only to a dimmer or servo");
    const before = this.#lastCommand;
    const { forSeconds, isShared } = command;
    const lastUnshared = isShared === true ? this.#lastUnshared : undefined;
    const given = { atMs: clock.monotonic(), by: actor, forSeconds, isShared, lastUnshared };
    this.#lastCommand = given;
    // A node that shuts down refuses an "off", but must not resume the run that it was meant to end.
    const isLateOff = (command.value === "off" || command.value === 0) && snapshots.canRetake(id);
    try {
      const outcome = this.#controller.operate(command, actor);
      if (isLateOff) snapshots.retake(id);
      return await outcome;
    } catch (error) {
      if (this.#lastCommand === given && !isLateOff) this.#lastCommand = before;
      throw error;
    }
  }

  /** See `Driver.caughtUp`. */
  async caughtUp(): Promise<void> {
    await this.#driver?.caughtUp?.();
  }

  /** See `Controller.stateAfterOutputs`. */
  async stateAfterOutputs(): Promise<DeviceState | undefined> {
    return this.#controller?.stateAfterOutputs?.();
  }

  /** See `Driver.acceptReport`. */
  async acceptReport(values: ReportedValues): Promise<DeviceState> {
    const name = this.#components.names.nameOf(this.#record.name);
    if (this.#record.settings.source !== "api") throw deviceTakesNoReports(name);
    if (this.#driver?.acceptReport === undefined) throw new MeshError("UNAVAILABLE", `${name} is starting`);
    return this.#driver.acceptReport(values);
  }

  /** See `Metering.correct`. */
  correctMeter(day: number, total: number): void {
    this.#metering?.correct(this.#record, day, total);
    if (this.#state.status === "ok") this.#show(this.#state);
  }

  /** See `DeviceDirectory.catchUpOnOff`. */
  catchUpOnOff(dueAtMs: number, actor: Actor): void {
    const { clock, now } = this.#components;
    this.#lastCommand = laterOf(this.#lastCommand, {
      atMs: clock.monotonic() - (now() - dueAtMs),
      by: actor,
    });
    this.#controller?.catchUpOnOff?.(dueAtMs, actor);
  }

  /** See `RuleHandOver.expectOff`. */
  expectOff(rule: string, deadline: Deadline | undefined): void {
    this.#controller?.expectOff?.(rule, deadline);
  }

  /** See `Controller.distrustCard`. */
  distrustCard(options: { readonly hold: boolean }): void {
    this.#controller?.distrustCard(options);
    if (this.#driver === undefined) this.#isCardDistrusted = true;
    else this.#driver.distrustCard?.();
  }

  async #open(start: OutputStart): Promise<void> {
    const { signal } = this.#running;
    if (signal.aborted) return;
    try {
      const pin = (await this.#hold(start, signal)) ?? NO_PIN;
      const driver = this.#createDriver(pin, start);
      const heir = this.#controller ?? driver;
      if (heir?.resume !== undefined && !this.#hasResumed) await this.#resume(heir, signal);
      if (driver === undefined) return;
      this.#driver = driver;
      if (this.#isCardDistrusted) driver.distrustCard?.();
      this.#isCardDistrusted = false;
      this.#listenTo(pin, driver);
      await driver.start();
    } catch (error) {
      await this.#fail(error);
    } finally {
      this.#isRestartDue &&= signal.aborted;
    }
  }

  #keepSnapshot(): void {
    const take = (): unknown => (this.#controller ?? this.#driver)?.snapshot?.();
    this.#hasResumed = this.#dropSnapshot !== undefined;
    this.#dropSnapshot?.();
    this.#dropSnapshot = this.#components.snapshots.keep(this.#record.id, take);
  }

  async #resume(heir: Resumable, signal: AbortSignal): Promise<void> {
    const { snapshots } = this.#components;
    await abortable(snapshots.loaded(), signal);
    this.#hasResumed = true;
    const snapshot = snapshots.inherited(this.#record.id);
    if (snapshot !== undefined) heir.resume?.(snapshot);
  }

  async #hold(start: OutputStart, signal: AbortSignal): Promise<HeldPin | undefined> {
    const { name, settings } = this.#record;
    if (settings.source === "command" && isOutput(settings.kind)) {
      const { openOutput } = await import("./script/output.ts");
      this.#script ??= await openOutput(this.#components, this.#record, signal);
      return this.#script.pinFor(this.#record);
    }
    if (settings.mqtt === undefined)
      return abortable(this.#components.reservations.hold(name, this.#record), signal);
    const { connect } = await import("./mqtt/index.ts");
    this.#mqtt ??= await connect(this.#components, () => this.#record, signal);
    const { endpoint, pin } = this.#mqtt;
    if (pin !== undefined || start !== "restart")
      await abortable(endpoint.connected(BROKER_WAIT_MS[start]), signal);
    return pin;
  }

  #disconnect(successor?: Successor): void {
    this.#mqtt?.close(successor);
    this.#mqtt = undefined;
  }

  #closeScript(isReplaced = false): void {
    this.#script?.close(isReplaced);
    this.#script = undefined;
  }

  #createDriver(pin: HeldPin, start: OutputStart): Driver | undefined {
    const record = this.#record;
    const runner = runners[record.settings.kind];
    if ("controller" in runner) return this.#controller?.driverFor?.(pin, start, this.#running.signal);
    const components = { ...this.#runnerComponents(), record };
    return (
      this.#mqtt?.driverFor?.(components) ??
      runner.driver(components, { pin, before: this.#state, isRestart: start === "restart" })
    );
  }

  #runnerComponents(): RunnerComponents {
    return {
      ...this.#components,
      report: (state) => this.#show(state),
      createPart: (record, own) => new RunningDevice({ ...this.#components, ...own }, record),
    };
  }

  #listenTo(pin: HeldPin, driver: Driver): void {
    const lost = `The reservation of ${this.#record.resource} was released by force`;
    const unsubscribe = pin.listen({
      onChange: (change, missed) => driver.onPinChange?.(change, missed),
      onTrip: (cause) => driver.onTrip?.(cause),
      onRemoteChange: (change) => {
        if (change.type === "operated")
          this.#lastCommand = { atMs: this.#components.clock.monotonic(), by: { type: "mqtt" } };
        driver.onRemoteChange?.(change);
      },
      onLost: () => {
        void this.#queue.always(async () => {
          if (this.#driver === driver) await this.#fail(new MeshError("ABORTED", lost));
        });
      },
    });
    this.#subscriptions.add(unsubscribe);
  }

  async #fail(error: unknown): Promise<void> {
    await this.#closeDriver();
    if (this.#running.signal.aborted) return;
    this.#controller?.fail?.(error);
    const protection = this.#components.protections.of(this.#record).view;
    this.#show({ ...failedState(error, this.#components.now()), ...(protection && { protection }) });
    this.#retry.set(RETRY_MS);
  }

  async #closeDriver(): Promise<void> {
    const driver = this.#driver;
    this.#driver = undefined;
    this.#subscriptions.end();
    await driver?.stop();
    this.#metering?.stop();
  }

  #metered(state: DeviceState): DeviceState {
    if (!this.#record.channels.some(({ type }) => type === "total")) return state;
    this.#metering ??= new Metering(this.#components, () => {
      if (this.#state.status === "ok") this.#show(this.#state);
    });
    return this.#metering.complete(this.#record, state);
  }

  #show(reported: DeviceState): void {
    const [before, state] = [this.#state, this.#metered(reported)];
    this.#state = state;
    this.#components.report(this.#record, state, before);
  }
}

function laterOf(one: LastCommand | undefined, other: LastCommand | undefined): LastCommand | undefined {
  return (one?.atMs ?? -Infinity) >= (other?.atMs ?? -Infinity) ? one : other;
}

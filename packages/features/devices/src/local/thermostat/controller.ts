import { hash } from "node:crypto";
import {
  type Actor,
  channelOf,
  type Demand,
  type DeviceCommand,
  type DeviceDirectory,
  type DeviceState,
  followsSun,
  type Regulation,
} from "@pi-controller/device-model";
import { followResume, readSnapshot, type Snapshot } from "@pi-controller/device-model/snapshot";
import { isTimeZone, SingleTimer, Subscriptions, unlessLate } from "@pi-controller/runtime";
import { MeshError, standardUnit } from "@pi-controller/schema";
import * as z from "zod";
import { sidesOf } from "../../contract/index.ts";
import type { Demands } from "../../demands.ts";
import type { HandOver } from "../../hand-over.ts";
import { reachableTargets, regulatorSettingsOf } from "../../kinds/thermostat.ts";
import type { DevicesContext } from "../../ports.ts";
import type { DeviceRecord, RuntimeValues } from "../../records.ts";
import type { RuleDefinitions } from "../../rule-definitions.ts";
import { UNKNOWN } from "../../states.ts";
import { type Controller, type DriverComponents, problemOf, timestamp } from "../driver.ts";
import type { Protections } from "../protection/protections.ts";
import { HELD, RuntimeStore, type RuntimeStoreComponents } from "../runtime-store.ts";
import { DeviceRegulator } from "./device-regulator.ts";
import { type Fault, faultOf, rivalRuleOf } from "./faults.ts";
import { riseSchema } from "./rise-check.ts";
import { RiseWatch } from "./rise-watch.ts";
import { PeriodCache } from "./schedule.ts";
import { protectionOf, stateOf } from "./state.ts";
import { afterCommand, afterDemand, decideTarget, type Facts, hasOverrideEnded } from "./target.ts";

export interface ThermostatComponents
  extends RuntimeStoreComponents,
    Pick<DriverComponents, "report">,
    Pick<DevicesContext, "clock" | "location" | "network" | "now" | "timeZone" | "trust"> {
  readonly saved: RuntimeStoreComponents["saved"] & DriverComponents["saved"];
  readonly demands: Pick<Demands, "follow">;
  readonly devices: Pick<
    DeviceDirectory,
    "catchUpOnOff" | "demand" | "get" | "nameOf" | "observe" | "stateOf" | "watch"
  >;
  readonly handOver: Pick<HandOver, "settled">;
  /** See `Driver.caughtUp`. */
  readonly outputCaughtUp: (name: string) => Promise<void>;
  readonly protections: Pick<Protections, "find">;
  readonly ruleDefinitions: Pick<RuleDefinitions, "followRegulator" | "rules">;
}

/** Timers follow the monotonic clock, so the wall clock and the time zone are looked at again this often. */
const CHECK_EVERY_MS = 30_000;
/** Enough for one attempt to switch a plug. One that does not answer gets several, which would outlast the request. */
const OUTPUTS_FOLLOW_WITHIN_MS = 5_000;

/** The target and its override are not in it, because each command saves those. */
const snapshotSchema = z.object({ rises: z.record(z.string(), riseSchema) });

/** Computes a thermostat's target, and passes it to a regulator: its own, or that of the rule that defines it. */
export class ThermostatController implements Controller {
  readonly #components: ThermostatComponents;
  readonly #store: RuntimeStore;
  readonly #timer: SingleTimer;
  readonly #subscriptions = new Subscriptions();
  readonly #periods = new PeriodCache();
  readonly #standing = new Map<string, number | "off">();
  /** The rules whose demands have ended in this run. A demand that is merely repeated after a restart ends no override. */
  readonly #withdrawn = new Set<string>();
  #record: DeviceRecord;
  #regulation: Regulation | undefined;
  #ownRegulator: DeviceRegulator | undefined;
  #riseWatch: RiseWatch | undefined;
  #rival: string | undefined;
  #state: DeviceState = UNKNOWN;
  #fingerprint = "";
  #isClosed = false;

  constructor(components: ThermostatComponents, record: DeviceRecord) {
    this.#components = components;
    this.#record = record;
    this.#store = new RuntimeStore(components, record);
    this.#timer = new SingleTimer(components.clock, () => this.#update());
  }

  configure(record: DeviceRecord): void {
    const { demands, devices, ruleDefinitions, trust } = this.#components;
    this.#subscriptions.end();
    this.#use(undefined);
    this.#record = record;
    this.#fingerprint = "";
    this.#dropOutdatedTarget();
    this.#subscriptions.add(
      devices.observe(() => this.#onDevicesChanged()),
      trust.clock.observe(() => this.#update()),
      demands.follow(record.name, (rule, demand) => this.#onDemand(rule, demand)),
    );
    if (record.definedByRule === undefined) this.#onDevicesChanged();
    else
      this.#subscriptions.add(
        ruleDefinitions.followRegulator(record.definedByRule, (regulator) => {
          this.#use(regulator);
          this.#update();
        }),
      );
  }

  async operate(command: DeviceCommand, actor: Actor): Promise<DeviceState> {
    const { name } = this.#record;
    const changedAt = timestamp(this.#components.now());
    const runtime = afterCommand(this.#facts(), command, actor);
    // It would take effect at a time that nobody expects.
    const problem = this.#regulation === undefined ? this.#idleProblem : this.#fault()?.problem;
    if (problem !== undefined && command.value !== "off")
      throw new MeshError(
        "FAILED_PRECONDITION",
        `${this.#components.devices.nameOf(name)} cannot be set. ${problem}`,
      );
    this.#store.accept({ ...runtime, ...this.#basis(), changedAt }, actor);
    const goesOff = command.value === "off" || (command.value === "toggle" && runtime.isOff === true);
    if (goesOff && this.#regulation !== undefined) this.#endOutputCommands(actor);
    this.#fingerprint = "";
    this.#update();
    const state = this.#state;
    await this.#store.save(actor);
    return state;
  }

  snapshot(): unknown {
    return this.#ownRegulator && { rises: this.#ownRegulator.snapshot() };
  }

  /** A heater that a reboot has switched off needs its whole time to warm up again, so only a planned restart counts. */
  resume(snapshot: Snapshot): void {
    if (snapshot.outage().cause !== "restart") return;
    // Rules start after the devices. Until one has repeated its demand, the reading may seem to be at its target, which ends the count.
    const afterRules = new SingleTimer(this.#components.clock, () => {
      this.#ownRegulator?.resume(readSnapshot(snapshot, () => snapshotSchema)?.rises ?? {});
      this.#update();
    });
    const onContinue = (): void => void this.#components.handOver.settled().then(() => afterRules.set(0));
    this.#subscriptions.add(followResume(snapshot, "hazardous", { onContinue }));
  }

  distrustCard({ hold }: { readonly hold: boolean }): void {
    if (!hold) return;
    this.#store.hold();
    this.#update();
  }

  close(): void {
    this.#isClosed = true;
    this.#subscriptions.end();
    this.#timer.cancel();
    this.#use(undefined);
  }

  async stateAfterOutputs(): Promise<DeviceState> {
    await unlessLate(
      this.#components.clock,
      OUTPUTS_FOLLOW_WITHIN_MS,
      this.#outputsCaughtUp(),
      async () => {},
    );
    return this.#state;
  }

  async #outputsCaughtUp(): Promise<void> {
    const outputs = sidesOf(this.#record.settings).map(({ output }) => output);
    const caughtUp = () => Promise.all(outputs.map(this.#components.outputCaughtUp));
    await caughtUp();
    // One side starts only after the other has stopped.
    if (outputs.length > 1) await caughtUp();
  }

  /** Whoever switches the heating off also means a heater that was switched on by hand. */
  #endOutputCommands(actor: Actor): void {
    for (const { output } of sidesOf(this.#record.settings))
      this.#components.devices.catchUpOnOff(output, Infinity, actor);
  }

  #use(regulation: Regulation | undefined): void {
    this.#regulation?.listen(undefined);
    this.#ownRegulator?.stop();
    this.#ownRegulator = undefined;
    this.#riseWatch?.stop();
    this.#riseWatch = regulation && new RiseWatch(this.#components, this.#record, () => this.#update());
    this.#regulation = regulation;
    regulation?.listen(() => this.#update());
  }

  #onDevicesChanged(): void {
    const { definedByRule } = this.#record;
    if (definedByRule !== undefined || this.#isClosed) return;
    this.#rival = rivalRuleOf(this.#components.ruleDefinitions.rules, this.#record);
    if (this.#rival !== undefined) this.#use(undefined);
    if (this.#rival !== undefined || this.#ownRegulator !== undefined) {
      this.#update();
      return;
    }
    const regulator = new DeviceRegulator(this.#components, this.#record);
    this.#use(regulator);
    this.#ownRegulator = regulator;
    this.#update();
    regulator.start();
  }

  #onDemand(rule: string, demand: Demand | undefined): void {
    const value = demand?.type === "standing" ? demand.value : undefined;
    if (typeof value === "number" || value === "off") {
      const { override } = this.#store.values;
      const isOverruled = override?.overrules.includes(rule) === true && !this.#withdrawn.has(rule);
      if (override !== undefined && !this.#standing.has(rule) && !isOverruled)
        this.#store.values = afterDemand(this.#store.values, rule, value);
      this.#standing.set(rule, value);
      this.#withdrawn.delete(rule);
    } else if (this.#standing.delete(rule)) this.#withdrawn.add(rule);
    else return;
    if (this.#regulation !== undefined) this.#update();
  }

  /** New targets in the settings replace what people have set. A thermostat that is off stays off. */
  #dropOutdatedTarget(): void {
    const { basis, changedBy, isOff, unit = "" } = this.#store.values;
    const current = this.#basis();
    // The device of a rule has no unit while its sensor is unknown.
    const isSameUnit = unit === current.unit || unit === "" || current.unit === "";
    if (basis === undefined || (basis === current.basis && isSameUnit)) return;
    this.#store.values = isOff === true ? { isOff, changedBy } : {};
  }

  #basis(): Pick<RuntimeValues, "basis" | "unit"> {
    const { channels, settings } = this.#record;
    const points = settings.schedule?.map(({ at, days, target }) => [at, days, target]);
    const { mode } = regulatorSettingsOf(settings);
    const basis = hash("sha256", JSON.stringify([mode, settings.target, points])).slice(0, 16);
    return { basis, unit: standardUnit(channels[0]?.unit ?? "") };
  }

  #update(): void {
    if (this.#isClosed) return;
    const { devices } = this.#components;
    const facts = this.#facts();
    if (hasOverrideEnded(facts)) {
      const { override: _override, ...others } = facts.runtime;
      this.#store.values = others;
    }
    if (facts.period !== undefined) this.#saveScheduledTarget(facts.period.target);
    const target = decideTarget(facts);
    const fault = this.#fault();
    const regulation = this.#regulation;
    const isSuspended = this.#store.isHeld || fault?.suspends === true;
    regulation?.setTarget(isSuspended ? "suspended" : target.isOff ? "off" : target.value);
    this.#riseWatch?.observe(regulation, isSuspended || target.isOff ? undefined : target.value);
    if (target.untilMs === undefined && facts.settings.schedule === undefined) this.#timer.cancel();
    else this.#timer.set(Math.min(CHECK_EVERY_MS, Math.ceil((target.untilMs ?? Infinity) - facts.nowMs)));

    const problem = fault?.problem ?? (this.#store.isHeld ? `It is suspended: ${HELD}` : undefined);
    const outputs = sidesOf(facts.settings).map((side) => ({
      ...side,
      name: devices.nameOf(side.output),
      state: devices.stateOf(side.output),
    }));
    const protection = protectionOf(outputs);
    const { mode } = this.#ownRegulator?.activeSide ?? regulatorSettingsOf(facts.settings);
    const state: DeviceState =
      problem !== undefined
        ? { status: "failed", values: {}, problem: problemOf(problem) }
        : regulation === undefined
          ? { ...UNKNOWN, problem: this.#idleProblem }
          : stateOf(this.#record, {
              facts,
              target,
              regulation,
              mode,
              outputs,
              riseProblem: this.#riseWatch?.warning,
              timeProblem: this.#timeProblem(),
            });
    this.#report({ ...state, ...(protection && { protection }) }, facts.nowMs);
  }

  #report(state: DeviceState, nowMs: number): void {
    const fingerprint = JSON.stringify(state);
    if (fingerprint === this.#fingerprint) return;
    this.#fingerprint = fingerprint;
    this.#state = { ...state, at: timestamp(nowMs) };
    this.#components.report(this.#state);
  }

  /** After a power cut, the clock cannot tell which target was in force. */
  #saveScheduledTarget(target: number | "off"): void {
    const { saved } = this.#components;
    if (this.#savedTarget === target) return;
    const { isScheduledOff: _off, scheduledTarget: _target, ...state } = saved.get(this.#record.id);
    saved.set(
      this.#record.id,
      target === "off" ? { ...state, isScheduledOff: true } : { ...state, scheduledTarget: target },
    );
    // A failed write is logged and retried.
    saved.flushSoon().catch(() => undefined);
  }

  get #savedTarget(): number | "off" | undefined {
    const { isScheduledOff, scheduledTarget } = this.#components.saved.get(this.#record.id);
    return isScheduledOff === true ? "off" : scheduledTarget;
  }

  get #idleProblem(): string {
    return this.#fault()?.problem ?? `Its rule, ${this.#record.definedByRule}, is not running`;
  }

  /** A rule looks after its own faults. */
  #fault(): Fault | undefined {
    const { devices, network } = this.#components;
    if (this.#record.definedByRule !== undefined) return undefined;
    if (this.#rival === undefined) return faultOf(devices, this.#record, network.self);
    return { problem: `The rule ${this.#rival} controls the same output`, suspends: true };
  }

  #timeProblem(): string | undefined {
    const { location, timeZone, trust } = this.#components;
    if (!trust.clock.isKnown()) return "Its schedule cannot run until its node's clock is set";
    const zone = timeZone();
    if (zone === undefined) return "Its schedule cannot run until the mesh has a time zone";
    if (location() === undefined && this.#record.settings.schedule?.some(({ at }) => followsSun(at)))
      return "Its schedule cannot run until the mesh has a location";
    return isTimeZone(zone)
      ? undefined
      : `Its schedule cannot run, because its node does not know the time zone ${zone}`;
  }

  #facts(): Facts {
    const { devices, location, now, timeZone, trust } = this.#components;
    const { channels, settings } = this.#record;
    const { channel, schedule, sensor = "" } = settings;
    const nowMs = now();
    const canRun = schedule !== undefined && this.#timeProblem() === undefined;
    // The sensor's range may have shrunk since the limits were worked out.
    const reachable = reachableTargets(settings, channelOf(devices.get(sensor), channel, "thermostat"));
    const { max = Infinity, min = -Infinity } = channels[0] ?? {};
    return {
      nowMs,
      settings,
      limits: { min: Math.max(min, reachable.min), max: Math.min(max, reachable.max) },
      runtime: this.#store.values,
      period: canRun
        ? this.#periods.at(schedule, nowMs, { timeZone: timeZone() ?? "UTC", location: location() })
        : undefined,
      lastTarget: trust.clock.isKnown() ? undefined : this.#savedTarget,
      standing: this.#standing,
    };
  }
}

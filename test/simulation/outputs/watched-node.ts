import type { DeviceDirectory, DeviceState } from "@pi-controller/device-model";
import type { Feature } from "@pi-controller/feature";
import { SimulatedGuard } from "@pi-controller/hardware/testing";
import type { PinsFeature } from "@pi-controller/pins";
import { type Clock, Subscriptions } from "@pi-controller/runtime";
import type { FeatureParts } from "../../../peer/src/member/core.ts";
import { type PinCall, safeCallOf } from "../gpio/watched-pins.ts";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import { homeFeatures, rulesOn, savedPartsOf, userNamesOf } from "./home-features.ts";
import {
  CONTACT_GPIO,
  GARAGE_CONTACT_GPIO,
  gpiosOf,
  HEATER_GPIO,
  INPUTS,
  nameOn,
  RELAY_GPIOS,
  Room,
  SHARED_RULE,
  SWITCHES,
  unitOf,
} from "./house.ts";
import type { Effect, Ending, NodeEvent, RuleSpec } from "./model/events.ts";
import { stateTextOn } from "./state-files.ts";
import { WatchedCard } from "./watched-card.ts";

export interface Moment {
  readonly atMs: number;
  readonly happenings: (NodeEvent | Effect)[];
}

interface Process {
  readonly parts: FeatureParts;
  readonly clock: Clock;
  readonly pins: PinsFeature;
  readonly directory: DeviceDirectory;
  readonly subscriptions: Subscriptions;
  /** The latest event of each kind that is noted only when it changes. */
  readonly noted: Map<string, string>;
  timeOffsetMs: number;
  isReady: boolean;
}

/** A smaller change of a node's time is rounding. */
const CLOCK_JUMP_MS = 1.5;
/** Two timers for the same moment can differ by a floating-point error. */
const SAME_MOMENT_MS = 1e-6;

/**
 * Gives a machine devices and rules, and notes for the model what reaches them: the values of inputs, the time, stops and users.
 * It also notes what their pins do. It never asks what they have decided.
 */
export class WatchedNode {
  readonly machine: SimulatedMachine;
  readonly room: Room;
  readonly card: WatchedCard;
  /** The values that its virtual devices have confirmed, by name. Only an old card may lose one. */
  readonly acknowledged = new Map<string, number>();
  /** Called after each write of its rules. @returns the name of a rule whose change it has noted */
  onRulesWritten: () => string | undefined = () => undefined;
  readonly #world: World;
  readonly #high = new Set<number>();
  #moments: Moment[] = [];
  #process: Process | undefined;
  /** How its last process ended. */
  #ending: Ending = "off";
  /** Whether its card had snapshots when the process began, which removes them. */
  #hasSnapshots = false;
  /** Of the rules on its card, by name. */
  #revisions = new Map<string, string>();

  constructor(world: World, machine: SimulatedMachine) {
    this.#world = world;
    this.machine = machine;
    this.card = new WatchedCard(world, machine, (event) => this.note(event));
    this.room = new Room(world.random(`room ${machine.name}`));
  }

  /** Undefined while no process runs. */
  get directory(): DeviceDirectory | undefined {
    return this.#process?.directory;
  }

  get isReady(): boolean {
    return this.machine.isRunning && this.#process?.isReady === true;
  }

  /** Whether the guard may hold outputs that the next process has yet to take over. */
  get isTakingOver(): boolean {
    return this.#ending !== "off" && this.#process?.isReady !== true;
  }

  /** Call it before the machine starts. */
  install(): void {
    const { machine } = this;
    machine.moreFeatures = (parts, clock, pins) => this.#createFeatures(parts, clock, pins);
    this.#world.pinWatchers.add((each, call) => each === machine && this.#onPinCall(call));
    const guard = new SimulatedGuard({
      clock: this.#world.clock,
      uptimeMs: () => machine.clock.uptimeMs(),
      makeSafe: (target) => {
        if (target.kind === "pin") this.#onPinCall(safeCallOf(target));
      },
    });
    machine.onPause = () => this.#end("hang");
    machine.onClockJump = () => this.#sampleClock();
    machine.guard = {
      connect: (clock) => guard.connect(clock),
      losePeer: () => {
        if (this.#process !== undefined || this.#ending === "hang") this.#end("kill");
        guard.losePeer();
      },
      powerOff: () => {
        this.#end("off");
        this.#high.clear();
        guard.powerOff();
      },
    };
  }

  note(happening: NodeEvent | Effect): void {
    if (happening.type === "card-restored") this.acknowledged.clear();
    this.#sampleClock();
    this.#add(happening);
  }

  /** Returns what has happened since the last call. The last moment is now. */
  takeMoments(): readonly Moment[] {
    this.#sampleClock();
    // Nothing announces a stop that is over when the node hears of it.
    if (this.#process?.isReady === true) void this.#sampleStops(this.#process);
    this.#now();
    const moments = this.#moments;
    this.#moments = [];
    return moments;
  }

  isOn(letter: (typeof SWITCHES)[number]): boolean {
    return gpiosOf(letter).some((gpio) => this.#high.has(gpio));
  }

  setDoor(isClosed: boolean): void {
    this.room.isDoorClosed = isClosed;
    this.machine.peer?.pinSimulation?.pins.set(CONTACT_GPIO, isClosed ? "low" : null);
  }

  setGarage(isClosed: boolean): void {
    this.room.isGarageClosed = isClosed;
    this.machine.peer?.pinSimulation?.pins.set(GARAGE_CONTACT_GPIO, isClosed ? "low" : null);
    this.note({ type: "cover-contact", name: nameOn(this.machine, "garage"), isClosed });
  }

  /** A change may also come from another node, or long after its request, as when the node has restarted in between. */
  #noteRules(): void {
    const noted = this.onRulesWritten();
    const before = this.#revisions;
    const stored = new Map(rulesOn(this.machine).map((rule) => [rule.spec.name, rule]));
    this.#readRevisions();
    for (const name of new Set([...before.keys(), ...stored.keys()])) {
      const rule = stored.get(name);
      if (name === noted || rule?.revision === before.get(name)) continue;
      if (rule?.spec.enabled === true) {
        const { enabled: _enabled, ...spec } = rule.spec;
        this.note({ type: "rule-saved", spec: spec as RuleSpec, author: rule.author });
      } else
        this.note({
          type: rule === undefined || name === SHARED_RULE ? "rule-deleted" : "rule-disabled",
          name,
        });
    }
  }

  #readRevisions(): void {
    this.#revisions = new Map(rulesOn(this.machine).map(({ revision, spec }) => [spec.name, revision]));
  }

  #createFeatures(parts: FeatureParts, clock: Clock, pins: PinsFeature): Feature[] {
    const { card, machine, room } = this;
    card.onStart(parts);
    this.#hasSnapshots = stateTextOn(machine, "snapshots.json") !== undefined;
    this.#readRevisions();
    const { devices, rules } = homeFeatures({
      ...{ machine, room, parts, clock, pins },
      random: this.#world.random(`reads ${machine.name} ${machine.worldMs()}`),
      onAlarm: (isRaised) => this.note({ type: "alarm", isRaised }),
      onInterrupted: (name) => this.note({ type: "interruption-reported", name }),
      onTimeCheck: () => this.note({ type: "clock-read" }),
      onRulesWritten: () => this.#noteRules(),
    });
    const start = async (): Promise<void> => {
      const notes = { subscriptions: new Subscriptions(), noted: new Map(), timeOffsetMs: 0, isReady: false };
      this.#begin({ parts, clock, pins, directory: devices.directory, ...notes });
    };
    // The watching begins before the rules start, and ends before they stop.
    const before = { name: "start of watching", start, stop: async () => {} };
    let ending: Ending = "off";
    const beforeStop: Feature["beforeStop"] = ({ comesBack }) => {
      if (comesBack) ending = "restart";
    };
    const after = { name: "end of watching", start: async () => {}, stop: async () => this.#end(ending) };
    return [
      { oldCardPart: card.part },
      devices,
      { services: [before] },
      rules,
      { services: [after], beforeStop },
    ];
  }

  #begin(process: Process): void {
    const { directory, parts, pins, subscriptions } = process;
    const inputs = this.#world.machines.flatMap((each) => INPUTS.map((input) => nameOn(each, input)));
    const noteUsers = () => this.#noteChange("users", { type: "users", names: userNamesOf(parts) });
    const noteSettings = () => {
      for (const name of inputs) {
        const info = directory.get(name);
        const settings = info && {
          unit: info.channels[0]?.unit ?? "",
          intervalSeconds: info.intervalSeconds,
        };
        this.#noteChange(name, { type: "input-saved", name, settings });
      }
    };
    this.#process = process;
    // What the guard did at the end of the last process comes first, even if no time has passed.
    this.#moments.push({ atMs: this.machine.worldMs(), happenings: [] });
    noteUsers();
    noteSettings();
    this.note({
      type: "started",
      bootId: this.machine.clock.bootId,
      hasSnapshots: this.#hasSnapshots,
      namePrefix: nameOn(this.machine, ""),
      onCard: Object.fromEntries(rulesOn(this.machine).map((rule) => [rule.spec.name, savedPartsOf(rule)])),
      ruleOrder: rulesOn(this.machine).map(({ spec }) => spec.name),
    });
    subscriptions.add(
      parts.trust.observe(noteUsers),
      parts.trust.clock.observe(() => this.note({ type: "clock-announced" })),
      directory.observe(noteSettings),
      directory.watch(inputs, (name, state) => this.#onInput(name, state)),
      // The pin owner follows the same documents, so it is asked after it has had its turn.
      pins.local.observe(() => void process.clock.setTimer(() => void this.#sampleStops(process), 0)),
    );
    void this.#sampleStops(process);
  }

  #end(how: Ending): void {
    const names = [...SWITCHES, "heater"].map((each) => nameOn(this.machine, each));
    const stopped = names.filter((name) => this.directory?.stateOf(name).status === "stopped");
    this.#process?.subscriptions.end();
    this.#process = undefined;
    this.#ending = how;
    this.note({ type: "ended", how, stopped });
  }

  async #sampleStops(process: Process): Promise<void> {
    if (!process.isReady) await process.directory.handOver.settled();
    const pins = await process.pins.local.owner().then(
      (owner) => owner.describe(),
      () => undefined,
    );
    if (this.#process !== process || pins === undefined) return;
    const isStopped = pins.stops.length > 0;
    // After a power cut the node may report an earlier stop than before, which is no new one.
    const hasMissedStop = (pins.lastStopAt ?? "") > (this.card.lastStopAt ?? "");
    const stop = { type: "stop", isStopped } as const;
    if (this.#isNews("stop", stop)) this.note(stop);
    else if (!isStopped && hasMissedStop) this.note({ type: "past-stop" });
    if (!process.isReady) {
      this.note({ type: "ready", hasMissedStop });
      this.card.onReady({ isStopped });
      this.setDoor(this.room.isDoorClosed);
      this.setGarage(this.room.isGarageClosed);
    }
    process.isReady = true;
    if (!isStopped) this.card.lastStopAt = pins.lastStopAt;
  }

  #sampleClock(): void {
    const process = this.#process;
    if (process === undefined) return;
    const { time, trust } = process.parts;
    const { source } = time.status();
    if (!this.machine.hasTimeServer && source !== null && source !== "node" && source !== "clock-set")
      this.#world.violation(
        "outputs",
        `${this.machine.name} trusts the clock that it booted with, as ${source}`,
      );
    const offsetMs = trust.now() - this.machine.worldMs();
    if (Math.abs(offsetMs - process.timeOffsetMs) > CLOCK_JUMP_MS) process.timeOffsetMs = Math.ceil(offsetMs);
    const event = {
      type: "clock",
      offsetMs: process.timeOffsetMs,
      isKnown: trust.clock.isKnown(),
    } as const;
    if (this.#isNews("clock", event)) this.#add(event);
  }

  #onInput(name: string, { at, lastValues, values }: DeviceState): void {
    const [channel, value] = Object.entries(lastValues ?? values)[0] ?? [];
    if (value === undefined) {
      this.note({ type: "input-unknown", name });
      return;
    }
    const confirmed = this.acknowledged.get(name) ?? value;
    if (value !== confirmed)
      this.#world.violation("outputs", `${name} was set to ${confirmed}, but is ${value}`);
    const isSensor = channel === "temperature";
    const unit = isSensor || name.endsWith("limit") ? unitOf(value) : "";
    this.note({
      type: "input-value",
      name,
      reading: { value, unit, wallMs: isSensor ? Date.parse(at ?? "") : undefined },
    });
  }

  #onPinCall(call: PinCall): void {
    if (call.kind === "let-go") return;
    const letter = SWITCHES.find((each) => gpiosOf(each).includes(call.line));
    const isOnNow = (): boolean => (letter === undefined ? this.#high.has(call.line) : this.isOn(letter));
    const wasOn = isOnNow();
    if (call.kind === "drive" && call.level === "high") this.#high.add(call.line);
    else this.#high.delete(call.line);
    const isOn = isOnNow();
    if (isOn === wasOn) return;
    const relay = (["open", "close", "pulse"] as const).find((each) => RELAY_GPIOS[each] === call.line);
    if (relay !== undefined)
      this.note({
        type: "relay",
        name: nameOn(this.machine, relay === "pulse" ? "garage" : "shutter"),
        relay,
        isOn,
      });
    else if (letter !== undefined || call.line === HEATER_GPIO)
      this.note({ type: "pin", name: nameOn(this.machine, letter ?? "heater"), isOn });
  }

  #noteChange(kind: string, event: NodeEvent): void {
    if (this.#isNews(kind, event)) this.note(event);
  }

  #isNews(kind: string, event: NodeEvent): boolean {
    const text = JSON.stringify(event);
    if (this.#process?.noted.get(kind) === text) return false;
    this.#process?.noted.set(kind, text);
    return true;
  }

  #add(happening: NodeEvent | Effect): void {
    const { atMs, happenings } = this.#now();
    if (happening.type !== "clock-read")
      this.#world.trace.add(atMs, `${this.machine.name} ${JSON.stringify(happening)}`);
    else if (happenings.at(-1)?.type === "clock-read") return;
    happenings.push(happening);
  }

  #now(): Moment {
    const atMs = this.machine.worldMs();
    const last = this.#moments.at(-1);
    if (last !== undefined && atMs - last.atMs < SAME_MOMENT_MS) return last;
    const moment = { atMs, happenings: [] };
    this.#moments.push(moment);
    return moment;
  }
}

import type {
  Actor,
  DeviceCommand,
  DeviceDirectory,
  DeviceState,
  StateListener,
} from "@pi-controller/device-model";
import { type ResumeClass, strictestOf } from "@pi-controller/device-model/snapshot";
import type { MetricFamily } from "@pi-controller/feature/metrics";
import type { NewerCopy } from "@pi-controller/feature/old-card";
import type { Finding } from "@pi-controller/feature/problems";
import type { StateHandle } from "@pi-controller/feature/state";
import type { IncomingRequest } from "@pi-controller/mesh";
import { abortable, SerialQueue, type Service } from "@pi-controller/runtime";
import { fieldError, MeshError } from "@pi-controller/schema";
import type { DeviceCatalog } from "../catalog.ts";
import { MAX_DEVICES_PER_NODE, protectedOutputsOf, type ReportedValues } from "../contract/index.ts";
import type { BlockTable, Demands } from "../demands.ts";
import { resumeClassOf } from "../kinds/unattended.ts";
import type { Deletions } from "../migrations/deletions.ts";
import { copiesAfterMigration } from "../migrations/sealed-copy.ts";
import type { OwnedDevice } from "../owner-procedures.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";
import { OwnDeviceProblems } from "../problems/own-devices.ts";
import type { DeviceRecord, RuntimeValues } from "../records.ts";
import { unitsOf } from "../remote/protocol.ts";
import type { RuleDefinitions } from "../rule-definitions.ts";
import { deviceIsDefinedByRule, deviceIsMissing, deviceNotFound, MISSING, UNKNOWN } from "../states.ts";
import { BootLevels } from "./boot-levels.ts";
import { Definitions, definitionsFormat } from "./definitions.ts";
import { DeviceEditor } from "./device-editor.ts";
import { DeviceEvents } from "./device-events.ts";
import { loadCodeFor } from "./lazy-code.ts";
import { collectDeviceMetrics } from "./metrics.ts";
import { devicesIn, isOutdated, missingDevices, protectionsIn } from "./old-card.ts";
import { Interlocks } from "./output/interlocks.ts";
import type { DeviceProtection } from "./protection/device-protection.ts";
import { Protections } from "./protection/protections.ts";
import { Publisher } from "./publisher.ts";
import { ReadingsPublisher } from "./readings-publisher.ts";
import { Reservations } from "./reservations.ts";
import { isRuleDeviceId, RuleDevices } from "./rule-devices.ts";
import { RunningDevice, type RunningDeviceComponents } from "./running-device.ts";
import { hasOutdatedValues, hasRuntimeValues, runtimeValuesOf } from "./runtime-values.ts";
import { SavedStates, statesFormat } from "./saved-states.ts";
import { sealedCopies } from "./sealed-copy.ts";
import { StateLog } from "./state-log.ts";
import { ValuePublisher } from "./value-publisher.ts";

export interface LocalDevicesComponents extends DevicesContext, DevicesPorts {
  readonly blocks: BlockTable;
  readonly catalog: Pick<
    DeviceCatalog,
    "all" | "entries" | "find" | "nodeDevices" | "observe" | "publishedAt" | "refresh"
  >;
  readonly devices: DeviceDirectory;
  readonly ruleDefinitions: RuleDefinitions;
  readonly deletions: Pick<Deletions, "problemOf">;
  readonly demands: Pick<Demands, "follow" | "rename">;
  readonly handOver: RunningDeviceComponents["handOver"];
  readonly snapshots: RunningDeviceComponents["snapshots"];
  readonly onState: StateListener;
  /** Applies the changes that were made while this node was down, at least those of this device. Never rejects. */
  readonly catchUp: (name: string) => Promise<void>;
  /** Asked at the start. Set if the card has turned out to be a copy. */
  readonly copiedCard: () => { readonly newerCopy?: NewerCopy } | undefined;
}

/** Runs the devices that are wired to this node. */
export class LocalDevices implements Service {
  readonly name = "devices";
  readonly bootLevels: BootLevels;
  readonly editor: DeviceEditor;
  /** The files that it needs in order to start. */
  readonly files: readonly Pick<StateHandle, "onReadable">[];
  readonly #components: LocalDevicesComponents;
  readonly #running = new Map<string, RunningDevice>();
  readonly #changes = new SerialQueue({
    maxWaiting: MAX_DEVICES_PER_NODE,
    refusal: () => new MeshError("RESOURCE_EXHAUSTED", "Too many device changes are queued on this node"),
  });
  readonly #interlocks = new Interlocks();
  readonly #stopping = new AbortController();
  readonly #definitions: Definitions;
  readonly #saved: SavedStates;
  readonly #reservations: Reservations;
  readonly #events: DeviceEvents;
  readonly #protections: Protections;
  readonly #log: StateLog;
  readonly #publisher: Publisher;
  readonly #values: ValuePublisher;
  readonly #readings: ReadingsPublisher;
  readonly #ruleDevices: RuleDevices;
  readonly #problems: OwnDeviceProblems;
  #areRulesStarted = false;
  #recordsAtStart: readonly DeviceRecord[] = [];

  constructor(components: LocalDevicesComponents) {
    // The pins may take seconds to start, and a stop must not wait for that.
    const owner = () => abortable(components.pins.owner(), this.#stopping.signal);
    const definitionsFile = components.state.open("definitions", definitionsFormat);
    const statesFile = components.state.open("states", statesFormat);
    this.files = [definitionsFile, statesFile];
    this.#components = components;
    this.#definitions = new Definitions(definitionsFile, () => {
      this.#protections.update();
      components.catalog.refresh();
    });
    this.bootLevels = new BootLevels({
      ...components,
      definitions: this.#definitions,
      changes: this.#changes,
      shutdown: this.#stopping.signal,
    });
    this.#saved = new SavedStates({ ...components, statesFile });
    this.#reservations = new Reservations({
      ...components,
      pins: { ...components.pins, owner },
      rightsToTake: (name) => this.editor.rightsToTake(name),
    });
    this.#events = new DeviceEvents(components);
    this.#protections = new Protections({
      ...components,
      changes: this.#changes,
      definitions: this.#definitions,
      deviceEvents: this.#events,
      onSaved: () => void this.#publisher.publish(),
      records: () => this.#active(),
      saved: this.#saved,
    });
    this.#log = new StateLog({
      ...components,
      currentStates: () =>
        this.listed().map((record) => [
          record.name,
          { ...(this.stateOf(record.name) ?? UNKNOWN), units: unitsOf(record) },
        ]),
    });
    this.#publisher = new Publisher({
      ...components,
      records: () => this.listed(),
      protectionOf: ({ id }) => this.#definitions.protections.get(id),
      areRulesStarted: () => this.#areRulesStarted,
      remove: ({ name }) => this.editor.delete(name, { by: "a user, while the node was down" }),
    });
    this.#values = new ValuePublisher({ ...components, values: () => this.#runtimeValues() });
    this.#readings = new ReadingsPublisher({
      ...components,
      devices: () => this.#active().map((record) => this.#owned(record)),
    });
    this.#ruleDevices = new RuleDevices({
      ...components,
      stored: () => this.records(),
      apply: (...change) => this.#applyRuleDevice(...change),
    });
    this.#problems = new OwnDeviceProblems(components);
    this.editor = this.#createEditor();
  }

  /** Returns once the devices are known. They show as `unknown` until the pins are ready. */
  async start(): Promise<void> {
    void this.#components.snapshots.loaded();
    await this.#definitions.load((wasDamaged) =>
      wasDamaged ? sealedCopies(this.#components) : copiesAfterMigration(this.#components),
    );
    await Promise.all(this.records().map(({ settings }) => loadCodeFor(settings)));
    await this.#saved.load((id) => isRuleDeviceId(id) || this.records().some((record) => record.id === id));
    this.#components.catalog.refresh();
    this.#recordsAtStart = this.records();
    this.#protections.start();
    for (const record of this.records()) void this.#add(record, { isStored: true }).start("restart");
    this.#ruleDevices.start();
    const copied = this.#components.copiedCard();
    if (copied !== undefined) this.#distrustOutputs(copied.newerCopy);
    void this.#changes.always(() => this.editor.releaseUnused());
    void this.bootLevels.update();
    this.#publisher.start();
    void this.#components.rulesStarted().then(() => {
      if (this.#stopping.signal.aborted) return;
      this.#areRulesStarted = true;
      this.#values.start();
      void this.#publisher.publish();
    });
  }

  async stop(): Promise<void> {
    this.#components.snapshots.seal();
    this.#stopping.abort(new MeshError("UNAVAILABLE", "This node is shutting down"));
    this.bootLevels.stop();
    this.#protections.stop();
    this.#publisher.stop();
    this.#values.stop();
    this.#readings.stop();
    this.#ruleDevices.stop();
    const stopDevices = () => Promise.all(Array.from(this.#running.values(), (device) => device.stop()));
    await stopDevices();
    // A change that was under way may have started one more.
    await this.#changes.always(stopDevices);
    for (const device of this.#running.values()) device.close();
    this.#reservations.stop();
    this.#events.flush();
    await this.#saved.stop();
  }

  records(): readonly DeviceRecord[] {
    return this.#definitions.records;
  }

  /** Includes the devices with `isMissing`, and those of rules. */
  listed(): readonly DeviceRecord[] {
    return [...this.#active(), ...this.#definitions.missing];
  }

  /** @returns undefined if this node has no such device */
  stateOf(name: string): DeviceState | undefined {
    const problem = this.#waitReasonOf(name);
    if (problem !== undefined) return { ...UNKNOWN, problem };
    return this.#running.get(name)?.state ?? (this.#findMissing(name) && MISSING);
  }

  #waitReasonOf(name: string): string | undefined {
    return this.#running.get(name)?.state === UNKNOWN ? this.#components.pins.waitReason?.() : undefined;
  }

  findings(): Finding[] {
    return this.#problems.findings(this.listed());
  }

  metrics(): MetricFamily[] {
    return collectDeviceMetrics(
      this.#active().map((record) => this.#owned(record)),
      this.#components.names,
    );
  }

  /** Publishes the readings at once if the node has a counter. Never rejects. */
  async publishTotals(): Promise<void> {
    if (this.records().some(({ settings }) => settings.kind === "counter")) await this.#readings.publish();
  }

  answerStates(request: IncomingRequest): Promise<Uint8Array> {
    return this.#log.answer(request);
  }

  async operate(name: string, command: DeviceCommand, actor: Actor): Promise<DeviceState> {
    const reason = actor.type === "rule" ? undefined : this.#waitReasonOf(name);
    if (reason !== undefined)
      throw new MeshError("UNAVAILABLE", `${this.#components.names.nameOf(name)} is not ready: ${reason}`);
    return this.#deviceOf(name).operate(command, actor);
  }

  /** See `Controller.stateAfterOutputs`. */
  async stateAfterOutputs(name: string): Promise<DeviceState | undefined> {
    return this.#running.get(name)?.stateAfterOutputs();
  }

  /** See `protectedOutputsOf`. */
  outputsOf(name: string): string[] {
    return protectedOutputsOf(name, this.#active().find((record) => record.name === name)?.settings);
  }

  /** @returns the device's state afterwards @throws MeshError NOT_FOUND, INVALID_ARGUMENT; as `change` */
  async changeProtection(
    name: string,
    change: (protections: readonly DeviceProtection[]) => Promise<unknown>,
  ): Promise<DeviceState> {
    const device = this.#deviceOf(name);
    const protections = this.outputsOf(name).flatMap((output) => this.#protections.find(output) ?? []);
    if (protections.length === 0)
      throw fieldError(
        `${this.#components.names.nameOf(name)} has no blocks or trips`,
        "name",
        "must be an output, a thermostat or a cover",
      );
    await change(protections);
    return device.state;
  }

  async acceptReport(name: string, values: ReportedValues): Promise<DeviceState> {
    return this.#deviceOf(name).acceptReport(values);
  }

  /** @throws MeshError UNAVAILABLE if the disk has refused */
  async correctMeter(name: string, day: number, total: number): Promise<void> {
    this.#running.get(name)?.correctMeter(day, total);
    await this.#saved.flush();
  }

  /** See `RuleHandOver.classOf`. */
  resumeClassOf(names: readonly string[]): ResumeClass {
    const records = this.#active();
    const thermostats = records.filter(({ settings }) => settings.kind === "thermostat");
    const regulated = thermostats.flatMap(({ name }) => this.outputsOf(name));
    const classOf = ({ name, settings }: DeviceRecord): ResumeClass => {
      const isRegulated = regulated.includes(name) || this.#protections.find(name)?.canBeBlocked === true;
      return resumeClassOf(settings, { isRegulated });
    };
    return strictestOf(records.filter(({ name }) => names.includes(name)).map(classOf));
  }

  /** See `DeviceProtection.hold`. Does nothing for a device that is neither an output nor a cover. */
  hold(name: string, rules: readonly string[]): void {
    this.#protections.find(name)?.hold(rules, this.stateOf(name)?.status === "ok");
  }

  running(name: string): Pick<RunningDevice, "catchUpOnOff" | "expectOff" | "lastCommand"> | undefined {
    return this.#running.get(name);
  }

  /**
   * See `OldCardPart`. Drops the values that outputs have kept. With a newer copy, it also holds the outputs that have changed,
   * and lists the devices that the card lacks.
   *
   * @throws MeshError if that cannot be saved; it has taken effect nevertheless
   */
  async distrustCard(newerCopy?: NewerCopy): Promise<void> {
    this.#distrustOutputs(newerCopy);
    await this.#saved.flush();
    if (newerCopy === undefined) return;
    const isTaken = (name: string) =>
      this.#recordsAtStart.some((record) => record.name === name) ||
      (this.#components.catalog.all().get(name) ?? []).some(({ record }) => record.isMissing !== true);
    await this.editor.setMissing(() => missingDevices(devicesIn(newerCopy), isTaken));
  }

  /** Stops listing the devices that an old card lacks. @throws as `Definitions.save` */
  forgetMissing(): Promise<void> {
    return this.editor.setMissing(() => []);
  }

  #createEditor(): DeviceEditor {
    const components = {
      ...this.#components,
      bootLevels: this.bootLevels,
      changes: this.#changes,
      definitions: this.#definitions,
      deviceEvents: this.#events,
      log: this.#log,
      protections: this.#protections,
      publisher: this.#publisher,
      reservations: this.#reservations,
      saved: this.#saved,
      shutdown: this.#stopping.signal,
    };
    return new DeviceEditor(components, {
      add: (record) => this.#add(record),
      require: (name) => this.#require(name),
      owned: (record) => this.#owned(record),
      rename: (name, newName) => this.#rename(name, newName),
      remove: (name) => void this.#running.delete(name),
      retire: (name, device) => this.#retire(name, device),
    });
  }

  #distrustOutputs(newerCopy: NewerCopy | undefined, records = this.#active()): void {
    const newer = devicesIn(newerCopy);
    const protections = protectionsIn(newerCopy);
    for (const record of records) {
      const protection = protections.get(record.name);
      if (protection !== undefined) this.#protections.distrustCard(record, protection);
      const hold =
        newerCopy !== undefined &&
        (isOutdated(record, this.#recordsAtStart, newer) ||
          (this.#isFromCard(record) && hasOutdatedValues(record, this.#saved.get(record.id), newerCopy)));
      this.#running.get(record.name)?.distrustCard({ hold });
    }
  }

  #isFromCard(record: DeviceRecord): boolean {
    return record.definedByRule !== undefined || this.#recordsAtStart.includes(record);
  }

  /** The devices that run. */
  #active(): readonly DeviceRecord[] {
    return [...this.records(), ...this.#ruleDevices.records];
  }

  #runtimeValues(): Map<string, RuntimeValues | undefined> {
    const valuesOf = (record: DeviceRecord) =>
      runtimeValuesOf(record, this.#owned(record).state, this.#saved.get(record.id));
    return new Map(
      this.#active()
        .filter(hasRuntimeValues)
        .map((record) => [record.id, valuesOf(record)]),
    );
  }

  #applyRuleDevice(before: DeviceRecord | undefined, after: DeviceRecord | undefined): void {
    this.#protections.update();
    let device = before && this.#running.get(before.name);
    if (before !== undefined && device !== undefined && before.name !== after?.name) {
      this.#running.delete(before.name);
      if (after === undefined) this.#saved.delete(before.id);
      this.#retire(before.name, device);
      device = undefined;
    }
    if (after !== undefined) {
      void (device ?? this.#add(after)).start("keep", after);
      if (!this.#areRulesStarted) this.#distrustOutputs(this.#components.copiedCard()?.newerCopy, [after]);
    }
    void this.#publisher.publish();
  }

  #rename(name: string, newName: string): void {
    this.#running.set(newName, this.#deviceOf(name));
    this.#running.delete(name);
    this.#components.demands.rename(name, newName);
    this.#log.reset();
    this.#components.onState(name, UNKNOWN);
  }

  #retire(name: string, device: RunningDevice): void {
    device.close();
    this.#log.reset();
    this.#values.request();
    this.#components.onState(name, UNKNOWN);
  }

  #findMissing(name: string): DeviceRecord | undefined {
    return this.#definitions.missing.find((record) => record.name === name);
  }

  #deviceOf(name: string): RunningDevice {
    const device = this.#running.get(name);
    if (device === undefined) throw this.#notRunning(name);
    return device;
  }

  #notRunning(name: string): MeshError {
    return this.#findMissing(name) === undefined
      ? deviceNotFound(name)
      : deviceIsMissing(this.#components.names.nameOf(name));
  }

  /** @param options.isStored it comes from the file, and so may have a pending change */
  #add(record: DeviceRecord, { isStored = false } = {}): RunningDevice {
    const rulesStarted = async (): Promise<void> => {
      // A later start may be for the very change that is being applied.
      const mustCatchUp = isStored && device.isOnFirstStart;
      await this.#components.rulesStarted();
      if (!mustCatchUp) return;
      await this.#components.catchUp(record.name);
      await this.#components.catchUpOnTemplate?.(record.name);
    };
    const report = (current: DeviceRecord, state: DeviceState, before: DeviceState) => {
      this.#log.add(current.name, { ...state, units: unitsOf(current) });
      this.#events.stateChanged(current, state, before);
      if (hasRuntimeValues(current)) this.#values.request();
      this.#readings.onState(current.name, state);
      // Last, because a rule may set this device again before the call returns.
      this.#components.onState(current.name, state);
    };
    const device: RunningDevice = new RunningDevice(
      { ...this.#deviceComponents(), report, rulesStarted },
      record,
    );
    this.#running.set(record.name, device);
    return device;
  }

  #deviceComponents(): Omit<RunningDeviceComponents, "report"> {
    const shutdown = this.#stopping.signal;
    return {
      ...this.#components,
      interlocks: this.#interlocks,
      outputCaughtUp: async (name) => this.#running.get(name)?.caughtUp(),
      protections: this.#protections,
      reservations: this.#reservations,
      saved: this.#saved,
      shutdown,
    };
  }

  #require(name: string): readonly [DeviceRecord, RunningDevice] {
    const record = this.#active().find((each) => each.name === name);
    if (record?.definedByRule !== undefined) throw deviceIsDefinedByRule(name, record.definedByRule);
    const device = this.#running.get(name);
    if (record === undefined || device === undefined) throw this.#notRunning(name);
    return [record, device];
  }

  #owned(record: DeviceRecord): OwnedDevice {
    return { record, state: this.stateOf(record.name) ?? UNKNOWN };
  }
}

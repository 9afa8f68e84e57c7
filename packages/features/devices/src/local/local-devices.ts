import { isDeepStrictEqual } from "node:util";
import type { Actor, DeviceCommand, DeviceState, StateListener } from "@pi-controller/device-model";
import type { MetricFamily } from "@pi-controller/feature/metrics";
import type { NewerCopy } from "@pi-controller/feature/old-card";
import type { IncomingRequest } from "@pi-controller/mesh";
import type { CallOrigin } from "@pi-controller/procedures";
import { abortable, SerialQueue, type Service } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { DeviceCatalog } from "../catalog.ts";
import { type DeviceSettings, type DeviceUpdate, MAX_DEVICES_PER_NODE } from "../contract/index.ts";
import type { Deletions } from "../deletions.ts";
import type { Demands } from "../demands.ts";
import type { OwnedDevice } from "../owner-procedures.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";
import { type DeviceRecord, devicesCollection } from "../records.ts";
import { unitsOf } from "../remote/protocol.ts";
import { updatedSettings } from "../settings-update.ts";
import { deviceIsMissing, deviceNotFound, MISSING, UNKNOWN } from "../states.ts";
import { checkInterlock } from "./check-interlock.ts";
import { Definitions } from "./definitions.ts";
import { DeviceEvents } from "./device-events.ts";
import { type Edit, editOf, setsCount, withStoredUnits } from "./edit.ts";
import { deviceMetrics } from "./metrics.ts";
import { isOutdated, missingDevices } from "./old-card.ts";
import { Interlocks } from "./output/interlocks.ts";
import { checkWiring, planDevice, sourceOf } from "./plan.ts";
import { Publisher } from "./publisher.ts";
import { Reservations } from "./reservations.ts";
import { RunningDevice } from "./running-device.ts";
import { SavedStates } from "./saved-states.ts";
import { StateLog } from "./state-log.ts";

export interface LocalDevicesComponents extends DevicesContext, DevicesPorts {
  readonly catalog: Pick<DeviceCatalog, "all" | "refresh">;
  readonly deletions: Pick<Deletions, "problemOf">;
  readonly demands: Pick<Demands, "follow">;
  readonly onState: StateListener;
  /** Asked at the start. Set if the card has turned out to be a copy. */
  readonly copiedCard: () => { readonly newerCopy?: NewerCopy } | undefined;
}

type BeginChange = CallOrigin["beginChange"];

interface Creation {
  readonly beginChange?: BeginChange;
  readonly by: string;
  /** The node whose device of this name is about to be deleted. */
  readonly movedFrom?: NodeId | undefined;
}

/** The devices that are wired to this node. Their definitions change one at a time, and commands never wait for that. */
export class LocalDevices implements Service {
  readonly name = "devices";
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
  readonly #log: StateLog;
  readonly #publisher: Publisher;
  #recordsAtStart: readonly DeviceRecord[] = [];

  constructor(components: LocalDevicesComponents) {
    // The pins may take seconds to start, and a stop must not wait for that.
    const owner = () => abortable(components.pins.owner(), this.#stopping.signal);
    this.#components = components;
    this.#definitions = new Definitions(components.definitionsFile, () => components.catalog.refresh());
    this.#saved = new SavedStates(components);
    this.#reservations = new Reservations({ ...components, pins: { ...components.pins, owner } });
    this.#events = new DeviceEvents(components);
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
      remove: ({ name }) => this.delete(name, "a user, while the node was down"),
    });
  }

  /** Returns once the devices are known. They show as `unknown` until the pins are ready. */
  async start(): Promise<void> {
    await this.#definitions.load();
    await this.#saved.load(this.records().map(({ id }) => id));
    this.#recordsAtStart = this.records();
    for (const record of this.records()) void this.#add(record).start("restart");
    const copied = this.#components.copiedCard();
    if (copied !== undefined) this.#distrustOutputs(copied.newerCopy);
    void this.#changes.always(() => this.#releaseUnused());
    this.#publisher.start();
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new MeshError("UNAVAILABLE", "This node is shutting down"));
    this.#publisher.stop();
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

  /** Includes the devices with `isMissing`. */
  listed(): readonly DeviceRecord[] {
    return [...this.records(), ...this.#definitions.missing];
  }

  /** @returns undefined if this node has no such device */
  stateOf(name: string): DeviceState | undefined {
    return this.#running.get(name)?.state ?? (this.#findMissing(name) && MISSING);
  }

  metrics(): MetricFamily[] {
    return deviceMetrics(this.records().map((record) => this.#owned(record)));
  }

  answerStates(request: IncomingRequest): Promise<Uint8Array> {
    return this.#log.answer(request);
  }

  async operate(name: string, command: DeviceCommand, actor: Actor): Promise<DeviceState> {
    const device = this.#running.get(name);
    if (device === undefined) throw this.#notRunning(name);
    return device.operate(command, actor);
  }

  /** See `DeviceDirectory.catchUpOnOff`. */
  catchUpOnOff(name: string, dueAtMs: number, actor: Actor): void {
    this.#running.get(name)?.catchUpOnOff(dueAtMs, actor);
  }

  /** A new output is off, whatever it does after a restart. @throws MeshError as `devices.create` */
  create(
    name: string,
    settings: DeviceSettings,
    { beginChange, by, movedFrom }: Creation,
  ): Promise<OwnedDevice> {
    return this.#change(async () => {
      beginChange?.();
      const { newId, sensors } = this.#components;
      this.#checkRoomFor(name, movedFrom);
      const record = { id: newId(), name, revision: 1, ...(await planDevice(settings, sensors)) };
      await this.#checkWiring(record, movedFrom);
      await this.#definitions.ensureFile();
      try {
        await this.#reservations.hold(name, record);
        await this.#definitions.save([...this.records(), record]);
      } catch (error) {
        await this.#releaseUnused();
        throw error;
      }
      await this.#add(record).start("off");
      await this.#announce("created", record, by);
      return this.#owned(record);
    });
  }

  /** An output keeps its state unless its wiring or interlock changes. @throws MeshError as `devices.update` */
  update(update: DeviceUpdate, by: string, beginChange?: BeginChange): Promise<OwnedDevice> {
    return this.#change(async () => {
      beginChange?.();
      const [before, device] = this.#require(update.name);
      const settings = withStoredUnits(before.settings, updatedSettings(before.settings, update), update);
      if (isDeepStrictEqual(settings, before.settings) && !setsCount(update)) return this.#owned(before);
      const plan = await planDevice(settings, this.#components.sensors);
      const record = { id: before.id, name: before.name, revision: before.revision + 1, ...plan };
      const edit = editOf(before, record, update);
      if (edit.changesOnlyLabels) await this.#replace(record);
      else await this.#keepingDriver(before, record, () => this.#reconfigure(device, before, record, edit));
      await this.#announce("updated", record, by);
      return this.#owned(record);
    });
  }

  /** Its pin goes to the safe state. @throws MeshError NOT_FOUND; as `RunningDevice.releaseInterlock` */
  delete(name: string, by: string, beginChange?: BeginChange): Promise<void> {
    return this.#change(async () => {
      beginChange?.();
      const missing = this.#findMissing(name);
      if (missing !== undefined) {
        await this.#listAsMissing(this.#definitions.missing.filter((other) => other !== missing));
        this.#events.configured("deleted", missing, by);
        return;
      }
      const [record, device] = this.#require(name);
      const isInterlocked = record.settings.interlock !== undefined;
      try {
        if (isInterlocked) await device.stop().then(() => device.releaseInterlock());
        await this.#definitions.save(this.records().filter((other) => other !== record));
      } catch (error) {
        if (isInterlocked) await device.start("off");
        throw error;
      }
      await device.stop();
      this.#running.delete(name);
      await this.#releaseUnused();
      device.close();
      this.#saved.delete(record.id);
      this.#log.reset();
      this.#components.onState(name, UNKNOWN);
      await this.#announce("deleted", record, by);
    });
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
    await this.#change(() => this.#listAsMissing(missingDevices(newerCopy.all(devicesCollection), isTaken)));
  }

  /** Stops listing the devices that an old card lacks. @throws as `Definitions.save` */
  forgetMissing(): Promise<void> {
    return this.#change(() => this.#listAsMissing([]));
  }

  #distrustOutputs(newerCopy: NewerCopy | undefined): void {
    const newer = newerCopy?.all(devicesCollection);
    for (const record of this.records()) {
      const hold = newer !== undefined && isOutdated(record, this.#recordsAtStart, newer);
      this.#running.get(record.name)?.distrustCard({ hold });
    }
  }

  async #listAsMissing(missing: readonly DeviceRecord[]): Promise<void> {
    if (isDeepStrictEqual(missing, this.#definitions.missing)) return;
    await this.#definitions.save(this.records(), missing);
    this.#log.reset();
    await this.#publisher.publish();
  }

  #findMissing(name: string): DeviceRecord | undefined {
    return this.#definitions.missing.find((record) => record.name === name);
  }

  #notRunning(name: string): MeshError {
    return this.#findMissing(name) === undefined ? deviceNotFound(name) : deviceIsMissing(name);
  }

  /** Keeps an unchanged sensor open during `work`, because removing its overlay would interrupt other sensors. */
  async #keepingDriver(before: DeviceRecord, after: DeviceRecord, work: () => Promise<void>): Promise<void> {
    const [old, source] = [before, after].map(({ settings }) =>
      settings.kind === "sensor" ? sourceOf(settings) : undefined,
    );
    if (source === undefined || !isDeepStrictEqual(source, old)) return work();
    const sensor = await this.#components.sensors.open(source);
    try {
      await work();
    } finally {
      // A shutdown must not wait for the root helper.
      if (!this.#stopping.signal.aborted) await sensor.close();
    }
  }

  async #reconfigure(
    device: RunningDevice,
    before: DeviceRecord,
    record: DeviceRecord,
    edit: Edit,
  ): Promise<void> {
    await this.#checkWiring(record);
    // Wiring on another pin is tried first, so that a refusal leaves the device undisturbed.
    const needsPinBack = before.resource === record.resource && !edit.isSameWiring;
    let isStopped = false;
    const stop = () => {
      isStopped = true;
      return device.stop();
    };
    let isOff = false;
    const giveUpPin = async () => {
      isOff = true;
      await stop();
      await device.releaseInterlock();
    };
    try {
      if (needsPinBack) await giveUpPin();
      await this.#reservations.hold(record.name, record);
      if (before.resource !== record.resource && before.settings.interlock !== undefined) await giveUpPin();
      if (edit.changesMeaning) {
        // Stop before the new settings are visible, or observers would mistake the last values for new ones.
        await stop();
        device.forgetState();
      }
      await this.#replace(record);
    } catch (error) {
      await this.#releaseUnused();
      if (isStopped && edit.changesMeaning) device.forgetState();
      if (isStopped) await device.start(isOff ? "off" : "keep");
      throw error;
    }
    await stop();
    await this.#releaseUnused();
    // Saving new settings ends the hold after an old card, as when the newer ones are restored.
    const { isHeld: _isHeld, ...saved } = this.#saved.get(record.id);
    this.#saved.set(record.id, edit.dropsSavedState ? {} : saved);
    await device.start(edit.keepsOutput ? "keep" : "off", record);
    // A counter's new total must not be undone by a power cut.
    await this.#saved.saveNow();
  }

  #change<T>(work: () => Promise<T>): Promise<T> {
    return this.#changes.run(() => {
      this.#stopping.signal.throwIfAborted();
      return work();
    });
  }

  #add(record: DeviceRecord): RunningDevice {
    const report = (current: DeviceRecord, state: DeviceState, before: DeviceState) => {
      this.#components.onState(current.name, state);
      this.#log.add(current.name, { ...state, units: unitsOf(current) });
      this.#events.stateChanged(current, state, before);
    };
    const parts = {
      interlocks: this.#interlocks,
      reservations: this.#reservations,
      saved: this.#saved,
      shutdown: this.#stopping.signal,
      report,
    };
    const device = new RunningDevice({ ...this.#components, ...parts }, record);
    this.#running.set(record.name, device);
    return device;
  }

  #replace(record: DeviceRecord): Promise<void> {
    return this.#definitions.save(this.records().map((other) => (other.id === record.id ? record : other)));
  }

  #require(name: string): readonly [DeviceRecord, RunningDevice] {
    const record = this.records().find((each) => each.name === name);
    const device = this.#running.get(name);
    if (record === undefined || device === undefined) throw this.#notRunning(name);
    return [record, device];
  }

  #checkRoomFor(name: string, movedFrom: NodeId | undefined): void {
    const { catalog, membership, network } = this.#components;
    const namesakes = catalog.all().get(name) ?? [];
    const taken = namesakes.find(({ node, record }) =>
      node === network.self ? record.isMissing !== true : node !== movedFrom,
    );
    if (taken !== undefined) {
      const message = `There is already a device called ${name}, on ${membership.nameOf(taken.node)}`;
      throw new MeshError("ALREADY_EXISTS", message, { fields: [{ field: "name", message }] });
    }
    if (this.records().length >= MAX_DEVICES_PER_NODE) {
      throw new MeshError("RESOURCE_EXHAUSTED", `A node can have at most ${MAX_DEVICES_PER_NODE} devices`);
    }
  }

  async #checkWiring(record: DeviceRecord, movedFrom?: NodeId): Promise<void> {
    const others = this.records().filter(({ id }) => id !== record.id);
    checkWiring(record, others);
    checkInterlock(this.#components, record, { others, movedFrom });
    await this.#reservations.checkDataPin(record.name, record);
  }

  /** Never rejects: what is left over is released by the next change or start. */
  async #releaseUnused(): Promise<void> {
    await this.#reservations.releaseOthers(this.records()).catch((error: unknown) => {
      if (!this.#stopping.signal.aborted)
        this.#components.logger.warn({ error }, "Could not release a device's pin");
    });
  }

  async #announce(what: "created" | "updated" | "deleted", record: DeviceRecord, by: string): Promise<void> {
    this.#events.configured(what, record, by);
    await this.#publisher.publish();
  }

  #owned(record: DeviceRecord): OwnedDevice {
    return { record, state: this.stateOf(record.name) ?? UNKNOWN };
  }
}

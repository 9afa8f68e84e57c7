import { isDeepStrictEqual } from "node:util";
import { devicesInFormula } from "@pi-controller/device-model";
import type { CallOrigin, Requester } from "@pi-controller/procedures";
import { sleepUntilWoken } from "@pi-controller/runtime";
import { type Admitted, GroupCommit, type Solitary } from "@pi-controller/runtime/group-commit";
import { type Access, MeshError, type NodeId } from "@pi-controller/schema";
import { type DeviceSettings, type DeviceUpdate, isOutput, operating } from "../contract/index.ts";
import { demandEffects, effectsInMesh } from "../demand-effects.ts";
import type { DeviceEdit, PlacedDevice } from "../effects.ts";
import { checkOffPull, pullRefusalOf, pullsOf } from "../kinds/boot-check.ts";
import type { DevicePlan } from "../kinds/kind.ts";
import type { OwnedDevice } from "../owner-procedures.ts";
import type {
  Arrival,
  DeviceRecord,
  FormerPlace,
  Original,
  RuntimeValues,
  StoredProtection,
} from "../records.ts";
import { updatedSettings } from "../settings-update.ts";
import { type AdmittedDevice, catalogWith, type Listing, recordsOf, recordsWith } from "./admitted.ts";
import { checkDeadline } from "./check-deadline.ts";
import { checkInterlock } from "./check-interlock.ts";
import { checkNewDevice, freeTopicName } from "./check-new-device.ts";
import type { Definitions } from "./definitions.ts";
import { authorship, editOf, needsNewAuthor, savedBy, setsCount, withStoredUnits } from "./edit.ts";
import type { EditorComponents, RunningDevices } from "./editor-components.ts";
import { loadCodeFor } from "./lazy-code.ts";
import { checkWiring, planDevice } from "./plan.ts";
import { isMinor, type Reconfiguration, reconfigure, restartWith } from "./reconfigure.ts";
import { inputUnitsOf, unitChanges } from "./sources/input-units.ts";
import { startArrived } from "./start-arrived.ts";

/** How long a new thermostat waits for a sensor that has only just been added on another node. */
const SENSOR_VISIBLE_WITHIN_MS = 2_000;

interface Change {
  readonly beginChange?: CallOrigin["beginChange"];
  readonly by: string;
  /** Must have the rights to the change's effects. Left out if the change was authorized before. */
  readonly requester?: Requester;
}

interface Creation extends Change {
  /** From a backup, or from the node that it is moved from. */
  readonly values?: RuntimeValues | undefined;
  /** The node whose device of this name is about to be deleted. */
  readonly movedFrom?: NodeId | undefined;
  /** Its settings there. */
  readonly formerSettings?: DeviceSettings | undefined;
  readonly original?: Original | undefined;
  readonly arrival?: Arrival | undefined;
}

interface Removal extends Change {
  readonly endsGrants?: boolean | undefined;
}

/** Adds, changes and deletes this node's devices, in order. Commands never wait for that. */
export class DeviceEditor {
  readonly #components: EditorComponents;
  readonly #definitions: Definitions;
  readonly #running: RunningDevices;
  readonly #changes = new GroupCommit<AdmittedDevice, DeviceRecord>({
    enqueue: (work) => this.#enqueue(work),
    store: (devices) => this.#store(devices),
    publish: () => this.#components.publisher.publish(),
  });

  constructor(components: EditorComponents, running: RunningDevices) {
    this.#components = components;
    this.#definitions = components.definitions;
    this.#running = running;
  }

  /** Whatever it does after a restart, a new output is off, or on MQTT as it was found. @throws MeshError as `devices.create` */
  async create(name: string, settings: DeviceSettings, creation: Creation): Promise<OwnedDevice> {
    if (hasInputs(settings)) this.#changes.closeGroup();
    const request = { ...creation, name, settings };
    return this.#running.owned(
      await this.#changes.add(name, (earlier) => this.#admit(request, recordsOf(earlier))),
    );
  }

  /** An output keeps its state unless its wiring or interlock changes. @throws MeshError as `devices.update` */
  async update(update: DeviceUpdate, change: Change): Promise<OwnedDevice> {
    if (hasInputs(update)) this.#changes.closeGroup();
    const updated = this.#changes.add(update.name, (earlier) =>
      this.#admitEdit(update, change, recordsOf(earlier)),
    );
    return this.#running.owned(await updated);
  }

  /** Adds the protection that a device has got on another node. It ends no trip. */
  inherit(record: DeviceRecord, protection: StoredProtection): Promise<void> {
    this.#components.protections.inherit(record, protection);
    return this.#components.saved.flush();
  }

  /** Like `create`, for a device that comes back while this node still has it. It keeps its trip. */
  rejoin(name: string, { arrival, values }: Pick<Creation, "arrival" | "values">): Promise<void> {
    return this.#changes.run(async () => {
      const [held, device] = this.#running.require(name);
      const record = { ...held, ...(arrival?.formerPlaces && { formerPlaces: arrival.formerPlaces }) };
      await this.#replace(record);
      await device.stop();
      // The step to the carried total is no consumption.
      if (arrival?.total !== undefined) device.forgetState();
      await startArrived(this.#components, record, { ...arrival, values }, () => device);
      await this.#components.publisher.publish();
    });
  }

  /** Reserves nothing. @throws MeshError if saving the device would fail for its wiring */
  async check(record: DeviceRecord, movedFrom: NodeId | undefined): Promise<void> {
    await this.#checkWiring(record, { movedFrom });
    await this.#checkOffPull(record, { movedFrom });
    if (movedFrom === undefined) checkDeadline(this.#components, record, this.#definitions.records);
    await this.#components.reservations.checkFree(record.name, record);
  }

  /** See `renameOwnDevice`. */
  rename(name: string, newName: string, { by, requester }: Change): Promise<OwnedDevice> {
    return this.#changes.run(async () => {
      const { renameOwnDevice } = await import("../migrations/pending-rename.ts");
      const before = this.#placed(this.#running.require(name)[0]);
      this.#demand(requester, { before });
      this.#demand(requester, { after: { ...before, name: newName } });
      const steps = { running: this.#running, releaseUnused: () => this.releaseUnused() };
      const record = await renameOwnDevice({ ...this.#components, ...steps }, name, newName);
      this.#components.deviceEvents.renamed(record, name, by);
      await this.#components.publisher.publish();
      return this.#running.owned(record);
    });
  }

  /** Call it once the history from there has been fetched. @throws as `Definitions.save` */
  forgetPlace(name: string, place: FormerPlace): Promise<void> {
    return this.#changes.run(async () => {
      const [{ formerPlaces = [], ...record }] = this.#running.require(name);
      const others = formerPlaces.filter((each) => !isDeepStrictEqual(each, place));
      await this.#replace({ ...record, ...(others.length > 0 && { formerPlaces: others }) });
      await this.#components.publisher.publish();
    });
  }

  /** Its pin goes to the safe state. @throws MeshError NOT_FOUND; as `RunningDevice.releaseInterlock` */
  delete(name: string, { beginChange, by, endsGrants = false, requester }: Removal): Promise<void> {
    return this.#changes.run(async () => {
      beginChange?.();
      const missing = this.#definitions.missing.find((record) => record.name === name);
      if (missing !== undefined) {
        this.#demand(requester, { before: this.#placed(missing) });
        if (endsGrants) await this.#components.endGrants?.(name);
        await this.#listAsMissing(this.#definitions.missing.filter((other) => other !== missing));
        this.#components.deviceEvents.configured("deleted", missing, by);
        return;
      }
      const [record, device] = this.#running.require(name);
      this.#demand(requester, { before: this.#placed(record) });
      await this.#components.bootLevels.withdraw(record);
      const isInterlocked = record.settings.interlock !== undefined;
      if (isInterlocked) await this.#definitions.checkWritable();
      try {
        if (isInterlocked) await device.stop().then(() => device.releaseInterlock());
        // Before the device goes, so that a crash cannot leave its grants to the next device of this name.
        if (endsGrants) await this.#components.endGrants?.(name);
        await this.#definitions.save(this.#definitions.records.filter((other) => other !== record));
      } catch (error) {
        if (isInterlocked) await device.start("off");
        throw error;
      }
      await device.stop();
      if (record.settings.mqtt !== undefined && this.#hasMoved(record)) device.handOverToOtherNode();
      this.#running.remove(name);
      await this.releaseUnused();
      this.#components.saved.delete(record.id);
      this.#running.retire(name, device);
      await this.#announce("deleted", record, by);
    });
  }

  /** Replaces the devices that an old card lacks. @param list called once earlier changes are done @throws as `Definitions.save` */
  setMissing(list: () => readonly DeviceRecord[]): Promise<void> {
    return this.#changes.run(() => this.#listAsMissing(list()));
  }

  /** Never rejects: what is left over is released by the next change or start. @param admitted new devices that keep their pins too */
  async releaseUnused(admitted: readonly DeviceRecord[] = []): Promise<void> {
    await this.#components.reservations
      .releaseOthers([...this.#definitions.records, ...admitted])
      .catch((error: unknown) => {
        if (!this.#components.shutdown.aborted)
          this.#components.logger.warn({ error }, "Could not release a device's pin");
      });
  }

  /** Taking a device's pin has the effects of deleting the device, and of operating it. */
  rightsToTake(name: string | null): Access[] | undefined {
    const record = this.#definitions.records.find((each) => each.name === name);
    if (record === undefined) return undefined;
    const effects = effectsInMesh(this.#components, { before: this.#placed(record) });
    return [operating(record.name), ...effects.flatMap(({ rights }) => rights)];
  }

  #hasMoved({ id, name, settings }: DeviceRecord): boolean {
    const { catalog, network } = this.#components;
    // A node that is down cannot take over a running heater.
    const elsewhere = catalog
      .entries()
      .filter(({ node, pending }) => node !== network.self && pending?.change !== "move-in");
    return elsewhere.some(
      ({ record }) =>
        (record.id === id || record.name === name) && isDeepStrictEqual(record.settings.mqtt, settings.mqtt),
    );
  }

  #demand(requester: Requester | undefined, edit: DeviceEdit, admitted: readonly DeviceRecord[] = []): void {
    if (requester !== undefined) demandEffects(this.#componentsWith(admitted), requester, edit);
  }

  /** @param admitted devices that are not stored yet, but count in all checks */
  #componentsWith(
    admitted: readonly DeviceRecord[],
  ): Omit<EditorComponents, "catalog"> & { readonly catalog: Listing } {
    const { catalog, network } = this.#components;
    return { ...this.#components, catalog: catalogWith(catalog, network.self, admitted) };
  }

  #placed(record: DeviceRecord): PlacedDevice {
    const { network, protections } = this.#components;
    // Until the rules have started, only the file knows of the blocks.
    const protection = protections.of(record).view ?? this.#definitions.protections.get(record.id);
    return { ...record, node: network.self, protection };
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    return this.#components.changes.run(() => {
      this.#components.shutdown.throwIfAborted();
      return work().finally(() => void this.#components.bootLevels.update());
    });
  }

  /** Only an edit that leaves the device running until it is stored can share a write. @param earlier as for `#admit` */
  async #admitEdit(
    update: DeviceUpdate,
    change: Change,
    earlier: readonly DeviceRecord[],
  ): Promise<Admitted<AdmittedDevice, DeviceRecord> | Solitary<DeviceRecord>> {
    const { bootLevels, deviceEvents, reservations, shutdown } = this.#components;
    shutdown.throwIfAborted();
    change.beginChange?.();
    const planned = await this.#planEdit(update, change, earlier);
    if (planned === undefined) return { runAlone: async () => this.#running.require(update.name)[0] };
    const { before, needsRestart, record } = planned;
    if (needsRestart) {
      if (!isMinor(planned)) return { runAlone: () => this.#rewire(planned, change) };
      await this.#checkWiring(record, {}, earlier);
      await bootLevels.withdraw(before, record);
      await reservations.holdAll(record.name, record);
    }
    const start = async (): Promise<DeviceRecord> => {
      if (needsRestart) await restartWith(this.#components, planned);
      deviceEvents.configured("updated", record, change.by);
      return record;
    };
    return { item: { record }, start };
  }

  /** @returns undefined if the update changes nothing */
  async #planEdit(
    update: DeviceUpdate,
    { requester }: Change,
    earlier: readonly DeviceRecord[],
  ): Promise<(Reconfiguration & { readonly needsRestart: boolean }) | undefined> {
    const [before, device] = this.#running.require(update.name);
    const settings = withStoredUnits(before.settings, updatedSettings(before.settings, update), update);
    const placed = this.#placed(before);
    const after = { ...placed, settings };
    this.#demand(requester, { before: placed, after, setsCount: setsCount(update) }, earlier);
    // Saving a failed thermostat again accepts a change of its sensor.
    const isFailedThermostat = settings.kind === "thermostat" && device.state.status === "failed";
    const isTakeover = needsNewAuthor(this.#components, before);
    const formerUnits = this.#formerUnitsOf(before);
    const isRetry = isFailedThermostat || isTakeover || formerUnits.length > 0;
    if (isRetry) this.#demand(requester, { after: placed }, earlier);
    if (isDeepStrictEqual(settings, before.settings) && !setsCount(update) && !isRetry) return undefined;
    const plan = await this.#plan(before.name, settings, formerUnits);
    await this.#checkOffPull({ name: before.name, settings }, {}, earlier);
    checkDeadline(
      this.#components,
      { name: before.name, settings },
      recordsWith(this.#definitions.records, earlier),
    );
    const { formerName, formerPlaces, id, name, revision, topicName, tripsByDefault } = before;
    const keepsAuthor =
      settings.formula === before.settings.formula && settings.text === before.settings.text && !isTakeover;
    const record = {
      id,
      name,
      revision: revision + 1,
      ...authorship(settings, keepsAuthor ? before : savedBy(requester, this.#components.now())),
      ...(tripsByDefault && { tripsByDefault }),
      ...(topicName !== undefined && { topicName }),
      ...(formerName !== undefined && { formerName }),
      ...(formerPlaces && { formerPlaces }),
      ...plan,
    };
    const edit = editOf(before, record, update);
    return { device, before, record, edit, needsRestart: isRetry || !edit.changesOnlyLabels };
  }

  async #rewire(planned: Reconfiguration, { by }: Change): Promise<DeviceRecord> {
    const { before, record } = planned;
    await this.#checkWiring(record, {});
    await this.#definitions.checkWritable();
    await this.#components.bootLevels.withdraw(before, record);
    const steps = {
      replace: (next: DeviceRecord) => this.#replace(next),
      releaseUnused: () => this.releaseUnused(),
    };
    await reconfigure({ ...this.#components, ...steps }, planned);
    await this.#announce("updated", record, by);
    return record;
  }

  /** Checks a new device, and reserves its pins. @param earlier the devices of its group that were admitted before */
  async #admit(
    request: Creation & Pick<DeviceRecord, "name" | "settings">,
    earlier: readonly DeviceRecord[],
  ): Promise<Admitted<AdmittedDevice, DeviceRecord>> {
    const { arrival, beginChange, by, movedFrom, name, original, requester, settings, values } = request;
    this.#components.shutdown.throwIfAborted();
    beginChange?.();
    const others = recordsWith(this.#definitions.records, earlier);
    const components = this.#componentsWith(earlier);
    // An old card lists the devices that it lacks, and creating one replaces it.
    const missing = this.#definitions.missing.find((each) => each.name === name);
    if (missing !== undefined) this.#demand(requester, { before: this.#placed(missing) });
    this.#demand(requester, { after: { name, node: this.#components.network.self, settings } }, earlier);
    checkNewDevice(components, name, { others, movedFrom });
    const { formerPlaces, id = this.#components.newId() } = arrival ?? {};
    if (others.some((other) => other.id === id))
      throw new MeshError(
        "ALREADY_EXISTS",
        `This node still has ${name} under another name. Delete that first`,
      );
    const topicName = original?.topicName ?? freeTopicName(components, name);
    const record: DeviceRecord = {
      id,
      name,
      revision: 1,
      ...(topicName !== undefined && { topicName }),
      ...(formerPlaces && { formerPlaces }),
      // A device that is moved or restored keeps its meaning.
      ...(isOutput(settings.kind) &&
        (original === undefined || original.tripsByDefault) && { tripsByDefault: true }),
      ...authorship(settings, savedBy(requester, this.#components.now())),
      ...(await this.#plan(name, settings)),
    };
    // A device that is moved or restored has been running as it is.
    if ((original ?? movedFrom) === undefined) checkDeadline(this.#components, record, others);
    this.#components.protections.checkNameIsUnblocked(record);
    await this.#checkWiring(record, request, earlier);
    if (arrival?.isRestored !== true) await this.#checkOffPull(record, request, earlier);
    if (earlier.length === 0) await this.#definitions.ensureFile();
    try {
      await this.#components.reservations.holdAll(name, record);
    } catch (error) {
      await this.releaseUnused(earlier);
      throw error;
    }
    const start = async (): Promise<DeviceRecord> => {
      await startArrived(this.#components, record, { ...arrival, values }, () => this.#running.add(record));
      this.#components.deviceEvents.configured("created", record, by);
      return record;
    };
    return { item: { record, protection: original?.protection }, start };
  }

  /** An inherited protection is in the same write, so that a crash cannot separate a device from it. */
  async #store(devices: readonly AdmittedDevice[]): Promise<void> {
    const { missing, records } = this.#definitions;
    const protections = new Map(this.#definitions.protections);
    for (const { protection, record } of devices)
      if (protection !== undefined) protections.set(record.id, protection);
    try {
      await this.#definitions.save(recordsWith(records, recordsOf(devices)), missing, protections);
    } catch (error) {
      await this.releaseUnused();
      throw error;
    }
    for (const { protection, record } of devices)
      if (protection !== undefined) this.#components.protections.inherit(record, protection);
  }

  /** See `Surroundings.formerUnits`. Saving the formula again accepts the new ones. */
  #formerUnitsOf({ id, settings }: DeviceRecord): string[] {
    const { devices, saved } = this.#components;
    return unitChanges(saved.get(id).inputUnits, inputUnitsOf(devices, settings.formula)).map(
      ({ from }) => from,
    );
  }

  async #plan(
    name: string,
    settings: DeviceSettings,
    formerUnits: readonly string[] = [],
  ): Promise<DevicePlan> {
    const { catalog, clock, devices, network, sensors } = this.#components;
    const inputs = devicesInFormula(settings.formula ?? settings.sensor);
    const isKnown = () =>
      inputs.every((input) => catalog.find(input) !== undefined || catalog.nodeDevices().has(input));
    if (!isKnown()) {
      const observe = (wake: () => void) =>
        catalog.observe(() => {
          if (isKnown()) wake();
        });
      await sleepUntilWoken(clock, SENSOR_VISIBLE_WITHIN_MS, observe, this.#components.shutdown);
    }
    await loadCodeFor(settings);
    return planDevice(settings, {
      sensors,
      self: { name, node: network.self },
      devices: () => [...devices.list(), ...catalog.nodeDevices().values()],
      formerUnits,
    });
  }

  async #listAsMissing(missing: readonly DeviceRecord[]): Promise<void> {
    if (isDeepStrictEqual(missing, this.#definitions.missing)) return;
    await this.#definitions.save(this.#definitions.records, missing);
    this.#components.log.reset();
    await this.#components.publisher.publish();
  }

  #replace(record: DeviceRecord): Promise<void> {
    return this.#definitions.save(recordsWith(this.#definitions.records, [record]));
  }

  async #checkWiring(
    record: DeviceRecord,
    { arrival, movedFrom }: Pick<Creation, "arrival" | "movedFrom">,
    admitted: readonly DeviceRecord[] = [],
  ): Promise<void> {
    const others = recordsWith(this.#definitions.records, admitted).filter(({ id }) => id !== record.id);
    checkWiring(record, others, this.#components.names);
    if (record.settings.mqtt !== undefined)
      await (await import("./mqtt/index.ts")).checkAddress(this.#componentsWith(admitted), record);
    checkInterlock(this.#components, record, { others, movedFrom });
    await this.#components.reservations.checkDataPin(record.name, record);
    await this.#components.reservations.checkScript(record);
    const former = this.#definitions.records.find(({ name }) => name === record.name);
    if (arrival?.isRestored !== true) await this.#components.reservations.checkHeader(record, former);
  }

  /** A device may keep the pins that it has, here or on the node that it comes from. */
  async #checkOffPull(
    device: Pick<DeviceRecord, "name" | "settings">,
    { formerSettings, movedFrom }: Pick<Creation, "formerSettings" | "movedFrom">,
    earlier: readonly DeviceRecord[] = [],
  ): Promise<void> {
    const { boardOf, catalog, network, reservations } = this.#components;
    const { name } = device;
    const own = [...this.#definitions.records, ...this.#definitions.missing].find(
      (each) => each.name === name,
    );
    const source = movedFrom === undefined ? own : catalog.publishedAt({ name, node: movedFrom });
    const devices = [...catalog.entries().map(({ record }) => record), ...earlier];
    const surroundings = {
      devices,
      names: this.#components.names,
      former: formerSettings ?? source?.settings,
    };
    // Only the text of a refusal needs to know which pins are free.
    if (pullRefusalOf(device, pullsOf(boardOf(network.self)), surroundings) !== undefined)
      checkOffPull(device, await reservations.header(), surroundings);
  }

  async #announce(what: "updated" | "deleted", record: DeviceRecord, by: string): Promise<void> {
    this.#components.deviceEvents.configured(what, record, by);
    await this.#components.publisher.publish();
  }
}

/** A formula or thermostat can refer only to devices that are stored. */
function hasInputs({ formula, sensor }: Pick<DeviceUpdate, "formula" | "sensor">): boolean {
  return typeof (formula ?? sensor) === "string";
}

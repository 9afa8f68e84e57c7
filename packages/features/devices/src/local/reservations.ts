import { isDeepStrictEqual } from "node:util";
import type { OutputTerms, SupervisedOutputs, TripCause } from "@pi-controller/hardware";
import {
  DEVICE_HOLDER,
  type GpioChange,
  type GpioValue,
  type HeaderPin,
  type ReservationRecord,
  SCRIPT_PURPOSE,
} from "@pi-controller/hardware/schemas";
import type { CallOrigin } from "@pi-controller/procedures";
import { attemptEach, Reconciler, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { SettingName } from "../contract/index.ts";
import type { DevicePlan, Part, PinTerms } from "../kinds/kind.ts";
import { ONE_WIRE } from "../kinds/sensor.ts";
import type { DevicePins, DevicesContext, PinOwner } from "../ports.ts";
import type { RemoteDrive } from "./cover/drive.ts";
import type { RemoteSwitch } from "./output/remote-switch.ts";
import { fieldOf, overlaps, partsOf, scriptPartsOf, termsOf } from "./plan.ts";

/** A device's reserved pin or bus address. */
export interface HeldPin {
  /** @throws MeshError FAILED_PRECONDITION during an emergency stop; otherwise as the pin's owner */
  write(value: GpioValue): Promise<void>;
  /** Like `write`, but does nothing if an emergency stop has already made the pin safe. */
  makeSafe(value: GpioValue): Promise<void>;
  /** See `SupervisedOutputs.setTerms`. */
  setTerms(terms: OutputTerms): void;
  /** Whether it is still as the previous peer left it. */
  isInherited(): boolean;
  isActive(): Promise<boolean>;
  /** Takes one listener at a time. */
  listen(listener: PinListener): Unsubscribe;
  /** Only for a switch or dimmer on MQTT or with a script. */
  readonly remote?: RemoteSwitch;
  /** Only for a cover on MQTT. */
  readonly drive?: RemoteDrive;
}

/** News of an output on MQTT. It is `interrupted` by a fault or else a stop, and `operated` by its own button or another program. */
export type RemoteChange =
  | { readonly type: "status" }
  | { readonly type: "interrupted"; readonly fault?: string }
  /** It has gone off by accident, and stays off until the next write. Its commands still apply. */
  | { readonly type: "dropped-out" }
  | { readonly type: "operated"; readonly value: number };

export interface PinListener {
  readonly onRemoteChange?: (change: RemoteChange) => void;
  /** @param missed how many edges the kernel dropped just before this change */
  onChange(change: GpioChange, missed: number): void;
  /** The output guard has made the pin safe. */
  onTrip(cause: TripCause): void;
  /** Somebody has released the reservation by force. */
  onLost(): void;
}

interface Components
  extends Pick<DevicesContext, "clock" | "logger" | "random">,
    Pick<SupervisedOutputs, "rightsToTake"> {
  readonly pins: DevicePins;
}

const NAMESPACE = "devices";
const USUAL_ONE_WIRE_GPIO = 4;
const CHANGES_PER_READ = 256;

/** Rights were checked when the device was created. */
const origin: CallOrigin = {
  requester: { userName: DEVICE_HOLDER, userId: null, refusal: () => undefined },
  correlationId: "devices",
  idempotencyKey: undefined,
};

/** The reservations of this node's devices. They have no lease, and outlast the peer, so nobody can take a pin during a restart. */
export class Reservations {
  readonly #components: Components;
  readonly #listeners = new Map<string, PinListener>();
  readonly #subscriptions = new Subscriptions();
  readonly #lossCheck: Reconciler;
  #isFollowing = false;

  constructor(components: Components) {
    this.#components = components;
    this.#lossCheck = new Reconciler(components, {
      pass: () => this.#findLost(),
      failureMessage: "Failed to list the pins",
      logLevel: "debug",
    });
  }

  stop(): void {
    this.#lossCheck.stop();
    this.#subscriptions.end();
  }

  /**
   * Reserves what a device or one of its parts needs, unless it already has that. A reservation of another pin stays until `releaseOthers`.
   *
   * @returns undefined if the device needs no reservation
   * @throws MeshError as the pins' owner: ALREADY_EXISTS, RESOURCE_EXHAUSTED, FAILED_PRECONDITION and others
   */
  async hold(name: string, plan: Part): Promise<HeldPin | undefined> {
    const terms = termsOf(plan);
    if (terms === undefined) return undefined;
    const owner = await this.#components.pins.owner();
    const outputs = await this.#components.pins.outputs();
    outputs.rightsToTake = this.#components.rightsToTake;
    this.#followChanges(outputs);
    const present = (await heldRecords(owner)).find(
      (record) => record.name === name && record.resource === terms.resource,
    );
    if (present !== undefined && hasTerms(present, terms)) return this.#heldPin(owner, outputs, present);
    if (present !== undefined) await release(owner, present);
    return this.#heldPin(owner, outputs, await reserve(owner, name, terms, fieldOf(plan)));
  }

  /** Like `hold`, for every part of a device. After a refusal, `releaseOthers` gives up the parts before it. */
  async holdAll(name: string, plan: DevicePlan): Promise<void> {
    for (const part of partsOf(plan)) await this.hold(name, part);
  }

  /** Refuses a sensor's data pin that is reserved or missing, for sensors that hold no reservation. */
  async checkDataPin(name: string, plan: DevicePlan): Promise<void> {
    const { gpio } = plan.settings;
    if (gpio === undefined || partsOf(plan).some((part) => termsOf(part) !== undefined)) return;
    await requireUnreserved(await this.#components.pins.owner(), heldBy(name), `GPIO${gpio}`, "gpio");
  }

  /** Refuses a pin that the board or an overlay uses. @param former the device so far, which keeps the pins that it has */
  async checkHeader(plan: DevicePlan, former: DevicePlan | undefined): Promise<void> {
    const kept = former === undefined ? [] : headerPartsOf(former).map(({ settings }) => settings.gpio);
    const parts = headerPartsOf(plan).filter(({ settings }) => !kept.includes(settings.gpio));
    const header = parts.length === 0 ? [] : await this.header();
    for (const part of parts) {
      const own = overlayOf(part);
      const isOwn = ({ overlay }: HeaderPin) => own !== undefined && overlay?.startsWith(own) === true;
      // A 1-Wire sensor without a pin takes any bus, or starts one on the usual pin.
      const gpio = part.settings.gpio ?? (header.some(isOwn) ? undefined : USUAL_ONE_WIRE_GPIO);
      const place = header.find((each) => each.gpio === gpio);
      if (place === undefined || place.reservedFor === null || isOwn(place)) continue;
      throw inUse(`GPIO${gpio}`, place.reservedFor, part.field ?? "gpio");
    }
  }

  /** The header as it is now, with each pin's holder. */
  async header(): Promise<readonly HeaderPin[]> {
    return (await (await this.#components.pins.owner()).describe()).header;
  }

  /** Refuses what `holdAll` would, as far as that can be told without reserving anything. */
  async checkFree(name: string, plan: DevicePlan): Promise<void> {
    for (const part of partsOf(plan)) {
      const resource = termsOf(part)?.resource;
      if (resource !== undefined) await this.#requireUsable(heldBy(name), resource, fieldOf(part));
    }
  }

  /** Refuses hardware that a command's service could not reserve. */
  async checkScript(plan: DevicePlan): Promise<void> {
    // `checkWiring` knows the other scripts, and one whose device has just been deleted is about to end.
    const isExempt = ({ purpose }: ReservationRecord): boolean => purpose.startsWith(SCRIPT_PURPOSE);
    for (const part of scriptPartsOf(plan)) await this.#requireUsable(isExempt, part.resource, fieldOf(part));
  }

  async #requireUsable(isExempt: Exemption, resource: string, field: SettingName): Promise<void> {
    const owner = await this.#components.pins.owner();
    await requireUnreserved(owner, isExempt, resource, field);
    const place = (await owner.describe()).header.find(({ gpio }) => resource === `GPIO${gpio}`);
    if (typeof place?.bus === "string") throw inUse(resource, place.bus, field);
  }

  /** Gives a device's reservations its new name, and leaves their pins as they are. @throws MeshError as the pins' owner */
  async rename(name: string, newName: string): Promise<void> {
    const owner = await this.#components.pins.owner();
    for (const { id, token } of (await heldRecords(owner)).filter((record) => record.name === name))
      await owner.rename(id, { name: newName, token: token ?? "" }, origin);
  }

  /** Releases every reservation that none of these devices needs. */
  async releaseOthers(devices: readonly (DevicePlan & { readonly name: string })[]): Promise<void> {
    const owner = await this.#components.pins.owner();
    await attemptEach(await heldRecords(owner), async (record) => {
      const device = devices.find(({ name }) => name === record.name);
      const parts = device === undefined ? [] : partsOf(device);
      if (!parts.some((part) => termsOf(part)?.resource === record.resource)) await release(owner, record);
    });
  }

  #heldPin(owner: PinOwner, outputs: SupervisedOutputs, { id, token }: ReservationRecord): HeldPin {
    async function write(value: GpioValue): Promise<void> {
      const [result] = await owner.write([{ id, token: token ?? "", value }], origin);
      if (result !== undefined && "error" in result)
        throw new MeshError(result.error.code, result.error.detail, {
          ...(result.error.reason !== undefined && { reason: result.error.reason }),
        });
    }
    return {
      write,
      setTerms: (terms) => outputs.setTerms(id, terms),
      isInherited: () => outputs.memos().has(id),
      makeSafe: (value) =>
        write(value).catch(async (error: unknown) => {
          if (!(error instanceof MeshError && error.code === "FAILED_PRECONDITION")) throw error;
          const [observed] = await owner.read([id], origin);
          if (typeof observed?.fault === "string") throw new MeshError("UNAVAILABLE", observed.fault);
        }),
      async isActive() {
        const [observed] = await owner.read([id], origin);
        if (observed?.fault === null && observed.level !== null) return observed.level === "high";
        throw new MeshError("UNAVAILABLE", observed?.fault ?? "Could not read the pin");
      },
      listen: (listener) => {
        this.#listeners.set(id, listener);
        return () => void this.#listeners.delete(id);
      },
    };
  }

  /** Reads each change in the same turn of the event loop, which keeps rules fast. */
  #followChanges(outputs: SupervisedOutputs): void {
    if (this.#isFollowing || this.#lossCheck.isStopped) return;
    this.#isFollowing = true;
    const { pins } = this.#components;
    const feed = pins.changes();
    let cursor = feed.cursor();
    const readChanges = () => {
      const batch = feed.read(cursor, CHANGES_PER_READ);
      cursor = batch.cursor;
      // The count of dropped edges is for all pins, so it can only be attributed to a change that comes alone.
      const missed = batch.changes.length === 1 ? batch.coalesced : 0;
      for (const change of batch.changes)
        this.#listeners.get(change.reservation ?? "")?.onChange(change, missed);
    };
    this.#subscriptions.add(
      feed.observe(readChanges),
      outputs.observeTrips(({ cause, id }) => this.#listeners.get(id)?.onTrip(cause)),
      pins.observe(() => this.#lossCheck.trigger()),
    );
  }

  async #findLost(): Promise<void> {
    const ids = [...this.#listeners.keys()];
    const present = await (await this.#components.pins.owner()).list(ids, origin);
    for (const id of ids) {
      if (!present.some(({ record }) => record.id === id)) this.#listeners.get(id)?.onLost();
    }
  }
}

function headerPartsOf(plan: DevicePlan): Part[] {
  return [...partsOf(plan), ...scriptPartsOf(plan)].filter(
    ({ resource }) => resource.startsWith("GPIO") || resource.startsWith(ONE_WIRE),
  );
}

/** The overlay of a sensor's kernel driver, which config.txt may load for it. */
function overlayOf({ resource, settings }: Part): string | undefined {
  if (settings.chip === undefined) return undefined;
  return resource.startsWith(ONE_WIRE) ? "w1-gpio" : "dht11";
}

function inUse(resource: string, use: string, field: SettingName): MeshError {
  const message = `${resource} is used for ${use}`;
  return new MeshError("FAILED_PRECONDITION", message, { fields: [{ field, message }] });
}

function isOfDevice({ holder }: ReservationRecord): boolean {
  return holder.userId === null && holder.userName === DEVICE_HOLDER;
}

/** Whether a reservation is no obstacle. */
type Exemption = (record: ReservationRecord) => boolean;

function heldBy(name: string): Exemption {
  return (record) => isOfDevice(record) && record.name === name;
}

/** @throws MeshError ALREADY_EXISTS */
async function requireUnreserved(
  owner: PinOwner,
  isExempt: Exemption,
  resource: string,
  field: SettingName,
): Promise<void> {
  const records = (await owner.list(undefined, origin)).map(({ record }) => record);
  requireNoneOf(
    records.filter((record) => !isExempt(record)),
    resource,
    field,
  );
}

/**
 * For a node that is down. Only a reservation without an end is sure to be there when it is back. `checkWiring` knows those of devices.
 *
 * @param published the reservations in the node's document
 * @throws MeshError ALREADY_EXISTS
 */
export function checkLastingReservations(plan: DevicePlan, published: readonly ReservationRecord[]): void {
  const lasting = published.filter(
    (record) =>
      record.state === "granted" &&
      record.expiresAt === null &&
      record.onlyInBoot === undefined &&
      !isOfDevice(record) &&
      !record.purpose.startsWith(SCRIPT_PURPOSE),
  );
  for (const part of partsOf(plan))
    requireNoneOf(lasting, termsOf(part)?.resource ?? part.resource, fieldOf(part));
  for (const part of scriptPartsOf(plan)) requireNoneOf(lasting, part.resource, fieldOf(part));
}

function requireNoneOf(records: readonly ReservationRecord[], resource: string, field: SettingName): void {
  const taken = records.find((record) => overlaps(record.resource, resource));
  if (taken === undefined) return;
  const purpose = taken.purpose === "" ? "" : ` (${taken.purpose})`;
  const message = `${taken.resource} is reserved by ${taken.holder.userName}${purpose}`;
  throw new MeshError("ALREADY_EXISTS", message, { fields: [{ field, message }], reason: "PIN_RESERVED" });
}

async function heldRecords(owner: PinOwner): Promise<ReservationRecord[]> {
  return (await owner.list(undefined, origin)).map(({ record }) => record).filter(isOfDevice);
}

function hasTerms(
  { mode, onExpire, powerMilliwatts, resource }: ReservationRecord,
  terms: PinTerms,
): boolean {
  // The owner records the PWM method that it chose.
  const asked = mode.kind === "pwm" ? { ...mode, method: "auto" } : mode;
  return isDeepStrictEqual({ mode: asked, onExpire, powerMilliwatts, resource }, terms);
}

function release(owner: PinOwner, { id, token }: ReservationRecord): Promise<void> {
  return owner.release(id, { token: token ?? undefined, force: false }, origin);
}

async function reserve(
  owner: PinOwner,
  name: string,
  terms: PinTerms,
  field: SettingName,
): Promise<ReservationRecord> {
  // Without `keep`, a write never waits for the disk, and only the device decides what happens after a restart.
  const lasting = { ttlMs: null, watchdogMs: null, keep: false, preemptible: false };
  const request = { ...terms, ...lasting, namespace: NAMESPACE, name, purpose: "" };
  try {
    return (await owner.reserve({ ...request, priority: 0, waitMs: 0, preempt: false }, origin)).record;
  } catch (error) {
    throw error instanceof MeshError ? inDeviceTerms(error, field) : error;
  }
}

/** The owner's errors refer to the fields of a reservation, which a device does not have. */
function inDeviceTerms({ code, details, message }: MeshError, field: SettingName): MeshError {
  const isAboutWiring = code === "ALREADY_EXISTS" || details.fields?.[0]?.field === "resource";
  const fields = isAboutWiring ? { fields: [{ field, message }] } : {};
  // The procedures of devices report hardware that lacks a function as FAILED_PRECONDITION.
  return new MeshError(code === "UNIMPLEMENTED" ? "FAILED_PRECONDITION" : code, message, {
    ...fields,
    ...(details.reason !== undefined && { reason: details.reason }),
  });
}

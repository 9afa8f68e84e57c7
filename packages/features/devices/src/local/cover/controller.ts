import {
  type Actor,
  type Demand,
  type DeviceCommand,
  type DeviceState,
  type LastCommand,
  mayMove,
} from "@pi-controller/device-model";
import type { Snapshot } from "@pi-controller/device-model/snapshot";
import type { Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { coverAbilities, describeActor, isShutter } from "../../contract/index.ts";
import type { Demands } from "../../demands.ts";
import type { HandOver } from "../../hand-over.ts";
import { type CoverPart, coverParts } from "../../kinds/cover.ts";
import { resumeClassOf } from "../../kinds/unattended.ts";
import type { DeviceRecord } from "../../records.ts";
import { UNKNOWN } from "../../states.ts";
import {
  type Controller,
  type Driver,
  type DriverComponents,
  invalidCommand,
  type OutputStart,
  timestamp,
} from "../driver.ts";
import { Interlocks } from "../output/interlocks.ts";
import type { DeviceProtection } from "../protection/device-protection.ts";
import { refusalOf } from "../protection/lockout.ts";
import type { Protections } from "../protection/protections.ts";
import type { HeldPin } from "../reservations.ts";
import { HELD, RuntimeStore, type RuntimeStoreComponents } from "../runtime-store.ts";
import { Door } from "./door.ts";
import { DoorStore } from "./door-store.ts";
import {
  type Cause,
  CLOSED,
  type Drive,
  OPEN,
  type Order,
  type Parts,
  RELAY_ACTOR,
  type RemoteDrive,
  type RunningPart,
} from "./drive.ts";
import { waitForInheritedPulse } from "./inherited-pulse.ts";
import { allowedOrder, CoverLock, misplacementOf } from "./lock.ts";
import { Shutter } from "./shutter.ts";
import { type KeptPosition, KeptPositions } from "./standing.ts";
import { type Move, moveOf, UnfinishedMove } from "./unfinished-move.ts";

/** What a part does not share with the node's other devices. */
interface PartComponents {
  readonly demands: Pick<Demands, "follow">;
  readonly interlocks: Interlocks;
  readonly report: () => void;
}

export interface CoverComponents
  extends RuntimeStoreComponents,
    Pick<DriverComponents, "clock" | "logger" | "names" | "now" | "report" | "shutdown"> {
  readonly demands: Pick<Demands, "follow">;
  readonly handOver: HandOver;
  readonly protections: Pick<Protections, "of">;
  readonly createPart: (record: DeviceRecord, components: PartComponents) => RunningPart;
}

const NO_DEMANDS: PartComponents["demands"] = { follow: () => () => {} };

/**
 * Runs a cover's relays and contact as private devices, and presents them as one. An order that cannot be carried out at once is
 * dropped, so a cover never moves because a stop was cleared or a fault has ended.
 */
export class CoverController implements Controller {
  lastDemand: LastCommand | undefined;
  readonly #components: CoverComponents;
  readonly #store: RuntimeStore;
  readonly #kept = new KeptPositions();
  readonly #lock = new CoverLock();
  readonly #unfinished = new UnfinishedMove();
  readonly #protection: DeviceProtection;
  #record: DeviceRecord;
  #drive: Drive;
  #parts: Parts | undefined;
  #remote: RemoteDrive | undefined;
  /** False while the parts start or stop. */
  #isReady = false;
  /** Tells the orders that wait for the parts, or for the first readings of a block, whether to go ahead. */
  #nextStart: PromiseWithResolvers<boolean> | undefined;
  #wasMoved = false;
  /** How many probes are under way. They switch the relays off, which would end a block's movement. */
  #probes = 0;
  #unfollow: Unsubscribe | undefined;
  #state: DeviceState = UNKNOWN;
  #changedAt: string | undefined;
  /** Fingerprints of the last report, and of the movement that `#changedAt` belongs to. */
  readonly #last = { reported: "", movement: "" };

  constructor(components: CoverComponents, record: DeviceRecord) {
    this.#components = components;
    this.#record = record;
    this.#protection = components.protections.of(record);
    this.#store = new RuntimeStore(components, record);
    this.#drive = this.#createDrive();
  }

  get holdsInterlock(): boolean {
    return this.#parts?.some(({ holdsInterlock }) => holdsInterlock) === true;
  }

  configure(record: DeviceRecord): void {
    if (record.revision !== this.#record.revision) this.#unfinished.drop();
    const isRewired = wiringOf(record) !== wiringOf(this.#record);
    this.#record = record;
    if (isRewired) {
      this.#drive.close();
      this.#drive = this.#createDrive();
    }
    this.#protection.follow(() => this.#enforceLockout());
    this.#unfollow ??= this.#components.demands.follow(record.name, (rule, demand) =>
      this.#onDemand(rule, demand),
    );
  }

  /** New relays count as on until they have been written, so each start waits out a dead time. */
  driverFor({ drive }: HeldPin, start: OutputStart, signal: AbortSignal): Driver {
    this.#remote = drive;
    if (drive !== undefined) return this.#remoteDriver(drive);
    const report = () => {
      this.#drive.update?.();
      if (this.#protection.lockout !== undefined) void this.#enforceLockout();
    };
    const own = { demands: NO_DEMANDS, interlocks: new Interlocks(), report };
    const { id, name, revision, settings } = this.#record;
    const recordOf = (part: CoverPart): DeviceRecord => ({
      ...part,
      id: `${id}/${part.field}`,
      name,
      revision,
    });
    const create = (part: CoverPart) => this.#components.createPart(recordOf(part), own);
    const [first, second] = coverParts(settings);
    const parts = [create(first), create(second)] as const;
    return {
      start: async () => {
        if (start === "restart" && !isShutter(settings))
          await waitForInheritedPulse(this.#components, recordOf(first), signal);
        this.#parts = parts;
        this.#drive.attach?.(settings, parts);
        await Promise.all(parts.map((part) => part.start("off")));
        await this.#becomeReady();
      },
      stop: async () => {
        this.#isReady = false;
        void this.#enforceLockout();
        await this.#drive.detach?.();
        await Promise.all(parts.map((part) => part.stop()));
        this.#savePosition();
      },
    };
  }

  /**
   * Resolves once the relays have been switched, and not when the cover has arrived.
   *
   * @throws MeshError INVALID_ARGUMENT; FAILED_PRECONDITION during an emergency stop, a block or a trip, while a door moves
   *   the other way, or to a rule after an old card; UNAVAILABLE while it starts or has failed
   */
  async operate(command: DeviceCommand, actor: Actor): Promise<DeviceState> {
    await this.#obey(orderOf(this.#record, command), actor, "command");
    // Callers such as Home Assistant expect a report even if nothing changes.
    this.#last.reported = "";
    this.#report();
    const state = this.#state;
    // The cover has obeyed even if the disk refuses, and the write is retried.
    await this.#store.save(actor).catch(() => undefined);
    return state;
  }

  snapshot(): Move | undefined {
    return isShutter(this.#record.settings) ? moveOf(this.#drive.status) : undefined;
  }

  resume(snapshot: Snapshot): void {
    this.#unfinished.inherit(snapshot, () => void this.#enforceLockout());
  }

  distrustCard({ hold }: { readonly hold: boolean }): void {
    if (!this.#wasMoved) this.#drive.forgetPosition?.();
    if (hold) this.#store.hold();
    this.#savePosition();
    this.#report();
  }

  close(): void {
    this.#unfollow?.();
    this.#unfinished.drop();
    this.#endWait(false);
    this.#drive.close();
    for (const part of this.#parts ?? []) part.close();
  }

  #remoteDriver(drive: RemoteDrive): Driver {
    return {
      start: () => {
        this.#drive.close();
        this.#drive = {
          get status() {
            return drive.status;
          },
          obey: (order, cause) => drive.obey(order, cause),
          close: () => {},
        };
        drive.onChange = (isForeign) => {
          if (isForeign) this.#lock.repeat();
          void this.#enforceLockout();
        };
        return this.#becomeReady();
      },
      stop: () => {
        this.#isReady = false;
        drive.onChange = undefined;
      },
    };
  }

  async #becomeReady(): Promise<void> {
    this.#isReady = true;
    this.#last.reported = "";
    this.#report();
    await this.#enforceLockout();
  }

  #createDrive(): Drive {
    const { id, name, settings } = this.#record;
    const { clock, names, now, shutdown } = this.#components;
    const components = { clock, name: () => names.nameOf(name), shutdown, onChange: () => this.#report() };
    const { basis, value } = this.#store.values;
    return isShutter(settings)
      ? new Shutter(components, basis === wiringOf(this.#record) ? value : undefined)
      : new Door({ ...components, now, store: new DoorStore(this.#components, id, wiringOf(this.#record)) });
  }

  async #obey(order: Order, actor: Actor, source: Move["source"]): Promise<void> {
    const cause = causeOf(actor, source);
    this.#unfinished.drop();
    if (order === "stop") {
      if (!this.#isBlockStarting) this.#demandUnlocked(order);
      this.#endWait(false);
      await this.#drive.obey(order, cause);
      // A relay that has failed may still be on.
      if (this.#health().status === "failed" || this.#remote?.health.status === "unknown")
        this.#demandReady();
      return;
    }
    // Rules start before the pins do, and a sunset may fall into that time.
    if (
      (!this.#isReady || this.#isBlockStarting) &&
      actor.type === "rule" &&
      isShutter(this.#record.settings)
    ) {
      this.#nextStart ??= Promise.withResolvers();
      if (!(await this.#nextStart.promise)) return;
    }
    if (this.#health().status === "stopped") await this.#probeRelays();
    this.#demandReady();
    this.#demandUnlocked(order);
    this.#store.accept(this.#store.values, actor);
    this.#wasMoved = true;
    await this.#drive.obey(order, cause);
  }

  get #isBlockStarting(): boolean {
    return this.#protection.lockout?.state === "starting";
  }

  #demandUnlocked(order: Order): void {
    const { lockout } = this.#protection;
    if (lockout !== undefined && order !== allowedOrder(lockout))
      throw refusalOf(this.#components.names.nameOf(this.#record.name), lockout);
  }

  /** Moves the cover to where a block holds it, or to a standing rule's position once the block has ended. */
  async #enforceLockout(): Promise<void> {
    // Changes in one turn of the event loop count as one, as when a rule is replaced.
    await Promise.resolve();
    const { name, settings } = this.#record;
    const { lockout } = this.#protection;
    const canMove =
      this.#isReady && this.#probes === 0 && this.#health().status === "ok" && !this.#store.isHeld;
    const order = isShutter(settings)
      ? this.#lock.forShutter(lockout, canMove, this.#drive.status.target)
      : this.#lock.forDoor(lockout, canMove, this.#components.clock.monotonic());
    this.#remote?.holdAt(this.#lock.heldAt);
    if (order === "released") {
      if (this.#kept.current !== undefined) this.#moveTo(this.#kept.current);
    } else if (order !== undefined && lockout !== undefined) {
      this.#wasMoved = true;
      this.#drive
        .obey(order, causeOf(lockout.by, "standing"))
        .catch((error: unknown) =>
          this.#components.logger.warn({ error, device: name }, "A block could not move a cover"),
        );
    }
    if (this.#isReady && !this.#isBlockStarting) this.#endWait(true);
    if (canMove && !this.#isBlockStarting) this.#finishMove();
    this.#report();
  }

  #finishMove(): void {
    const { name, settings } = this.#record;
    if (this.#protection.lockout !== undefined) this.#unfinished.drop();
    const move = this.#unfinished.take(resumeClassOf(settings));
    if (move === undefined) return;
    this.#drive
      .obey(move.target, causeOf(move.by, move.source))
      .catch((error: unknown) =>
        this.#components.logger.warn({ error, device: name }, "A shutter could not finish its movement"),
      );
  }

  #endWait(goesAhead: boolean): void {
    this.#nextStart?.resolve(goesAhead);
    this.#nextStart = undefined;
  }

  /** A stop may have been cleared since the relays last tried to write. */
  async #probeRelays(): Promise<void> {
    const stopped = this.#parts?.filter(({ state }) => state.status === "stopped") ?? [];
    this.#probes++;
    await Promise.allSettled(stopped.map((relay) => relay.operate({ value: "off" }, RELAY_ACTOR)));
    this.#probes--;
    await this.#enforceLockout();
  }

  #demandReady(): void {
    const { problem = "it is starting", status } = this.#isReady ? this.#health() : UNKNOWN;
    if (status === "stopped")
      throw new MeshError("FAILED_PRECONDITION", problem, { reason: "EMERGENCY_STOP" });
    if (status !== "ok")
      throw new MeshError(
        "UNAVAILABLE",
        `${this.#components.names.nameOf(this.#record.name)} is not ready: ${problem}`,
      );
  }

  #onDemand(rule: string, demand: Demand | undefined): void {
    const kept = this.#kept.set(rule, demand);
    const isLocked = this.#protection.lockout !== undefined && !this.#isBlockStarting;
    if (kept !== undefined && !isLocked && mayMove(coverAbilities(this.#record.settings), kept.onset))
      this.#moveTo(kept);
  }

  #moveTo({ position, rule }: KeptPosition): void {
    const { name, settings } = this.#record;
    const by = { type: "rule", name: rule } as const;
    const target = isShutter(settings) || position === CLOSED ? position : OPEN;
    this.lastDemand = { atMs: this.#components.clock.monotonic(), by };
    this.#obey(target, by, "standing").catch((error: unknown) =>
      this.#components.logger.warn({ error, device: name, rule }, "A rule could not move a cover"),
    );
  }

  /** The state of the part that is worst off. */
  #health(): DeviceState {
    if (this.#remote !== undefined) return this.#remote.health;
    const states = this.#parts?.map(({ state }) => state) ?? [];
    const worst = ["failed", "unknown", "stopped", "ok"].flatMap((each) =>
      states.filter(({ status }) => status === each),
    );
    return worst[0] ?? UNKNOWN;
  }

  /** No position is stored during a movement, so that it is unknown after a crash. @returns whether the disk is behind */
  #savePosition(): boolean {
    if (this.#record.settings.mqtt !== undefined) return false;
    const { motion, position } = this.#drive.status;
    const value = motion === "stopped" && isShutter(this.#record.settings) ? position : undefined;
    if (value === this.#store.values.value) return false;
    this.#store.values = value === undefined ? {} : { value, basis: wiringOf(this.#record) };
    return true;
  }

  #report(): void {
    if (!this.#isReady) return;
    if (this.#savePosition()) this.#components.saved.flushSoon().catch(() => undefined);
    const at = timestamp(this.#components.now());
    const { cause, motion, position, target } = this.#drive.status;
    const movement = JSON.stringify([cause, motion, motion === "stopped" ? position : target]);
    if (movement !== this.#last.movement) this.#changedAt = at;
    this.#last.movement = movement;
    const state = this.#currentState();
    const fingerprint = JSON.stringify(state);
    if (fingerprint === this.#last.reported) return;
    this.#last.reported = fingerprint;
    this.#state = state.status === "unknown" ? state : { ...state, at };
    this.#components.report(this.#state);
  }

  #currentState(): DeviceState {
    const { problem, status } = this.#health();
    const { lockout, view: protection } = this.#protection;
    const health = { status, ...(problem !== undefined && { problem }), ...(protection && { protection }) };
    if (status === "failed" || status === "unknown") return { ...health, values: {} };
    const misplacement = isShutter(this.#record.settings)
      ? undefined
      : misplacementOf(lockout, this.#drive.status);
    const { cause, motion, position, target, warning = misplacement } = this.#drive.status;
    const reason = this.#store.isHeld ? { source: "old-card", text: HELD } : (lockout ?? cause);
    return {
      ...health,
      values: position === undefined ? {} : { position },
      cover: { motion, ...(target !== undefined && { target }) },
      ...(warning !== undefined && { warning }),
      ...(cause !== undefined && { changedAt: this.#changedAt }),
      ...(cause?.by !== undefined && { changedBy: cause.by }),
      ...(reason !== undefined && { reason: { source: reason.source, text: reason.text } }),
    };
  }
}

function causeOf(by: Actor, source: Move["source"]): Cause {
  return { by, source, text: `set by ${describeActor(by)}` };
}

/** Identifies a cover's pins and their roles. Its saved position is only valid while these stay the same. */
function wiringOf({ settings }: DeviceRecord): string {
  if (settings.mqtt !== undefined) return "mqtt";
  return coverParts(settings)
    .map(({ field, resource }) => `${field}=${resource}`)
    .join();
}

/** @throws MeshError INVALID_ARGUMENT that names the field */
function orderOf({ settings }: DeviceRecord, { forSeconds, value }: DeviceCommand): Order {
  if (forSeconds !== undefined) throw invalidCommand("forSeconds", "does not apply to a cover");
  if (value === "open" || value === OPEN) return OPEN;
  if (value === "close" || value === CLOSED) return CLOSED;
  if (value === "toggle") return value;
  if (!isShutter(settings))
    throw invalidCommand(
      "value",
      `must be open, close or toggle for a ${settings.mqtt ? "door" : "cover with one relay"}`,
    );
  if (value === "stop") return value;
  if (typeof value === "number" && value > CLOSED && value < OPEN) return Math.round(value);
  throw invalidCommand(
    "value",
    "must be open, close, stop, toggle or a position from 0 (closed) to 100 (open)",
  );
}

import { createHmac } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Documents } from "@pi-controller/document";
import { SimulatedDisk, SimulatedFile, SimulatedStore } from "@pi-controller/document/simulated";
import type { UserSignatures } from "@pi-controller/feature";
import { MemoryEdits } from "@pi-controller/feature/testing/memory-edits";
import { openPinHardware, type PinHardware, type PinSimulation } from "@pi-controller/hardware";
import { type ReservationRequest, reservationRequestSchema } from "@pi-controller/hardware/schemas";
import { AddressBook } from "@pi-controller/mesh";
import { SimulatedNetwork, simulatedSigner } from "@pi-controller/mesh/simulated";
import type { CallContext, CallOrigin, Requester } from "@pi-controller/procedures";
import { type Logger, seededRandom, sleep } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { type Access, type Board, MeshError } from "@pi-controller/schema";
import type { PinLimits } from "../limits/pin-limits.ts";
import type { CardCheck, PinOwnerComponents } from "../owner/components.ts";
import { createPinOwner } from "../owner/create-pin-owner.ts";
import type { OwnerService } from "../owner/owner-service.ts";
import type { OwnedReservation } from "../owner/pin-owner.ts";
import { type Seal, StoredAtStart } from "../owner/records/sealing.ts";
import { AgreedSettings } from "../settings/agreed-settings.ts";
import { testLimits } from "./test-limits.ts";
import { contextOf, unchangingTrust } from "./test-users.ts";
import { Wire } from "./wire.fixture.ts";

export const NODE = "node-owner-0000";
/** The first part of the tokens that a new fixture gives out: the Unix time in seconds at which its clock begins. */
export const EPOCH = new VirtualClock().now() / 1_000;
/** The name of the lease file. */
export const LEASES = "gpio-leases";

const board: Board = {
  model: "Raspberry Pi 4 Model B Rev 1.5",
  family: "pi-4",
  revision: "b03115",
  architecture: "arm64",
  cpuCores: 4,
  memoryBytes: 4 * 2 ** 30,
  gpioChips: [{ name: "gpiochip0", label: "pinctrl-bcm2711", lines: 58 }],
  i2cBuses: [1],
  spiDevices: ["0.0", "0.1"],
  pwmChips: [{ name: "pwmchip0", channels: 2 }],
  storage: [],
  operatingSystem: "Debian",
  kernel: "6.12",
  hostname: "raspberrypi",
  simulated: true,
};

/** Stable across restarts. */
export const testSeal: Seal = {
  mac: (text) => createHmac("sha256", "the key of this machine").update(text).digest("base64"),
};

export interface TestEvent {
  readonly type: string;
  readonly data: Record<string, unknown>;
}

/** The request fields that a test sets; the rest are the schema's defaults. */
export type Wanted = Partial<Omit<ReservationRequest, "mode">> & {
  readonly resource: string;
  readonly mode?: Record<string, unknown>;
};

/** A user with every right that `refuses` does not deny. */
export function user(userName: string, refuses: (access: Access) => boolean = () => false): Requester {
  return {
    userName,
    userId: `id-of-${userName}`,
    refusal: (access) =>
      refuses(access) ? `${userName} may not ${access.verb} ${access.resource}` : undefined,
  };
}

/** A user who signs mesh-wide settings. */
export function author(userName = "ada"): CallContext {
  return contextOf(userName, { requester: user(userName) });
}

let asked = 0;
export function originOf(userName = "ada", idempotencyKey?: string): CallOrigin {
  return { requester: user(userName), correlationId: `correlation-${asked++}`, idempotencyKey };
}

export function wanted({ mode, ...rest }: Wanted): Omit<ReservationRequest, "node"> {
  const text = { node: NODE, mode: { kind: "output", ...mode }, ...rest };
  const { node: _, ...request } = reservationRequestSchema.parse(text);
  return request;
}

/** A machine whose pins outlive each run of its peer, on a virtual clock. */
export class OwnerFixture {
  readonly clock = new VirtualClock();
  readonly disk: SimulatedDisk;
  readonly events: TestEvent[] = [];
  readonly log: string[] = [];
  readonly hardware: PinHardware & { readonly simulation: PinSimulation | null };
  /** Replaces the simulated board's PWM driver, for example with the kernel's. Set it before `begin`. */
  pwm: PinHardware["pwm"] | undefined;
  /** Carries all hardware and disk access of the current run. */
  wire = new Wire();
  service!: OwnerService;
  documents!: Documents;
  settings!: AgreedSettings;
  limits!: PinLimits;
  readonly ownEdits = new MemoryEdits();
  trustedNow = () => this.clock.now();
  verifyIntent: PinOwnerComponents["evidence"]["verifyIntent"] = async () => {
    throw new MeshError("UNAUTHENTICATED", "Nobody has signed it");
  };
  /** The alarms measured at startup. */
  alarms: PinOwnerComponents["alarms"] = async () => [];
  /** Stands in for the other nodes, which a start asks before it restores outputs. */
  catchUp: NonNullable<PinOwnerComponents["catchUp"]> = async () => true;
  card: CardCheck = { isUnconfirmedCopy: false, newerCopy: undefined };
  /** How long it takes to verify the signature of a mesh-wide setting. */
  settingCheckMs = 0;
  users = new Set(["ada", "bob", "eve"]);
  /** The ids of the users whose access was stolen. A start notices them. */
  readonly stolen = new Set<string | null>();
  bootEpoch = 0;
  otherNodes: PinOwnerComponents["otherNodes"] = () => [];
  /** Runs during startup, after the disk is read and before the pins are restored. */
  whileStarting: () => Promise<void> = async () => {};
  readonly #folder = mkdtempSync(join(tmpdir(), "pin-owner-"));
  readonly #hub: SimulatedNetwork;
  readonly #random = seededRandom(1);
  /** A fake signature is the signer's name followed by the digest. */
  readonly #signatures: UserSignatures = {
    wasAccepted: async () => false,
    problemOf: async ({ digest, signature }) => {
      if (this.settingCheckMs > 0) await sleep(this.clock, this.settingCheckMs);
      return signature.split("/")[1] === digest ? undefined : "invalid";
    },
  };
  #interfere: Wire["interfere"] = () => undefined;
  #boot = 1;
  #bootedAtMs = 0;

  constructor() {
    this.disk = new SimulatedDisk({ clock: this.clock, random: this.#random });
    this.#hub = new SimulatedNetwork({ clock: this.clock, random: this.#random });
    const quiet: Logger = { debug() {}, info() {}, warn() {}, error() {} };
    this.hardware = openPinHardware({ clock: this.clock, logger: quiet }, board, {
      driver: "simulated",
      chip: "",
      pigpiodAddress: "",
      simulationFile: join(this.#folder, "pins"),
    });
  }

  get owner() {
    return this.service.owner;
  }

  get simulation(): PinSimulation {
    if (this.hardware.simulation === null) throw new Error("The hardware is not simulated");
    return this.hardware.simulation;
  }

  /** The pin's physical level. */
  level(line: number): "low" | "high" {
    return this.simulation.pins.level(line);
  }

  uptimeMs(): number {
    return this.clock.monotonic() - this.#bootedAtMs;
  }

  /** Starts a new run of the peer. A suspended one only makes its outputs safe. */
  async begin({ isSuspended = false } = {}): Promise<void> {
    const wire = new Wire();
    wire.interfere = (lines) => this.#interfere(lines);
    this.bootEpoch++;
    this.wire = wire;
    const logger: Logger = {
      debug() {},
      info() {},
      warn: (_fields, message) => void this.log.push(message),
      error: (_fields, message) => void this.log.push(message),
    };
    const process = this.#hub.createPeer(NODE, { addressBook: new AddressBook(), logger });
    const started = new AbortController().signal;
    await this.finish(process.network.start(started));
    this.documents = new Documents({
      ...process,
      store: new SimulatedStore(this),
      random: this.#random,
      logger,
      reachablePeers: () => [],
    });
    await this.finish(this.documents.start(started));
    if (this.bootEpoch === 1) await this.finish(this.hardware.start(started));
    const own = wire.document(this.documents.own);
    const stored = new StoredAtStart({ own, seal: testSeal });
    stored.read();
    this.settings = new AgreedSettings(
      {
        mesh: wire.document(this.documents.mesh),
        own,
        seal: testSeal,
        signatures: this.#signatures,
        trust: unchangingTrust,
        calls: { call: () => Promise.reject(new Error("This fixture has no procedures")) },
        signer: simulatedSigner(NODE),
        isMember: (node) => node === NODE,
        otherDocuments: () => Array.from(this.otherNodes(), ({ document }) => document),
        clock: this.clock,
        random: this.#random,
        logger,
      },
      { self: NODE },
    );
    await this.finish(this.settings.start());
    const documents = { mesh: wire.document(this.documents.mesh), node: () => this.documents.own };
    const { clock, ownEdits, settings } = this;
    this.limits = testLimits(
      { clock, documents, logger, ownEdits, random: this.#random, settings, signatures: this.#signatures },
      NODE,
    );
    for (const { log } of [this.limits.quotaStore, this.limits.policyStore]) await this.finish(log.start());
    await this.finish(this.whileStarting());
    this.service = createPinOwner(
      {
        hardware: wire.hardware(this.hardware, this.pwm),
        own,
        seal: testSeal,
        stored,
        wasLost: () => this.documents.wasLost,
        mesh: wire.document(this.documents.mesh),
        settings: this.settings,
        pinLimits: this.limits,
        otherNodes: () => this.otherNodes(),
        events: {
          emit: (type, data) => {
            if (!wire.isCut) this.events.push({ type, data });
          },
        },
        evidence: { verifyIntent: (signature, digest) => this.verifyIntent(signature, digest) },
        knowsUser: (name) => (this.users.has(name) ? { userId: `id-of-${name}` } : undefined),
        thefts: { covers: ({ holder }) => this.stolen.has(holder.userId), observe: () => () => {} },
        machineTime: { bootId: `boot-${this.#boot}`, uptimeMs: () => this.uptimeMs() },
        alarms: () => this.alarms(),
        checkCard: () => this.card,
        catchUp: (limits, signal) => this.catchUp(limits, signal),
        clock: this.clock,
        random: this.#random,
        logger,
        leasePage: new SimulatedFile(this, { name: LEASES }),
        saveBootEpoch: async (epoch) => {
          this.bootEpoch = epoch;
        },
        trustedNow: () => this.trustedNow(),
      },
      { node: NODE, bootEpoch: this.bootEpoch },
    );
    await this.finish(isSuspended ? this.service.makeSafe(started) : this.service.start(started));
    await this.settle();
  }

  /** Shuts the peer down gracefully. */
  async end(options: Parameters<OwnerService["stop"]>[0] = {}): Promise<void> {
    await this.finish(this.service.stop(options));
    await this.finish(this.settings.stop());
    for (const { log } of [this.limits.quotaStore, this.limits.policyStore]) await this.finish(log.stop());
    await this.#takeLinesBack();
    await this.finish(this.documents.stop());
    this.#hub.kill(NODE);
  }

  /** Kills the process. The kernel releases its lines without changing them. */
  async kill(): Promise<void> {
    this.wire.cut();
    this.#hub.kill(NODE);
    this.disk.kill();
    await this.#takeLinesBack();
  }

  /** Pins revert to inputs, and the monotonic clock restarts at 0. */
  reboot(): void {
    this.#boot++;
    this.#bootedAtMs = this.clock.monotonic();
  }

  async restart(): Promise<void> {
    await this.kill();
    await this.begin();
  }

  /**
   * Makes the GPIO driver fail, across restarts too.
   *
   * @param lines the failing lines; defaults to all
   * @returns a function that repairs it
   */
  breakGpio(
    lines?: readonly number[],
    failure: () => Promise<never> = async () => {
      throw new MeshError("UNAVAILABLE", "GPIO18 is broken");
    },
  ): () => void {
    this.#interfere = (asked) =>
      asked.some((line) => lines === undefined || lines.includes(line)) ? failure() : undefined;
    return () => {
      this.#interfere = () => undefined;
    };
  }

  /** Lets pending work finish, including file I/O, without advancing time. */
  async settle(): Promise<void> {
    for (let round = 0; round < 10; round++) {
      await new Promise((resolve) => setImmediate(resolve));
      await this.clock.advance(0);
    }
  }

  async run(durationMs: number): Promise<void> {
    await this.clock.advance(durationMs);
    await this.settle();
  }

  /** @returns undefined if the work never settles */
  async outcome<T>(
    work: Promise<T>,
  ): Promise<{ readonly value: T } | { readonly error: unknown } | undefined> {
    let outcome: { readonly value: T } | { readonly error: unknown } | undefined;
    work.then(
      (value) => {
        outcome = { value };
      },
      (error: unknown) => {
        outcome = { error };
      },
    );
    // Real file I/O takes a few event loop turns; anything slower is assumed never to settle.
    for (let round = 0; round < 20 && outcome === undefined; round++) {
      await new Promise((resolve) => (round < 10 ? setImmediate(resolve) : setTimeout(resolve, 1)));
      await this.clock.advance(0);
    }
    return outcome;
  }

  /** Waits for file I/O and promises, advancing time only if necessary. */
  async finish<T>(work: Promise<T>): Promise<T> {
    let settled = false;
    const done = work.finally(() => {
      settled = true;
    });
    done.catch(() => undefined);
    for (let round = 0; round < 2_000 && !settled; round++) {
      // Files are real, and slow on a busy machine: no time passes for the peer while it waits for one.
      if (round < 30) await new Promise((resolve) => setImmediate(resolve));
      else if (round < 300) await new Promise((resolve) => setTimeout(resolve, 1));
      await this.clock.advance(round < 300 ? 0 : 10);
    }
    return done;
  }

  reserve(wants: Wanted, by = originOf()): Promise<OwnedReservation> {
    return this.finish(this.owner.reserve(wanted(wants), by));
  }

  /** Writes a level and returns the outcome. */
  async write(held: OwnedReservation, level: "low" | "high", by = originOf()): Promise<string> {
    const { id, token } = held.record;
    const [result] = await this.finish(this.owner.write([{ id, token: token ?? "", value: { level } }], by));
    return result !== undefined && "error" in result ? result.error.code : "ok";
  }

  async release(held: OwnedReservation, by = originOf()): Promise<void> {
    const { id, token } = held.record;
    await this.finish(this.owner.release(id, { token: token ?? undefined, force: false }, by));
  }

  async list(): Promise<readonly OwnedReservation[]> {
    return this.finish(this.owner.list(undefined, originOf()));
  }

  told(type: string): readonly Record<string, unknown>[] {
    return this.events.flatMap((event) => (event.type === type ? [event.data] : []));
  }

  /** As the kernel does when a process is gone: outputs keep their levels. */
  async #takeLinesBack(): Promise<void> {
    for (let line = 0; line < 28; line++) await this.hardware.gpio.release(line, "as-is");
  }

  /** The level that this machine drives on a pin; `input` if it can be changed externally. */
  drives(line: number): "low" | "high" | "input" {
    const { pins } = this.simulation;
    pins.set(line, "low");
    const low = this.level(line);
    pins.set(line, "high");
    const high = this.level(line);
    pins.set(line, null);
    return low === high ? low : "input";
  }

  /** Nothing keeps running, because its clock no longer advances. */
  async cleanUp(): Promise<void> {
    this.wire.cut();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/** The error code with which the work fails. */
export async function codeOf(work: Promise<unknown>): Promise<string> {
  try {
    await work;
    return "ok";
  } catch (error) {
    return error instanceof MeshError ? error.code : String(error);
  }
}

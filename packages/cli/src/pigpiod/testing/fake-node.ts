import type { GpioStreamHandlers } from "@pi-controller/client";
import type { GpioChange, GpioMode, HeaderPin, Level, Observed } from "@pi-controller/hardware/schemas";
import { MeshError } from "@pi-controller/schema";
import type { Grant, RemoteNode } from "../remote/remote-node.ts";

interface Reservation {
  readonly id: string;
  readonly resource: string;
  readonly lose: (reason: MeshError) => void;
  mode: GpioMode;
  isStopped: boolean;
}

const SAFE: GpioMode = { kind: "input", pull: "down", activeLow: false, edges: "none", debounceMs: 0 };
const GPIOS = [4, 5, 17, 18, 19, 22];
const headerPin = (gpio: number): HeaderPin => ({
  position: gpio,
  kind: "gpio",
  gpio,
  functions: [],
  reservedFor: null,
  powerUpPull: gpio === 5 ? "up" : "down",
  bus: null,
  reservation: null,
});
const software = {
  method: "software",
  channel: "software",
  minFrequencyHz: 0.1,
  maxFrequencyHz: 100,
} as const;
const hardware = { method: "hardware", channel: "pwm0", minFrequencyHz: 0.1, maxFrequencyHz: 1e6 } as const;

/** A node whose outages, stops and edges a test scripts. The system test runs the bridge against real peers. */
export class FakeNode implements RemoteNode {
  readonly board = {
    nodeName: "kitchen",
    header: GPIOS.map(headerPin),
    pwm: [
      ...GPIOS.map((gpio) => ({ gpio, ...software })),
      { gpio: 18, ...hardware },
      { gpio: 19, ...hardware, fixedFunction: true },
    ],
  };
  readonly revision = 0xd04170;
  /** Bus transactions, in order. */
  readonly transactions: unknown[] = [];
  /** Resources that somebody else holds. */
  readonly taken = new Set<string>();
  /** Resources whose hardware does not respond. */
  readonly faulty = new Set<string>();
  isDown = false;
  /** The number of requests that have read pins. */
  reads = 0;
  peeks = 0;
  /** The responses to reads, which have already been made, wait for this. */
  readDelay: Promise<void> | undefined;
  /** For each input that is wired to an output, that output. */
  readonly jumpers = new Map<string, string>();
  /** The levels that outputs were driven to, in order, such as `GPIO17 high`. */
  readonly driven: string[] = [];
  /** The pulls that inputs were given, in order, such as `GPIO17 up`. */
  readonly pulled: string[] = [];
  stream: GpioStreamHandlers | undefined;
  readonly #reservations = new Map<string, Reservation>();
  readonly #wires = new Map<string, Level>();
  #granted = 0;
  #stops = 0;
  #isStopped = false;

  readonly channel: RemoteNode["channel"] = {
    status: { state: "live", node: "kitchen" },
    read: async (grant) => (await this.channel.readAll([grant]))[0] as Observed,
    readAll: async (grants) => {
      this.reads++;
      const states = grants.map((grant) => this.#observe(this.#find(grant)));
      await this.readDelay;
      return states;
    },
    setMode: async (grant, mode) => this.#set(this.#find(grant), mode as GpioMode),
    write: async (grant, value) => {
      const pin = this.#find(grant);
      if (pin.mode.kind === "output" && "level" in value)
        return this.#set(pin, { ...pin.mode, initial: value.level });
      if (pin.mode.kind === "pwm" && !("level" in value)) {
        return this.#set(pin, { ...pin.mode, dutyCycle: value.dutyCycle ?? 0 });
      }
      throw new MeshError("INVALID_ARGUMENT", "The value does not fit the mode");
    },
    i2c: async (grant, operations) => {
      this.transactions.push(...operations);
      this.#find(grant);
      return operations.map((each) => ("bytes" in each ? null : [0x34, 0x12, 0x56].slice(0, each.length)));
    },
    spi: async (grant, transaction) => {
      this.transactions.push({ device: this.#find(grant).resource, ...transaction });
      return transaction.transfers.map(({ bytes }) => bytes.toReversed());
    },
  };

  /** The number of times that an output was driven high. */
  get highs(): number {
    return this.driven.filter((each) => each.endsWith("high")).length;
  }

  get reserved(): readonly string[] {
    return [...this.#reservations.values()].map(({ resource }) => resource);
  }

  /** @returns undefined if the pin is not reserved */
  modeOf(gpio: number): GpioMode | undefined {
    return this.#at(gpio)?.mode;
  }

  async probe() {
    this.#requireUp();
    return this.#stops === 0 ? {} : { lastStopAt: new Date(this.#stops).toISOString() };
  }

  async peek(gpios: readonly number[]) {
    this.peeks++;
    this.#requireUp();
    return gpios
      .filter((gpio) => this.#at(gpio) === undefined)
      .map((gpio) => ({ gpio, level: this.#wires.get(`GPIO${gpio}`) ?? (gpio === 5 ? "high" : "low") }));
  }

  async hold(resource: string, mode: GpioMode, onLost: (reason: MeshError) => void) {
    this.#requireUp();
    if (this.taken.has(resource) || this.reserved.includes(resource)) {
      throw new MeshError("ALREADY_EXISTS", `${resource} is reserved by mona`);
    }
    if (mode.kind === "input") this.pulled.push(`${resource} ${mode.pull}`);
    const id = `reservation-${++this.#granted}`;
    const held = {
      view: { id, token: "1.1" },
      isHeld: true,
      letGo() {
        held.isHeld = false;
      },
    };
    const lose = (reason: MeshError) => {
      this.#reservations.delete(id);
      held.letGo();
      onLost(reason);
    };
    this.#reservations.set(id, { id, resource, mode, isStopped: false, lose });
    return held;
  }

  async release({ id }: Grant): Promise<void> {
    this.#requireUp();
    this.#reservations.delete(id);
  }

  follow(handlers: GpioStreamHandlers) {
    this.stream = handlers;
    handlers.onStatus?.({ state: "live", node: "kitchen" });
    return {
      close: () => {
        this.stream = undefined;
      },
    };
  }

  /** Drives an input from outside. @param atUs on the node's clock */
  edge(gpio: number, level: Level, atUs: number): void {
    this.#wires.set(`GPIO${gpio}`, level);
    const pin = this.#at(gpio);
    if (this.isDown || pin?.mode.kind !== "input" || pin.mode.edges === "none") return;
    this.#publish(pin, { cause: "edge", level, kernelTimestampNs: `${atUs}000` });
  }

  /** Closes the connection to the node that the bridge talks to. */
  disconnect(): void {
    this.isDown = true;
    Object.assign(this.channel, { status: { state: "connecting", attempt: 1 } });
  }

  stop(): void {
    this.#stops++;
    this.#isStopped = true;
    for (const pin of this.#reservations.values()) pin.isStopped = true;
  }

  clearStop(): void {
    this.#isStopped = false;
  }

  /** Goes down, and leaves its outputs safe. */
  crash(): void {
    this.isDown = true;
    for (const pin of this.#reservations.values()) pin.mode = SAFE;
  }

  /** @param code DEADLINE_EXCEEDED if they expired; ABORTED if somebody revoked them */
  endLeases(code: "DEADLINE_EXCEEDED" | "ABORTED"): void {
    for (const { lose } of this.#reservations.values()) lose(new MeshError(code, "The lease has ended"));
  }

  #publish(pin: Reservation, change: Pick<GpioChange, "cause" | "level" | "kernelTimestampNs">): void {
    const about = { node: "kitchen", reservation: pin.id, namespace: "default", name: null, timestamp: "" };
    const gpio = Number(pin.resource.slice("GPIO".length));
    this.stream?.onChanges([{ type: "gpio.state.changed", ...about, gpio, dutyCycle: null, ...change }], 0);
  }

  #at(gpio: number): Reservation | undefined {
    return [...this.#reservations.values()].find(({ resource }) => resource === `GPIO${gpio}`);
  }

  #requireUp(): void {
    if (this.isDown) throw new MeshError("UNAVAILABLE", "kitchen is down");
  }

  #find({ id }: Pick<Grant, "id">): Reservation {
    this.#requireUp();
    const found = this.#reservations.get(id);
    if (found === undefined) throw new MeshError("NOT_FOUND", `Reservation ${id} not found`);
    if (this.faulty.has(found.resource))
      throw new MeshError("UNAVAILABLE", `${found.resource} does not respond`);
    return found;
  }

  #set(pin: Reservation, mode: GpioMode): Observed {
    if (this.#isStopped && mode.kind !== "input")
      throw new MeshError("FAILED_PRECONDITION", "Emergency stop");
    if (mode.kind === "output") this.driven.push(`${pin.resource} ${mode.initial}`);
    if (mode.kind === "input") this.pulled.push(`${pin.resource} ${mode.pull}`);
    Object.assign(pin, { mode, isStopped: false });
    if (mode.kind === "output")
      this.#publish(pin, { cause: "write", level: mode.initial, kernelTimestampNs: null });
    return this.#observe(pin);
  }

  #observe({ mode, resource, isStopped }: Reservation): Observed {
    const observed = { level: null, dutyCycle: null, frequencyHz: null, stopped: isStopped, fault: null };
    if (mode.kind === "pwm") return { ...observed, dutyCycle: mode.dutyCycle };
    if (mode.kind === "output") return { ...observed, level: isStopped ? "low" : mode.initial };
    const source = [...this.#reservations.values()].find(
      (each) => each.resource === this.jumpers.get(resource),
    );
    if (source?.mode.kind === "output") return { ...observed, level: this.#observe(source).level };
    const isPulledUp = mode.kind === "input" && mode.pull === "up";
    return { ...observed, level: this.#wires.get(resource) ?? (isPulledUp ? "high" : "low") };
  }
}

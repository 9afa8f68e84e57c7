import type { Snapshot, Snapshots, StoredSnapshot } from "@pi-controller/device-model/snapshot";
import type { SupervisedOutputs } from "@pi-controller/hardware";
import { type Service, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import type { Inheritance, StoreComponents } from "./inheritance.ts";

/** Takes the snapshots of rules and devices: for the guard when they change, and for the card when the peer stops. */
export class SnapshotStore implements Snapshots, Service {
  readonly name = "snapshots";
  /** The machine's uptime minus the process's monotonic clock. */
  readonly clockOffsetMs: number;
  readonly #components: StoreComponents;
  readonly #sources = new Map<string, () => unknown>();
  /** The snapshots for the card, by key. Undefined for a source that has nothing to resume. */
  readonly #final = new Map<string, StoredSnapshot | undefined>();
  /** The keys of the sources that are stopping, and whose state no longer counts. */
  readonly #sealed = new Set<string>();
  readonly #subscriptions = new Subscriptions();
  #loaded: Promise<void> | undefined;
  #inheritance: Inheritance | undefined;
  #outputs: SupervisedOutputs | undefined;
  #isCardOld = false;
  #isRestarting = false;
  #isStopped = false;

  constructor(components: StoreComponents) {
    this.#components = components;
    this.clockOffsetMs = components.machineTime.uptimeMs() - components.clock.monotonic();
  }

  /** Whether the peer is stopping for a planned restart, which must change no output. */
  get isRestarting(): boolean {
    return this.#isRestarting;
  }

  /** The previous peer's snapshots. @throws before `loaded` has resolved */
  get inheritance(): Inheritance {
    if (this.#inheritance === undefined) throw new TypeError("The snapshots are not loaded yet");
    return this.#inheritance;
  }

  async start(): Promise<void> {}

  /** Resolves once the previous peer's snapshots are known. A node without rules and devices never asks. */
  loaded(): Promise<void> {
    this.#loaded ??= this.#load();
    return this.#loaded;
  }

  keep(key: string, take: () => unknown): Unsubscribe {
    this.#sources.set(key, take);
    return () => {
      if (this.#sources.get(key) !== take || this.#sealed.has(key)) return;
      this.#sources.delete(key);
      this.#final.delete(key);
      this.#outputs?.notes.set(key, undefined);
    };
  }

  changed(key: string): void {
    if (this.#sealed.has(key)) return;
    const snapshot = this.#take(key);
    this.#outputs?.notes.set(key, snapshot && { key, ...snapshot });
  }

  /** Whether its snapshot for a coming reboot has been taken, and can still be replaced. */
  canRetake(key: string): boolean {
    return this.#final.has(key) && !this.#sealed.has(key);
  }

  retake(key: string): void {
    if (this.canRetake(key)) this.#takeFinal(key);
  }

  /** When the latest emergency stop was set, in ms since 1970, even if this node was off at the time. 0 if there was none. */
  async lastStopMs(): Promise<number> {
    const { lastStopAt } = await (await this.#components.pins.owner()).describe();
    return lastStopAt === undefined ? 0 : Date.parse(lastStopAt);
  }

  stamp(data: unknown): StoredSnapshot {
    const { machineTime, now, trust } = this.#components;
    return {
      data,
      clockOffsetMs: this.clockOffsetMs,
      at: { wallMs: now(), bootId: machineTime.bootId, uptimeMs: machineTime.uptimeMs() },
      isTimeUnknown: trust.clock.isKnown() ? undefined : true,
      lastStopMs: this.#inheritance?.lastStopMs,
    };
  }

  open(stored: StoredSnapshot): Snapshot {
    return this.inheritance.open(stored);
  }

  inherited(key: string): Snapshot | undefined {
    return this.#inheritance?.latest(key);
  }

  /** The node has turned out to run from a copy of its card. */
  distrustCard(): void {
    this.#isCardOld = true;
    this.#inheritance?.announce();
  }

  /** See `Feature.beforeStop`. */
  beforeStop({ comesBack }: { readonly comesBack: boolean }): void {
    const isHalted = this.#outputs?.stopRefusal() !== undefined;
    this.#isRestarting = comesBack;
    // They are from a reboot that was called off.
    if (!isHalted) this.#final.clear();
    if (!comesBack && this.#final.size === 0) this.#takeAll();
  }

  /** Takes the last snapshots of the sources whose keys begin with `prefix`. Call it before they stop. */
  seal(prefix = ""): void {
    for (const key of this.#sources.keys()) {
      if (!key.startsWith(prefix)) continue;
      if (!this.#final.has(key)) this.#takeFinal(key);
      this.#sealed.add(key);
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#subscriptions.end();
    const hasKeptOutputs = this.#isRestarting && this.#outputs?.stopRefusal() === undefined;
    await this.#inheritance?.bequeath(hasKeptOutputs ? "restart" : "reboot", this.#final);
  }

  async #load(): Promise<void> {
    const { Inheritance } = await import("./inheritance.ts");
    // Without pins there is no guard, but the card still works.
    const outputs = await this.#components.pins.outputs().catch(() => undefined);
    const inheritance = new Inheritance({
      ...this.#components,
      clockOffsetMs: this.clockOffsetMs,
      isCardOld: () => this.#isCardOld,
      lastStopMs: () => this.lastStopMs(),
    });
    if (!this.#isStopped) await inheritance.load(outputs);
    this.#inheritance = inheritance;
    this.#outputs = outputs;
    if (this.#isStopped) return;
    inheritance.follow(this.#subscriptions);
    if (outputs === undefined) return;
    this.#subscriptions.add(
      outputs.observeHalts({ onHalt: () => this.#onHalt(outputs), unconfirmed: () => undefined }),
    );
  }

  /** A reboot begins with a pause, which ends commands and sequences just as an emergency stop does. */
  #onHalt(outputs: SupervisedOutputs): void {
    if (outputs.stopRefusal({ ignoresPause: true }) === undefined) this.#takeAll();
    else this.#final.clear();
    void this.#inheritance?.refresh();
  }

  #takeAll(): void {
    for (const key of this.#sources.keys()) if (!this.#sealed.has(key)) this.#takeFinal(key);
  }

  #takeFinal(key: string): void {
    const snapshot = this.#take(key);
    // A copy, because the source goes on changing its objects.
    this.#final.set(key, snapshot && (JSON.parse(JSON.stringify(snapshot)) as StoredSnapshot));
  }

  /** Never throws, because that would keep the outputs from being made safe. */
  #take(key: string): StoredSnapshot | undefined {
    try {
      const data = this.#sources.get(key)?.();
      return data === undefined ? undefined : this.stamp(data);
    } catch (error) {
      this.#components.logger.error({ error, key }, "Failed to take a snapshot");
      return undefined;
    }
  }
}

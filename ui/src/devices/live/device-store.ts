import type { Client, ProcedureStream, ProcedureStreamStatus } from "@pi-controller/client";
import { listDevices, setDevice, watchDevices } from "@pi-controller/client/routes";
import type { DeviceState } from "@pi-controller/device-model";
import type { Device, DeviceChange, DeviceValue } from "@pi-controller/devices/contract";
import { pendingOn } from "@pi-controller/devices/contract/text";
import { MeshError } from "@pi-controller/schema";
import { batch, type Signal, signal } from "@preact/signals";
import type { PageClock, Visibility } from "../../time/page-clock.ts";

/** A device without its state, which changes more often and comes from `DeviceStore.stateOf`. */
export type ListedDevice = Omit<Device, "state">;

export interface Command {
  readonly value: DeviceValue;
  readonly forSeconds?: number;
  readonly overSeconds?: number;
}

interface Components {
  readonly client: Pick<Client, "call" | "follow">;
  readonly clock: Pick<PageClock, "setTimer">;
  readonly visibility: Visibility;
}

interface Options {
  /** Whether the user may list devices as well as watch them. */
  readonly mayList?: boolean;
}

/** Keeps the stream open while the user goes from one page to the next. */
const LINGER_MS = 5_000;
/** How long a list from a plain request counts as current while the stream has not delivered one. */
const LIST_CURRENT_MS = 3_000;
const WITH_NODES = { includeNodes: true };
const NOT_CURRENT: DeviceState = { status: "unknown", values: {} };

/**
 * The devices that the user may see, kept current by one stream while a page shows them. Each state is a signal of its
 * own, so a new reading renders one tile and not all of them.
 */
export class DeviceStore {
  /** Null until the first list has arrived. */
  readonly devices = signal<readonly ListedDevice[] | null>(null);
  /** The sensors that stand for the nodes, which only views, formulas and pickers add to `devices`. */
  readonly nodes = signal<readonly ListedDevice[]>([]);
  /** Why the stream is not working; null if it is, or is still connecting. */
  readonly problem = signal<string | null>(null);
  /** Counts the changes of the listed names. The user's rights and views name devices, so they may have changed too. */
  readonly renamings = signal(0);

  readonly #components: Components;
  readonly #mayList: boolean;
  readonly #states = new Map<string, Signal<DeviceState>>();
  readonly #hasList = signal(false);
  readonly #interrupted = signal(false);
  #stream: ProcedureStream | undefined;
  /** Cancels the request for a first list and its expiry, which anything from the stream outdates. */
  #listing: AbortController | undefined;
  #users = 0;
  #names: string | undefined;
  #linger: { cancel(): void } | undefined;
  #stopWatching: (() => void) | undefined;

  constructor(components: Components, { mayList = false }: Options = {}) {
    this.#components = components;
    this.#mayList = mayList;
  }

  /** Keeps the store current until the returned function is called. */
  retain(): () => void {
    const { clock, visibility } = this.#components;
    this.#users += 1;
    this.#linger?.cancel();
    if (this.#stopWatching === undefined) {
      this.#stopWatching = visibility.onChange(() => this.reconnect());
      this.reconnect();
    }
    return () => {
      this.#users -= 1;
      if (this.#users === 0) this.#linger = clock.setTimer(() => this.#stop(), LINGER_MS);
    };
  }

  /** Starts over with a new stream, unless the tab is hidden. */
  reconnect(): void {
    this.#close();
    if (!this.#components.visibility.visible()) return;
    const stream = this.#components.client.follow(watchDevices, WITH_NODES, {
      // A dropped change may have been the last one of its device.
      onChanges: (changes, coalesced) => (coalesced > 0 ? this.reconnect() : this.#apply(changes)),
      onInterruption: (interrupted, reason) => {
        this.#listing?.abort();
        this.#interrupted.value = interrupted;
        this.problem.value = interrupted ? reason : null;
      },
      onStatus: (status) => {
        if (this.#stream === stream) this.#onStatus(status);
      },
    });
    this.#stream = stream;
    if (this.#mayList) void this.#list();
  }

  /** A device's state. It is `unknown` while the stream is down, so that an old value is never taken for the current one. */
  stateOf(name: string): DeviceState {
    return this.isCurrent ? this.#signalOf(name).value : NOT_CURRENT;
  }

  /** The devices and the nodes. Null until the first list has arrived. */
  get readable(): readonly ListedDevice[] | null {
    return this.devices.value && [...this.devices.value, ...this.nodes.value];
  }

  /** Whether the states are being updated. */
  get isCurrent(): boolean {
    return this.#hasList.value && !this.#interrupted.value;
  }

  /** Lists a device that was just added. The stream delivers it a moment later. */
  include(device: Device): void {
    const devices = this.devices.peek() ?? [];
    if (devices.some(({ name }) => name === device.name)) return;
    this.#signalOf(device.name).value = device.state;
    this.devices.value = [...devices, device];
  }

  /**
   * Sets an output, and shows its new state.
   *
   * @param onWaiting called if the node has taken the command, and holds back its answer for an interlock's dead time
   * @throws MeshError from the peer
   */
  async operate(name: string, command: Command, onWaiting?: () => void): Promise<void> {
    const state = this.#signalOf(name);
    const before = state.peek();
    const unsubscribe = state.subscribe((latest) => {
      if (latest !== before && pendingOn(latest) !== undefined) onWaiting?.();
    });
    const after = await this.#components.client.call(setDevice, { name, ...command }).finally(unsubscribe);
    // A state that the stream has delivered meanwhile may be newer, such as the end of a short pulse.
    if (state.peek() === before) state.value = after;
  }

  /** Fetches the list on the page's open connection, because the stream needs several round trips to connect. */
  async #list(): Promise<void> {
    this.#listing = new AbortController();
    const { signal } = this.#listing;
    try {
      const { items } = await this.#components.client.call(listDevices, WITH_NODES, { signal });
      if (signal.aborted) return;
      const expiry = this.#components.clock.setTimer(() => {
        this.#hasList.value = false;
      }, LIST_CURRENT_MS);
      signal.addEventListener("abort", () => expiry.cancel());
      batch(() => this.#replace(items));
    } catch (error) {
      // The stream delivers the list too, or reports the problem.
      if (!(error instanceof MeshError)) throw error;
    }
  }

  #signalOf(name: string): Signal<DeviceState> {
    const state = this.#states.get(name) ?? signal(NOT_CURRENT);
    this.#states.set(name, state);
    return state;
  }

  #apply(changes: readonly DeviceChange[]): void {
    if (changes.some(({ devices }) => devices !== undefined)) this.#listing?.abort();
    batch(() => {
      for (const { devices, states } of changes) {
        if (devices !== undefined) this.#replace(devices);
        for (const [name, state] of Object.entries(states)) this.#signalOf(name).value = state;
      }
    });
  }

  #replace(devices: readonly Device[]): void {
    const names = devices.map(({ name }) => name).join();
    if (names !== (this.#names ?? names)) this.renamings.value++;
    this.#names = names;
    for (const { name, state } of devices) this.#signalOf(name).value = state;
    this.devices.value = devices.filter(({ isNode }) => isNode !== true);
    this.nodes.value = devices.filter(({ isNode }) => isNode === true);
    this.#hasList.value = true;
    this.#interrupted.value = false;
    this.problem.value = null;
  }

  #onStatus(status: ProcedureStreamStatus): void {
    if (status.state === "live" || status.state === "connecting") return;
    this.#listing?.abort();
    this.#hasList.value = false;
    this.problem.value = status.error?.message ?? null;
  }

  #close(): void {
    const stream = this.#stream;
    this.#stream = undefined;
    stream?.close();
    this.#listing?.abort();
    this.#hasList.value = false;
  }

  #stop(): void {
    this.#stopWatching?.();
    this.#stopWatching = undefined;
    this.#close();
  }
}

import { FAILOVER_ENDED_FIELD } from "@pi-controller/access/contract";
import type { Client } from "@pi-controller/client";
import { listNodes } from "@pi-controller/client/routes";
import { type Device, listDevices, pendingOn, setDevice } from "@pi-controller/devices/contract";
import { MeshError } from "@pi-controller/schema";
import { signal } from "@preact/signals";
import type { OtherPeer } from "../connection/other-peers.ts";
import type { Command } from "../devices/live/device-store.ts";
import type { PageClock, Visibility } from "../time/page-clock.ts";

interface Components {
  /** Which devices to list. Null only checks that the node answers, because a list would cost the devices' nodes something. */
  readonly filter: { readonly includeNodes?: true } | null;
  /** A client that presents the failover pass to that node. */
  readonly connect: (node: OtherPeer) => Pick<Client, "call">;
  readonly clock: Pick<PageClock, "monotonic" | "setTimer">;
  readonly visibility: Visibility;
  readonly onDevices: (devices: readonly Device[]) => void;
  /** Called if no node accepts the pass, and at least one says that its session has ended. */
  readonly onSessionEnded: () => void;
}

/** A node that has just answered, and what it said. */
export interface Link {
  readonly node: OtherPeer;
  readonly client: Pick<Client, "call">;
  readonly devices: readonly Device[];
}

/** Browsers cannot send a token with a WebSocket, so the devices are polled. */
const POLL_MS = 1000;
const SEARCH_MS = 3000;
const TIMEOUT_MS = 4000;
/** A node blocks an address that it has refused often, even for an emergency stop with a stop pass. */
const AFTER_REFUSAL_MS = 30_000;

/** Finds a node that answers, and reads and operates the devices through it for as long as it does. */
export class Failover {
  /** Null unless the devices are current. */
  readonly link = signal<Link | null>(null);
  /** Whether the last search has found no node. */
  readonly hasFailed = signal(false);

  readonly #components: Components;
  readonly #nodes: readonly OtherPeer[];
  /** By node id, in monotonic time. */
  readonly #pausedUntil = new Map<string, number>();
  #timer: { cancel(): void } | undefined;
  #polling: AbortController | undefined;

  constructor(components: Components, nodes: readonly OtherPeer[]) {
    this.#components = components;
    this.#nodes = nodes;
  }

  /** Polls while the page is visible. @returns a function that stops it */
  start(): () => void {
    const { visibility } = this.#components;
    const restart = () => {
      this.#stop();
      if (visibility.visible()) void this.#poll();
    };
    const unsubscribe = visibility.onChange(restart);
    restart();
    return () => {
      unsubscribe();
      this.#stop();
    };
  }

  /** @throws MeshError UNAVAILABLE if no node answers */
  requireLink(): Link {
    const link = this.link.peek();
    if (link === null) throw new MeshError("UNAVAILABLE", "No node can be reached");
    return link;
  }

  /**
   * Sends a command once. It is never repeated on another node, because it may have been carried out.
   *
   * @param onWaiting as for `DeviceStore.operate`
   * @throws MeshError from the node; UNAVAILABLE if there is none
   */
  async operate(name: string, command: Command, onWaiting: () => void): Promise<void> {
    const before = this.requireLink();
    const unsubscribe = this.link.subscribe((link) => {
      const state = link?.devices.find((device) => device.name === name)?.state;
      if (link !== before && state !== undefined && pendingOn(state) !== undefined) onWaiting();
    });
    const state = await before.client.call(setDevice, { name, ...command }).finally(unsubscribe);
    const link = this.link.peek();
    if (link === null) return;
    const devices = link.devices.map((device) => (device.name === name ? { ...device, state } : device));
    this.link.value = { ...link, devices };
    // A poll that is under way may still return the state from before the command.
    void this.#poll();
  }

  #stop(): void {
    this.#timer?.cancel();
    this.#polling?.abort();
    this.link.value = null;
  }

  /** Asks the node that answered last time, or else all of them at once. */
  async #poll(): Promise<void> {
    const { clock, onDevices, onSessionEnded } = this.#components;
    this.#timer?.cancel();
    this.#polling?.abort();
    this.#polling = new AbortController();
    const { signal } = this.#polling;
    const current = this.link.peek()?.node;
    const nodes = (current === undefined ? this.#nodes : [current]).filter(
      ({ id }) => clock.monotonic() >= (this.#pausedUntil.get(id) ?? 0),
    );
    const outcome = await Promise.any(nodes.map((node) => this.#ask(node, signal))).catch(
      (error: AggregateError) => error,
    );
    if (signal.aborted) return;
    const link = outcome instanceof AggregateError ? null : outcome;
    this.link.value = link;
    this.hasFailed.value = link === null && current === undefined;
    const delayMs = link !== null ? POLL_MS : current === undefined ? SEARCH_MS : 0;
    this.#timer = clock.setTimer(() => void this.#poll(), delayMs);
    if (!(outcome instanceof AggregateError)) onDevices(outcome.devices);
    else if (current === undefined && outcome.errors.some(hasSessionEnded)) onSessionEnded();
  }

  async #ask(node: OtherPeer, signal: AbortSignal): Promise<Link> {
    const { clock, connect, filter } = this.#components;
    const client = connect(node);
    try {
      const call = { signal, timeoutMs: TIMEOUT_MS };
      if (filter) return { node, client, devices: (await client.call(listDevices, filter, call)).items };
      await client.call(listNodes, { limit: 1 }, call);
      return { node, client, devices: [] };
    } catch (error) {
      if (isRefusal(error) && !hasSessionEnded(error))
        this.#pausedUntil.set(node.id, clock.monotonic() + AFTER_REFUSAL_MS);
      throw error;
    }
  }
}

function isRefusal(error: unknown): error is MeshError {
  return error instanceof MeshError && error.code === "UNAUTHENTICATED";
}

/** A node also refuses a good pass if its clock is wrong, or it has another node's address. */
function hasSessionEnded(error: unknown): boolean {
  return isRefusal(error) && (error.details.fields ?? []).some(({ field }) => field === FAILOVER_ENDED_FIELD);
}

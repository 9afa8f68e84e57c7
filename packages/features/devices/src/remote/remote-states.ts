import { isDeepStrictEqual } from "node:util";
import type { DeviceState } from "@pi-controller/device-model";
import { type Service, sleep, sleepUntilWoken } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { CatalogEntry, DeviceCatalog } from "../catalog.ts";
import { MAX_DEVICES_PER_NODE } from "../contract/index.ts";
import type { DevicesContext } from "../ports.ts";
import type { RuntimeValues } from "../records.ts";
import { UNKNOWN } from "../states.ts";
import { type LastKnownComponents, rememberStates, withLastKnown } from "./last-known.ts";
import { requestStates, type StatesAnswer, unitsOf, unreachableState } from "./protocol.ts";

export interface RemoteStatesComponents
  extends Pick<DevicesContext, "clock" | "logger" | "membership" | "network" | "now">,
    LastKnownComponents {
  readonly catalog: Pick<DeviceCatalog, "all" | "find" | "publishedWithId" | "valuesOf">;
  readonly onState: (node: NodeId, name: string, state: DeviceState) => void;
}

/** Limits the rate of requests to a node whose devices change all the time. Its changes are then sent in batches. */
const MIN_INTERVAL_MS = 20;
const RETRY_MS = 1_000;

interface Received {
  readonly state: DeviceState;
  readonly units: string;
  /** What was published of a virtual device when its node stopped answering. */
  readonly published?: RuntimeValues | undefined;
}

interface Followed {
  readonly node: NodeId;
  readonly states: Map<string, Received>;
  /** The states of its devices while it does not answer, with their last values. */
  readonly remembered: Map<string, DeviceState>;
  readonly ended: AbortController;
  readonly firstOutcome: PromiseWithResolvers<void>;
  /** Set while the node does not answer. */
  unreachable?: DeviceState | undefined;
}

/** The states of other nodes' devices. One long poll per node serves all watchers, and runs only while there are any. */
export class RemoteStates implements Service {
  readonly name = "remote device states";
  readonly #components: RemoteStatesComponents;
  readonly #followed = new Map<NodeId, Followed>();
  #isStopped = false;

  constructor(components: RemoteStatesComponents) {
    this.#components = components;
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.follow(new Set());
    this.#isStopped = true;
  }

  /** @returns undefined if the node is not followed, or has not reported on this device */
  stateOf(node: NodeId, name: string): DeviceState | undefined {
    const followed = this.#followed.get(node);
    const received = followed?.states.get(name);
    return (
      followed?.remembered.get(name) ?? followed?.unreachable ?? (received && this.#usable(name, received))
    );
  }

  /** Follows exactly these nodes from now on. */
  follow(nodes: ReadonlySet<NodeId>): void {
    if (this.#isStopped) return;
    for (const { ended, firstOutcome, node } of this.#followed.values()) {
      if (nodes.has(node)) continue;
      ended.abort();
      firstOutcome.resolve();
      this.#followed.delete(node);
    }
    for (const node of nodes) if (!this.#followed.has(node)) this.#begin(node);
  }

  /** Resolves once every followed node has answered or failed to. */
  async settled(): Promise<void> {
    await Promise.all(Array.from(this.#followed.values(), ({ firstOutcome }) => firstOutcome.promise));
  }

  #begin(node: NodeId): void {
    const ended = new AbortController();
    const followed: Followed = {
      node,
      states: new Map(),
      remembered: new Map(),
      ended,
      firstOutcome: Promise.withResolvers(),
    };
    this.#followed.set(node, followed);
    this.#poll(followed).catch((error: unknown) => {
      if (!ended.signal.aborted) this.#components.logger.error({ error, node }, "Failed to watch devices");
    });
  }

  async #poll(followed: Followed): Promise<never> {
    const { clock, membership } = this.#components;
    const { ended, firstOutcome } = followed;
    const { signal } = ended;
    let cursor: string | undefined;
    for (;;) {
      const startedMs = clock.monotonic();
      let answer = await this.#ask(followed, cursor);
      // If only the link has failed, this request takes another path, and no rule loses its input in between.
      if (answer === undefined && cursor !== undefined) answer = await this.#ask(followed, undefined);
      signal.throwIfAborted();
      // After a gap only the current states count: a button press from minutes ago must not trigger a rule now.
      cursor = answer?.cursor;
      if (answer === undefined) this.#lose(followed);
      else this.#take(followed, answer);
      firstOutcome.resolve();
      const leftMs = MIN_INTERVAL_MS - (clock.monotonic() - startedMs);
      if (answer === undefined)
        await sleepUntilWoken(clock, RETRY_MS, (wake) => membership.observe(wake), signal);
      else if (leftMs > 0) await sleep(clock, leftMs, signal);
    }
  }

  /** @returns undefined if the node gave no valid answer */
  #ask(
    { ended, node, unreachable }: Followed,
    cursor: string | undefined,
  ): Promise<StatesAnswer | undefined> {
    return requestStates(this.#components, node, { cursor, signal: ended.signal }).catch((error: unknown) => {
      if (unreachable === undefined)
        this.#components.logger.debug({ error, node }, "Failed to fetch device states from a node");
      return undefined;
    });
  }

  #take(followed: Followed, answer: StatesAnswer): void {
    const { node, states } = followed;
    followed.unreachable = undefined;
    followed.remembered.clear();
    const before = answer.isComplete ? new Map(states) : undefined;
    if (answer.isComplete) states.clear();
    for (const [name, { units, ...received }] of answer.states) {
      if (!states.has(name) && states.size >= MAX_DEVICES_PER_NODE) continue;
      // Watchers compare by identity, and must not mistake an old state in a complete answer for a new one.
      const known = before?.get(name)?.state;
      const state = known !== undefined && isDeepStrictEqual(known, received) ? known : received;
      states.set(name, { state, units });
      this.#components.onState(node, name, this.#usable(name, { state, units }));
    }
    rememberStates(this.#components, node, {
      get: (name) => {
        const received = states.get(name);
        return received && { values: received.state.values, units: received.units };
      },
    });
  }

  /**
   * States and settings travel separately, so after an edit either can be stale. 68 °F must not be shown as 68 °C
   * meanwhile.
   */
  #usable(name: string, { state, units }: Received): DeviceState {
    const info = this.#components.catalog.find(name)?.info;
    const isMisread = info !== undefined && units !== unitsOf(info);
    return isMisread && Object.keys(state.values).length > 0 ? UNKNOWN : state;
  }

  #lose(followed: Followed): void {
    const { catalog, onState } = this.#components;
    const { node, remembered, states } = followed;
    const state = unreachableState(this.#components, node);
    // A node that is not responding may be found to be down later.
    const isNews = followed.unreachable?.problem !== state.problem;
    if (isNews) followed.unreachable = state;
    // Repeated with each attempt, because a third node may pass on a newer value, and a timed command may end.
    for (const [entry] of catalog.all().values()) {
      if (entry.node !== node) continue;
      const lastValues = entry.info.virtual === true ? this.#lastValues(followed, entry) : undefined;
      const known = { ...withLastKnown(this.#components, entry, state), ...(lastValues && { lastValues }) };
      if (isDeepStrictEqual(known, remembered.get(entry.info.name))) continue;
      remembered.set(entry.info.name, known);
      onState(node, entry.info.name, known);
    }
    if (isNews) for (const name of states.keys()) if (!remembered.has(name)) onState(node, name, state);
  }

  /** A published value can lag behind one that was received, so it counts only if it has changed since the node was lost. */
  #lastValues(followed: Followed, entry: CatalogEntry): DeviceState["lastValues"] {
    const { catalog, now } = this.#components;
    const { channels, name } = entry.info;
    const channel = channels[0]?.name ?? "";
    const published = catalog.valuesOf(entry);
    const received = followed.states.get(name);
    if (received !== undefined && !followed.remembered.has(name))
      followed.states.set(name, { ...received, published });
    const { state, published: publishedBefore } = followed.states.get(name) ?? {};
    const isReceived = state?.values[channel] !== undefined && isDeepStrictEqual(published, publishedBefore);
    const { until, value } = isReceived
      ? { until: state.until, value: state.values[channel] }
      : (published ?? {});
    if (value === undefined) return undefined;
    return { [channel]: until !== undefined && Date.parse(until) <= now() ? 0 : value };
  }
}

import type {
  Actor,
  Demand,
  DeviceCommand,
  DeviceDirectory,
  DeviceInfo,
  DeviceState,
  LastCommand,
  Regulation,
  RuleBlocks,
  RuleHandOver,
  SequenceDefinition,
  SequenceStatus,
  StateListener,
  ThermostatRule,
  WatchOptions,
} from "@pi-controller/device-model";
import type { Snapshots } from "@pi-controller/device-model/snapshot";
import type { LazyService } from "@pi-controller/feature/lazy-service";
import { Emitter, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { DeviceCatalog } from "./catalog.ts";
import type { Demands } from "./demands.ts";
import type { LocalDevices } from "./local/local-devices.ts";
import type { NodeStates } from "./node-states.ts";
import type { DevicesContext } from "./ports.ts";
import type { RemoteStates } from "./remote/remote-states.ts";
import type { RuleDefinitions } from "./rule-definitions.ts";
import { deviceNotFound, UNKNOWN } from "./states.ts";

export interface DirectoryComponents
  extends Pick<DevicesContext, "boardOf" | "logger" | "names" | "network"> {
  readonly blocks: RuleBlocks;
  readonly catalog: DeviceCatalog;
  readonly demands: Pick<Demands, "presentNameOf" | "set">;
  readonly handOver: RuleHandOver;
  readonly snapshots: Snapshots;
  /** Undefined until this node has devices. */
  readonly local: () => LocalDevices | undefined;
  readonly ruleDefinitions: Pick<RuleDefinitions, "attach" | "define" | "defineSequences" | "reportSequence">;
  readonly loadLocal: () => Promise<unknown>;
  readonly nodeStates: LazyService<NodeStates>;
  readonly remote: LazyService<RemoteStates>;
}

/** `all` means the devices that were added, and `nodes` the sensors that stand for nodes. */
type Watched = readonly string[] | "all" | "nodes";

interface Update {
  readonly node: NodeId;
  readonly name: string;
  readonly state: DeviceState;
  readonly isNode?: boolean;
}

/** Joins the catalog with the states of this node's devices and those of other nodes. */
export class MeshDirectory implements DeviceDirectory {
  readonly blocks: RuleBlocks;
  readonly handOver: RuleHandOver;
  readonly snapshots: Snapshots;
  readonly nameOf: DeviceDirectory["nameOf"];
  readonly #components: DirectoryComponents;
  readonly #firstUpdates: Emitter<Update>;
  readonly #updates: Emitter<Update>;
  readonly #localUpdates: Emitter<Update>;
  /** The calls of `watchLocal`'s listeners that `publish` has yet to schedule, oldest first. */
  readonly #localCalls: (() => void)[] = [];
  /** The updates that are being published, oldest first. They nest if a rule sets a number or a thermostat. */
  readonly #publishing: Update[] = [];
  readonly #onError = (error: unknown): void =>
    this.#components.logger.error({ error }, "A device watcher failed");
  readonly #watched = new Set<{ readonly names: Watched }>();
  /** Set while there are watchers. */
  #unobserveCatalog: Unsubscribe | undefined;

  constructor(components: DirectoryComponents) {
    this.#components = components;
    this.blocks = components.blocks;
    this.handOver = components.handOver;
    this.snapshots = components.snapshots;
    this.nameOf = components.names.nameOf;
    this.#firstUpdates = new Emitter(this.#onError);
    this.#updates = new Emitter(this.#onError);
    this.#localUpdates = new Emitter(this.#onError);
  }

  list(): readonly DeviceInfo[] {
    return Array.from(this.#components.catalog.all().values(), ([{ info }]) => info);
  }

  get(name: string): DeviceInfo | undefined {
    const { catalog } = this.#components;
    return catalog.find(name)?.info ?? catalog.nodeDevices().get(name);
  }

  async heatingRefusalOf(output: string): Promise<string | undefined> {
    const { heatingRefusalOf, publishedPullsOf } = await import("./kinds/boot-check.ts");
    const entry = this.#components.catalog.find(output);
    return (
      entry &&
      heatingRefusalOf(
        { ...entry.record, name: this.nameOf(output) },
        publishedPullsOf(this.#components, entry.node),
      )
    );
  }

  observe(listener: (changed: ReadonlySet<string>) => void): Unsubscribe {
    return this.#components.catalog.observe(listener);
  }

  stateOf(name: string): DeviceState {
    const { local, nodeStates, remote } = this.#components;
    const own = local()?.stateOf(name);
    if (own !== undefined) return own;
    const { isNode, node } = this.get(name) ?? {};
    if (node === undefined) return UNKNOWN;
    return (isNode ? nodeStates.loaded?.stateOf(node) : remote.loaded?.stateOf(node, name)) ?? UNKNOWN;
  }

  watchLocal(listener: StateListener): Unsubscribe {
    let isWatching = true;
    const unsubscribe = this.#localUpdates.on(({ name, state }) => {
      this.#localCalls.push(() => {
        if (isWatching) listener(name, state);
      });
    });
    return () => {
      isWatching = false;
      unsubscribe();
    };
  }

  watch(names: Watched, listener: StateListener, { isFirst = false }: WatchOptions = {}): Unsubscribe {
    const { catalog } = this.#components;
    const watcher = { names };
    const delivered = new Map<string, DeviceState>();
    const deliver = (name: string, state: DeviceState) => {
      if (!this.#watched.has(watcher) || delivered.get(name) === state) return;
      delivered.set(name, state);
      listener(name, state);
    };
    const seen = new WeakSet<Update>(this.#publishing);
    // A rule that corrects a value does so before later watchers have got that value.
    const deliverInOrder = (name: string) => {
      for (const update of this.#publishing) {
        if (update.name !== name || seen.has(update)) continue;
        seen.add(update);
        if (this.get(name)?.node === update.node) deliver(name, update.state);
      }
    };
    // Also covers a device that appears, moves or is deleted, and a state that arrives before its device.
    const catchUp = () => {
      const isGroup = typeof names === "string";
      const group = isGroup ? this.#group(names) : undefined;
      for (const name of isGroup ? new Set([...(group?.keys() ?? []), ...delivered.keys()]) : names) {
        const hasLeft = group?.has(name) === false;
        deliver(name, hasLeft ? UNKNOWN : this.stateOf(name));
        if (hasLeft) delivered.delete(name);
      }
    };
    const subscriptions = new Subscriptions();
    subscriptions.add(
      this.#addWatcher(watcher),
      catalog.observe(catchUp),
      (isFirst ? this.#firstUpdates : this.#updates).on(({ isNode = false, name }) => {
        if (typeof names === "string" ? isNode === (names === "nodes") : names.includes(name))
          deliverInOrder(name);
      }),
    );
    catchUp();
    return () => subscriptions.end();
  }

  async operate(name: string, command: DeviceCommand, actor: Actor): Promise<DeviceState> {
    const devices = this.#components.local();
    if (devices === undefined) throw deviceNotFound(name);
    return devices.operate(actor.type === "rule" ? this.#outputCalled(name) : name, command, actor);
  }

  catchUpOnOff(name: string, dueAtMs: number, actor: Actor): void {
    this.#components.local()?.running(name)?.catchUpOnOff(dueAtMs, actor);
  }

  lastCommandOf(name: string): LastCommand | undefined {
    return this.#components.local()?.running(this.#outputCalled(name))?.lastCommand;
  }

  defineThermostats(rules: readonly ThermostatRule[]): void {
    this.#components.ruleDefinitions.define(rules);
  }

  defineSequences(sequences: readonly SequenceDefinition[]): void {
    const { loadLocal, logger, ruleDefinitions } = this.#components;
    ruleDefinitions.defineSequences(sequences);
    // A sequence without outputs may be its node's first device.
    if (sequences.length > 0)
      loadLocal().catch((error: unknown) => logger.error({ error }, "Failed to load this node's devices"));
  }

  reportSequence(name: string, status: SequenceStatus): void {
    this.#components.ruleDefinitions.reportSequence(name, status);
  }

  attachRegulator(rule: string, regulator: Regulation | undefined): void {
    this.#components.ruleDefinitions.attach(rule, regulator);
  }

  demand(name: string, rule: string, demand: Demand | undefined): void {
    this.#components.demands.set(name, rule, demand);
  }

  /** Passes a device's new state on to the watchers. */
  publish(node: NodeId, name: string, state: DeviceState): void {
    const update = { node, name, state };
    if (node === this.#components.network.self) this.#localUpdates.emit(update);
    this.#tellWatchers(update);
    // Rules have queued their outputs' passes by now, so history and MQTT do not delay those.
    for (const call of this.#localCalls.splice(0)) Promise.resolve().then(call).catch(this.#onError);
  }

  /** Passes the states of the watched nodes on. History and MQTT do not get them, because they have the metrics. */
  publishNodes(): void {
    for (const { name, node } of this.#watchedNodeDevices())
      this.#tellWatchers({ node, name, state: this.stateOf(name), isNode: true });
  }

  /** Resolves once `stateOf` knows the states of nodes. */
  async loadNodeStates(): Promise<void> {
    await this.#components.nodeStates.load();
  }

  /** Resolves once every watched node has answered or failed to. */
  async settled(): Promise<void> {
    if (this.#watchedNodes().size > 0) await (await this.#components.remote.load()).settled();
  }

  /** A rule that has yet to follow a rename must still be able to switch its output off. */
  #outputCalled(name: string): string {
    const { demands, local } = this.#components;
    return local()?.running(name) === undefined ? demands.presentNameOf(name) : name;
  }

  /** Follows the nodes of all watched devices. After a change of the catalog, that happens once, before any watcher catches up. */
  #addWatcher(watcher: { readonly names: Watched }): Unsubscribe {
    this.#watched.add(watcher);
    this.#unobserveCatalog ??= this.#components.catalog.observe(() => this.#followNodes());
    this.#followNodes();
    return () => {
      this.#watched.delete(watcher);
      this.#followNodes();
      if (this.#watched.size > 0) return;
      this.#unobserveCatalog?.();
      this.#unobserveCatalog = undefined;
    };
  }

  #tellWatchers(update: Update): void {
    this.#publishing.push(update);
    this.#firstUpdates.emit(update);
    this.#updates.emit(update);
    this.#publishing.pop();
  }

  #group(which: "all" | "nodes"): ReadonlyMap<string, unknown> {
    const { catalog } = this.#components;
    return which === "all" ? catalog.all() : catalog.nodeDevices();
  }

  #watchedNodeDevices(): DeviceInfo[] {
    const { catalog } = this.#components;
    const names = [...this.#watched].flatMap(({ names: each }) =>
      each === "all" ? [] : each === "nodes" ? [...catalog.nodeDevices().keys()] : each,
    );
    return [...new Set(names)].flatMap((name) => catalog.nodeDevices().get(name) ?? []);
  }

  #followNodeDevices(): void {
    const { logger, nodeStates } = this.#components;
    const isWatched = this.#watchedNodeDevices().length > 0;
    if (nodeStates.loaded !== undefined) nodeStates.loaded.follow(isWatched);
    else if (isWatched) {
      nodeStates.load().then(
        () => {
          this.#followNodeDevices();
          this.publishNodes();
        },
        (error: unknown) => logger.debug({ error }, "Failed to watch the states of nodes"),
      );
    }
  }

  #followNodes(): void {
    const { logger, remote } = this.#components;
    this.#followNodeDevices();
    if (remote.loaded !== undefined) remote.loaded.follow(this.#watchedNodes());
    else if (this.#watchedNodes().size > 0) {
      remote.load().then(
        (states) => states.follow(this.#watchedNodes()),
        (error: unknown) => logger.debug({ error }, "Failed to watch the devices of other nodes"),
      );
    }
  }

  #watchedNodes(): ReadonlySet<NodeId> {
    const { catalog, network } = this.#components;
    const nodes = new Set<NodeId>();
    for (const { names } of this.#watched) {
      if (names === "nodes") continue;
      for (const name of names === "all" ? catalog.all().keys() : names) {
        nodes.add(catalog.find(name)?.node ?? network.self);
      }
    }
    nodes.delete(network.self);
    return nodes;
  }
}

import type { Demand } from "./demand.ts";
import type { Actor, DeviceCommand, DeviceInfo, DeviceState } from "./device.ts";
import type { RuleBlocks } from "./protection.ts";
import type { SequenceDefinition, SequenceStatus } from "./sequence.ts";
import type { Deadline, ResumeClass, Snapshots } from "./snapshot.ts";
import type { Regulation, ThermostatRule } from "./thermostat.ts";

// Not the runtime package's type, which would bring Node's types into the SDK.
type Unsubscribe = () => void;

export type StateListener = (name: string, state: DeviceState) => void;

export interface WatchOptions {
  /** Calls back before the other watchers, so that a block is up to date when rules act on the same change. */
  readonly isFirst?: boolean | undefined;
}

/** When a device was last told to do something, on the monotonic clock, and by whom. */
export interface LastCommand extends Pick<DeviceCommand, "forSeconds" | "isShared"> {
  readonly atMs: number;
  readonly by: Actor;
  /** If this command is shared, the latest earlier one that was not. */
  readonly lastUnshared?: LastCommand | undefined;
}

/** Lets this node's rules carry on across a restart of the peer, together with their outputs. */
export interface RuleHandOver {
  /** Resolves once outputs have taken over the previous peer's state, which rules have to wait for. Never rejects. */
  settled(): Promise<void>;
  /** Whether a device is as the previous peer left it. */
  wasKept(device: string): boolean;
  /** Whether this node has a wired output or cover. Otherwise its pins start without waiting for the mesh. */
  hasWiredOutputs(): boolean;
  /** Whether this node has only MQTT outputs, and thermostats. False if a restart has kept one of their plugs, which needs its thermostat at once. */
  canThermostatsWait(): Promise<boolean>;
  /** The risk if a rule that sets these devices resumes. Devices of other nodes do not count. */
  classOf(devices: readonly string[]): ResumeClass;
  /** Tells the output guard when a rule is going to end its own command, in case the peer dies first. Undefined withdraws that. */
  expectOff(device: string, rule: string, deadline: Deadline | undefined): void;
  /** The time of the latest emergency stop in ms since 1970, or 0. It includes stops that came and went while the node was down. */
  lastStopMs(): Promise<number>;
  /**
   * Calls `record` once, after the outputs that are changing now have been written. That is before any of them leaves its own
   * snapshot, before `freeze`, and at the latest in the next turn of the event loop.
   */
  afterWrites(record: () => void): void;
  /** Ignores all further demands and snapshots of rules. Rules withdraw both when the peer stops, which must switch nothing. */
  freeze(): void;
}

/** The mesh's devices, for other features. It checks no rights: callers do. It costs nothing until a device exists. */
export interface DeviceDirectory {
  readonly blocks: RuleBlocks;
  readonly handOver: RuleHandOver;
  readonly snapshots: Snapshots;

  /** All devices of the mesh, including those of nodes that are down, in order of name. It leaves out the nodes themselves. */
  list(): readonly DeviceInfo[];
  /** Also finds the sensor that stands for a node, as `stateOf` and `watch` do. */
  get(name: string): DeviceInfo | undefined;
  /** What to call a device in a sentence, even after its deletion. Everything else here takes and gives ids: see `names.ts`. */
  nameOf(this: void, id: string): string;
  /** Why no thermostat may begin to heat with this output, if its pin would switch it on while its Pi is shut down. */
  heatingRefusalOf(output: string): Promise<string | undefined>;
  /** Calls back with the devices, on any node, that may have been added, changed or deleted. */
  observe(listener: (changed: ReadonlySet<string>) => void): Unsubscribe;

  /** The last state that this node knows of. A device of another node is only kept current while it is watched. */
  stateOf(name: string): DeviceState;
  /** Calls back for every change and reading of this node's devices, in a microtask that follows the writes of rules. */
  watchLocal(listener: StateListener): Unsubscribe;
  /** Calls back with the current state of these devices, and then synchronously for every change and reading. They may be on any node, or not exist yet. */
  watch(names: readonly string[] | "all", listener: StateListener, options?: WatchOptions): Unsubscribe;

  /**
   * Sets an output of this node. Commands in one turn of the event loop count in their order, and only the last value reaches the pin.
   *
   * @throws MeshError NOT_FOUND; INVALID_ARGUMENT for an input or a value out of range; FAILED_PRECONDITION during an emergency stop,
   *   a block or a trip; UNAVAILABLE while the device is starting or has failed
   */
  operate(name: string, command: DeviceCommand, actor: Actor): Promise<DeviceState>;
  /**
   * Applies an "off" that was missed. It ends a command from before that time, and otherwise changes nothing.
   *
   * @param dueAtMs in ms since 1970
   */
  catchUpOnOff(name: string, dueAtMs: number, actor: Actor): void;
  /** The latest command to a device of this node since the peer started. A missed "off" counts from when it was due. */
  lastCommandOf(name: string): LastCommand | undefined;
  /** Replaces the list of this node's thermostat rules. Each appears as a device. */
  defineThermostats(rules: readonly ThermostatRule[]): void;
  /** Lets the device of a thermostat rule set the target of its regulator. Undefined says that the rule has stopped. */
  attachRegulator(rule: string, regulator: Regulation | undefined): void;
  /** Replaces the list of the sequences whose devices are on this node. */
  defineSequences(sequences: readonly SequenceDefinition[]): void;
  /** Ignored unless the sequence is among those. */
  reportSequence(name: string, status: SequenceStatus): void;
  /** Replaces a rule's demand on an output of this node, which need not exist. Undefined withdraws it. */
  demand(name: string, rule: string, demand: Demand | undefined): void;
}

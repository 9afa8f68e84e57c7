// What templates need from other features. `peer/src/wiring/home.ts` connects it.
import type { DeviceInfo, Renaming } from "@pi-controller/device-model";
import type { FeatureContext } from "@pi-controller/feature";
import type { ResourceContext } from "@pi-controller/feature/resources";
import type { CallContext, Requester } from "@pi-controller/procedures";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { Labels, NodeId } from "@pi-controller/schema";
import type { Entry } from "./contract/index.ts";
import type { manifest } from "./manifest.ts";
import type { NodeLabels } from "./targets.ts";

export type TemplatesContext = ResourceContext & Pick<FeatureContext<typeof manifest>, "evidence" | "state">;

/** The user who has signed a template. Nodes act with that user's rights. */
export interface Author {
  readonly requester: Requester;
  readonly signature: string;
  readonly template: string;
}

/** An entry as it is on this node. */
export interface Instance {
  readonly name: string;
  /** Its settings or its rule, with this node's names. */
  readonly content: object;
}

export interface DeviceInstance extends Instance {
  /** The outputs that a block of this device holds: itself, or those of a thermostat. */
  readonly outputs: readonly string[];
}

export interface RuleInstance extends Instance {
  readonly isEnabled: boolean;
  readonly blocks: readonly string[];
  /** All devices that it sets or reads. */
  readonly uses: readonly string[];
}

export interface Naming {
  readonly prefix: string;
  /** For the devices that the entries refer to. They apply in this order. */
  readonly renamings: readonly Renaming[];
}

/** One of this node's devices. */
export interface HeldDevice {
  readonly id: string;
  readonly name: string;
  /** Set if the template has created it, on this node or on one that it has replaced. */
  readonly entry?: string | undefined;
}

/** This node's devices or rules. Changes throw a MeshError, as they do for a user. */
export interface Instances<Made extends Instance> {
  /**
   * @param entries with their names on this node
   * @returns them in an order in which they can be made
   * @throws MeshError for an entry of a later release
   */
  instancesOf(entries: readonly Entry[], naming: Naming): Made[];
  has(name: string): Promise<boolean>;
  /** Whether this node has something of that name which is not recognisably the same thing. */
  isTaken(instance: Instance, template: string): Promise<boolean>;
  /** Whether this node has it, but edited or disabled. */
  differs(instance: Instance): Promise<boolean>;
  /** Makes them do nothing by themselves: outputs go off and stay off, and rules other than blocks are disabled. */
  stop(names: readonly string[], author: Author): Promise<void>;
  /** Does nothing if it is gone. */
  delete(name: string, author: Author): Promise<void>;
}

export interface DeviceInstances extends Instances<DeviceInstance> {
  /** @returns the entries with their defaults, and the devices that they and the sequences make @throws MeshError that names the field */
  check(
    entries: readonly Entry[],
    sequences: readonly string[],
    requester: Requester,
  ): Promise<{ readonly entries: Entry[]; readonly infos: DeviceInfo[] }>;
  /** @param blocks the rules that a new output has to wait for @returns its id */
  save(
    instance: DeviceInstance & { readonly entry: string },
    blocks: readonly string[],
    author: Author,
  ): Promise<string>;
  /**
   * Runs the commands of the instances that this node has as they are wanted. Another named device keeps the command that it has
   * from an earlier edit, and all other commands of the template end.
   *
   * @param edit its `signer` is asked only to start or change a command
   */
  runCommands(
    devices: { readonly instances: readonly Instance[]; readonly names: readonly string[] },
    edit: Omit<Author, "requester"> & { readonly signer: () => Promise<Requester> },
  ): Promise<void>;
  /**
   * Keeps outputs from going on while their blocks change. A restart forgets it.
   *
   * @param blocks by output, all rules that are going to block it. None ends its hold
   */
  hold(blocks: ReadonlyMap<string, readonly string[]>): Promise<void>;
  /** All of this node's devices. @param entries the names of those to recognise */
  list(template: string, entries: readonly string[]): Promise<HeldDevice[]>;
}

export interface RuleInstances extends Instances<RuleInstance> {
  /** @param devices the template's @returns the entries with their defaults @throws MeshError that names the field */
  check(entries: readonly Entry[], devices: readonly DeviceInfo[], requester: Requester): Promise<Entry[]>;
  save(instance: RuleInstance, author: Author): Promise<void>;
  /** Whether that template was the last to save it. */
  isFrom(name: string, template: string): Promise<boolean>;
  /** Makes it run with this author's rights, and changes nothing else. */
  renew(name: string, author: Author): Promise<void>;
  /** Gives it its devices' new names, unless a user has signed it. */
  rename(name: string, renamings: readonly Renaming[], author: Author): Promise<void>;
}

/** The nodes' labels, and who vouches for them. */
export interface LabelsPort {
  /** It lacks the labels on the node's card, which only that node can trust. */
  labelsOf(node: NodeId): NodeLabels;
  /** Signs labels as the caller. Null removes one. @throws MeshError PERMISSION_DENIED */
  confirm(
    node: NodeId,
    confirmed: { readonly labels: Readonly<Record<string, string | null>> },
    call: CallContext,
  ): Promise<void>;
  /** Takes in the changes that have arrived. */
  adopt(): Promise<void>;
  observe(listener: () => void): Unsubscribe;
}

export interface TemplatesPorts {
  readonly labels: LabelsPort;
  readonly devices: () => Promise<DeviceInstances>;
  readonly rules: () => Promise<RuleInstances>;
  /** Calls back when this node's labels, devices or rules may have changed. */
  readonly observeNode: (listener: () => void) => Unsubscribe;
  /** Resolves once this node's outputs no longer wait for its rules. */
  readonly rulesStarted: () => Promise<void>;
  /** The labels on this node's card. */
  readonly cardLabels: () => Promise<Labels>;
  /** Whether this node is replacing another one right now. */
  readonly isTakingOver: () => boolean;
}

export type TemplatesComponents = TemplatesContext & TemplatesPorts;

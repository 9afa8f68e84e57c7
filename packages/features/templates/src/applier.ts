// Makes this node's devices and rules match one template.
import { hash } from "node:crypto";
import type { Renaming } from "@pi-controller/device-model";
import { canonicalJson } from "@pi-controller/document";
import { MeshError } from "@pi-controller/schema";
import type { Entry, TemplateSpec } from "./contract/index.ts";
import type {
  Author,
  DeviceInstance,
  DeviceInstances,
  Instance,
  Instances,
  RuleInstance,
  RuleInstances,
} from "./ports.ts";

/** The digest of each instance as it was made, by name, in the order of creation. */
export type Made = Map<string, string>;

export interface ApplierComponents {
  readonly devices: DeviceInstances;
  readonly rules: RuleInstances;
  /** The applier updates it after each step, so it is also right after a failure. */
  readonly made: { readonly devices: Made; readonly rules: Made };
  /** Verifies the template's signature. It is called only for a change, so a lapsed one leaves everything running. */
  readonly author: () => Promise<Author>;
  /** The other template that has made something of this name. */
  readonly ownerOf: (kind: Kind, name: string) => string | undefined;
}

export type Kind = "devices" | "rules";

/** Every method stops at the first failure, and throws its MeshError. So nothing is switched before its blocks run. */
export class Applier {
  readonly #components: ApplierComponents;

  constructor(components: ApplierComponents) {
    this.#components = components;
  }

  /** Leaves an instance alone unless its entry has changed or it is missing, so an edit on one node stands. */
  async apply(spec: Pick<TemplateSpec, Kind>, prefix: string): Promise<void> {
    const { made } = this.#components;
    const devices = this.#components.devices.instancesOf(
      withPrefix(spec.devices, prefix),
      renamingsOf(spec, prefix),
    );
    const rules = this.#rulesOf(spec, prefix);
    // A new block may take over an output that an edited one gives up.
    const blocks = rules
      .filter(isBlock)
      .toSorted((one, other) => Number(made.rules.has(one.name)) - Number(made.rules.has(other.name)));
    const removedRules = removed(made.rules, rules);
    const disabled = rules.filter((rule) => !rule.isEnabled && isOutdated(made.rules, rule));
    await this.#stopRules([...removedRules, ...disabled.map(({ name }) => name)]);
    await this.#delete("devices", removed(made.devices, devices).toReversed());
    // An edit ends an output's wait at a start, so a new block has to run by then.
    const newlyBlocked = blocks.filter(({ name }) => !made.rules.has(name)).flatMap((block) => block.blocks);
    const later = afterBlocks(devices, blocks);
    const waiting = devices.filter(
      (device) =>
        later.includes(device) || (made.devices.has(device.name) && newlyBlocked.includes(device.name)),
    );
    for (const device of devices)
      if (!waiting.includes(device)) await this.#saveDevice(device, devices, blocks);
    for (const block of blocks) await this.#saveRule(block);
    // A block that is replaced by another one ends only now.
    await this.#delete("rules", removedRules);
    for (const device of waiting) await this.#saveDevice(device, devices, blocks);
    for (const rule of rules) if (!blocks.includes(rule)) await this.#saveRule(rule);
  }

  /** The part of `apply` that a starting node does before its outputs run. It touches no device, since that would wait for them. */
  async prepare(spec: Pick<TemplateSpec, Kind>, prefix: string): Promise<void> {
    const { made } = this.#components;
    const rules = this.#rulesOf(spec, prefix);
    const outdated = rules.filter((rule) => isOutdated(made.rules, rule));
    await this.#stopRules([...removed(made.rules, rules), ...outdated.map(({ name }) => name)]);
    // One that needs a new device has to wait for `apply`.
    await Promise.allSettled(outdated.filter(isBlock).map((block) => this.#saveRule(block)));
  }

  /** Stops what the template has made, and leaves it to the node's owner. */
  async release(): Promise<void> {
    const { author, devices, made } = this.#components;
    await this.#stopRules([...made.rules.keys()]);
    if (made.devices.size > 0) await devices.stop([...made.devices.keys()], await author());
    made.rules.clear();
    made.devices.clear();
  }

  /** After a new signature, the rules run with the rights of its user. */
  async renew(): Promise<void> {
    const { author, made, rules } = this.#components;
    for (const name of made.rules.keys()) await rules.renew(name, await author());
  }

  #rulesOf(spec: Pick<TemplateSpec, Kind>, prefix: string): RuleInstance[] {
    return this.#components.rules.instancesOf(withPrefix(spec.rules, prefix), renamingsOf(spec, prefix));
  }

  async #stopRules(names: readonly string[]): Promise<void> {
    const { author, made, rules } = this.#components;
    const own = names.filter((name) => made.rules.has(name));
    if (own.length > 0) await rules.stop(own, await author());
    // So they are saved again if the template goes back to what it was.
    for (const name of own) made.rules.set(name, "");
  }

  async #delete(kind: Kind, names: readonly string[]): Promise<void> {
    const { author, made } = this.#components;
    for (const name of names) {
      await this.#components[kind].delete(name, await author());
      made[kind].delete(name);
    }
  }

  #saveDevice(
    device: DeviceInstance,
    all: readonly DeviceInstance[],
    blocks: readonly RuleInstance[],
  ): Promise<void> {
    const { devices } = this.#components;
    const targets = all.filter(({ outputs }) => outputs.includes(device.name)).map(({ name }) => name);
    const awaited = blocks.filter((block) => block.blocks.some((each) => targets.includes(each)));
    const names = awaited.map(({ name }) => name);
    return this.#save("devices", devices, device, (author) => devices.save(device, names, author));
  }

  #saveRule(rule: RuleInstance): Promise<void> {
    const { rules } = this.#components;
    return this.#save("rules", rules, rule, (author) => rules.save(rule, author));
  }

  async #save<Each extends Instance>(
    kind: Kind,
    instances: Instances<Each>,
    instance: Each,
    save: (author: Author) => Promise<void>,
  ): Promise<void> {
    const { author, ownerOf } = this.#components;
    const made = this.#components.made[kind];
    const { name } = instance;
    if (!isOutdated(made, instance) && (await instances.has(name))) return;
    const owner = ownerOf(kind, name);
    if (owner !== undefined)
      throw new MeshError("ALREADY_EXISTS", `${name} belongs to the template ${owner}`);
    if (!made.has(name) && (await instances.isTaken(instance)))
      throw new MeshError("ALREADY_EXISTS", `The node already has a different ${name}. Delete that first`);
    await save(await author()).catch((error: unknown) => {
      throw error instanceof MeshError ? new MeshError(error.code, `${name}: ${error.message}`) : error;
    });
    made.set(name, digestOf(instance));
  }
}

function withPrefix(entries: readonly Entry[], prefix: string): Entry[] {
  return entries.map((entry) => ({ ...entry, name: `${prefix}-${entry.name}` }));
}

/** The longest name comes first, so that no renaming applies to the result of an earlier one. */
function renamingsOf({ devices }: Pick<TemplateSpec, "devices">, prefix: string): Renaming[] {
  return devices
    .map(({ name }) => ({ from: name, to: `${prefix}-${name}` }))
    .toSorted((one, other) => other.from.length - one.from.length);
}

/** A thermostat switches its output on, so it and the devices after it wait for the blocks, unless a block needs them. */
function afterBlocks(devices: readonly DeviceInstance[], blocks: readonly RuleInstance[]): DeviceInstance[] {
  const first = devices.findIndex(({ isThermostat }) => isThermostat);
  const later = first === -1 ? [] : devices.slice(first);
  return later.some(({ name }) => blocks.some(({ uses }) => uses.includes(name))) ? [] : later;
}

function isBlock({ blocks }: RuleInstance): boolean {
  return blocks.length > 0;
}

function removed(made: Made, wanted: readonly Instance[]): string[] {
  return [...made.keys()].filter((name) => !wanted.some((each) => each.name === name));
}

function isOutdated(made: Made, instance: Instance): boolean {
  return made.get(instance.name) !== digestOf(instance);
}

function digestOf({ content }: Instance): string {
  return hash("sha256", canonicalJson(content)).slice(0, 16);
}

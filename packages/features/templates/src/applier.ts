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

/** Every method stops at the first failure, and throws its MeshError. An output whose blocks have not all been saved stays held. */
export class Applier {
  readonly #components: ApplierComponents;

  constructor(components: ApplierComponents) {
    this.#components = components;
  }

  /**
   * Leaves an instance alone unless its entry has changed or it is missing, so an edit on one node stands.
   *
   * @param options.isSignedAnew the rules have to run with the rights of the new signature's user
   */
  async apply(spec: Pick<TemplateSpec, Kind>, prefix: string, { isSignedAnew = false } = {}): Promise<void> {
    const { author, made, ...ports } = this.#components;
    const devices = ports.devices.instancesOf(withPrefix(spec.devices, prefix), renamingsOf(spec, prefix));
    const rules = this.#rulesOf(spec, prefix);
    const hold = () => this.#hold(devices, rules);
    await hold();
    if (isSignedAnew) for (const name of made.rules.keys()) await ports.rules.renew(name, await author());
    const removedRules = removed(made.rules, rules);
    const disabled = rules.filter((rule) => !rule.isEnabled && isOutdated(made.rules, rule));
    await this.#stopRules([...removedRules, ...disabled.map(({ name }) => name)]);
    await this.#delete("devices", removed(made.devices, devices).toReversed());
    for (const device of devices) {
      const blocks = blocksOf(device.name, devices, rules).map(({ name }) => name);
      if (await this.#save("devices", ports.devices, device, (by) => ports.devices.save(device, blocks, by)))
        await hold();
    }
    for (const rule of rules.toSorted((one, other) => Number(isBlock(other)) - Number(isBlock(one))))
      if (await this.#saveRule(rule)) await hold();
    // Last, because the rules that have just been edited may have relied on a block among these.
    await this.#delete("rules", removedRules);
  }

  /** The part of `apply` that a starting node does before its outputs run. It touches no device, since that would wait for them. */
  async prepare(spec: Pick<TemplateSpec, Kind>, prefix: string): Promise<void> {
    const { made } = this.#components;
    const rules = this.#rulesOf(spec, prefix);
    const outdated = rules.filter((rule) => isOutdated(made.rules, rule));
    await this.#stopRules([...removed(made.rules, rules), ...outdated.map(({ name }) => name)]);
    // An edit can end a block, and so has to wait for the holds of `apply`. So does a block that needs a new device.
    const added = outdated.filter((rule) => isBlock(rule) && !made.rules.has(rule.name));
    await Promise.allSettled(added.map((block) => this.#saveRule(block)));
  }

  /** Stops what the template has made, and leaves it to the node's owner. */
  async release(): Promise<void> {
    const { author, devices, made } = this.#components;
    await this.#stopRules([...made.rules.keys()]);
    if (made.devices.size > 0) await devices.stop([...made.devices.keys()], await author());
    made.rules.clear();
    made.devices.clear();
  }

  /**
   * Holds each output until all its blocks, and the devices that those use, are as the template says. No order of the steps
   * could do that, since two blocks can swap their outputs. It rests only on what is stored, so it also holds after a crash.
   */
  async #hold(devices: readonly DeviceInstance[], rules: readonly RuleInstance[]): Promise<void> {
    const { made } = this.#components;
    if (made.devices.size === 0) return;
    const changing = devices.filter((device) => isOutdated(made.devices, device)).map(({ name }) => name);
    const isDue = (block: RuleInstance) =>
      isOutdated(made.rules, block) || block.uses.some((name) => changing.includes(name));
    const holds = devices
      .filter(({ name }) => made.devices.has(name))
      .map(({ name }): [string, string[]] => {
        const blocks = blocksOf(name, devices, rules);
        return [name, blocks.some(isDue) ? blocks.map((block) => block.name) : []];
      });
    await this.#components.devices.hold(new Map(holds));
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

  #saveRule(rule: RuleInstance): Promise<boolean> {
    const { rules } = this.#components;
    return this.#save("rules", rules, rule, (author) => rules.save(rule, author));
  }

  /** @returns false if it was up to date */
  async #save<Each extends Instance>(
    kind: Kind,
    instances: Instances<Each>,
    instance: Each,
    save: (author: Author) => Promise<void>,
  ): Promise<boolean> {
    const { author, ownerOf } = this.#components;
    const made = this.#components.made[kind];
    const { name } = instance;
    if (!isOutdated(made, instance) && (await instances.has(name))) return false;
    const owner = ownerOf(kind, name);
    if (owner !== undefined)
      throw new MeshError("ALREADY_EXISTS", `${name} belongs to the template ${owner}`);
    if (!made.has(name) && (await instances.isTaken(instance)))
      throw new MeshError("ALREADY_EXISTS", `The node already has a different ${name}. Delete that first`);
    await save(await author()).catch((error: unknown) => {
      throw error instanceof MeshError ? new MeshError(error.code, `${name}: ${error.message}`) : error;
    });
    made.set(name, digestOf(instance));
    return true;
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

/** The rules that block an output, directly or through its thermostat. */
function blocksOf(
  output: string,
  devices: readonly DeviceInstance[],
  rules: readonly RuleInstance[],
): RuleInstance[] {
  const targets = devices.filter(({ outputs }) => outputs.includes(output)).map(({ name }) => name);
  return rules.filter(({ blocks }) => blocks.some((each) => targets.includes(each)));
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

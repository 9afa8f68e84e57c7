// Makes this node's devices and rules match one template.
import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { MeshError } from "@pi-controller/schema";
import { type Entry, sequencesOf, type TemplateSpec } from "./contract/index.ts";
import { simultaneous, withOwnDisplayName } from "./names.ts";
import type {
  Author,
  DeviceInstance,
  DeviceInstances,
  HeldDevice,
  Instance,
  Naming,
  RuleInstance,
  RuleInstances,
} from "./ports.ts";
import type { MadeInstance } from "./records.ts";

/** By name, in the order of creation. */
export type Made = Map<string, MadeInstance>;

export interface ApplierComponents {
  readonly template: string;
  readonly devices: DeviceInstances;
  readonly rules: RuleInstances;
  /** The applier updates it after each step, so it is also right after a failure. */
  readonly made: { readonly devices: Made; readonly rules: Made };
  /** The names of the rules that were the owner's before. The applier updates it like `made`. */
  readonly adoptedRules: Set<string>;
  /** Whether this node has applied the template completely before. */
  readonly hasApplied: boolean;
  /** Stores both, if they have changed. */
  readonly store: () => Promise<void>;
  /** Verifies the template's signature. It is called only for a change, so a lapsed one leaves everything running. */
  readonly author: () => Promise<Author>;
  /** The template's signature, unverified. */
  readonly signature: string;
  /** The other template that has made something of this name. */
  readonly ownerOf: (kind: Kind, name: string) => string | undefined;
}

export type Kind = "devices" | "rules";
type Entries = Pick<TemplateSpec, Kind>;
type Wanted<Each extends Instance> = Each & Pick<MadeInstance, "digest" | "entry">;

interface Plan {
  readonly devices: readonly Wanted<DeviceInstance>[];
  readonly rules: readonly Wanted<RuleInstance>[];
}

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
   * @param options.onlyStops the instances of removed entries are stopped, and left to the owner
   * @returns the names of the instances that have such edits
   */
  async apply(
    spec: Entries,
    prefix: string,
    { isSignedAnew = false, onlyStops = false } = {},
  ): Promise<string[]> {
    const { adoptedRules, author, made, rules, store } = this.#components;
    const plan = this.#plan(spec, prefix, await this.#findDevices(spec));
    await this.#hold(plan);
    // After a crash, the template may have gone back to what it was.
    for (const kind of ["devices", "rules"] as const) forget(made[kind], outdated(made[kind], plan[kind]));
    await store();
    // A rule that is no longer valid cannot be renewed, but the steps below may correct it.
    for (const name of isSignedAnew ? made.rules.keys() : [])
      await rules.renew(name, await author()).catch(() => undefined);
    await this.#renameInRules();
    const removedRules = removed(made.rules, plan.rules);
    const disabled = plan.rules.filter(({ isEnabled }) => !isEnabled);
    await this.#stopRules([...removedRules, ...outdated(made.rules, disabled)]);
    await this.#removeDevices(removed(made.devices, plan.devices).toReversed(), onlyStops);
    for (const device of plan.devices) if (await this.#saveDevice(device, plan)) await this.#hold(plan);
    for (const rule of plan.rules) if (await this.#saveRule(rule)) await this.#hold(plan);
    // Last, because the rules that have just been edited may have relied on a block among these.
    for (const name of removedRules) {
      if (!onlyStops && !adoptedRules.has(name)) await rules.delete(name, await author());
      made.rules.delete(name);
    }
    if (isSignedAnew) for (const name of made.rules.keys()) await rules.renew(name, await author());
    return this.#edited(plan);
  }

  /** The part of `apply` that a starting node does before its outputs run. It touches no device, since that would wait for them. */
  async prepare(spec: Entries, prefix: string): Promise<void> {
    const { made } = this.#components;
    const { rules } = this.#plan(spec, prefix, []);
    await this.#stopRules([...removed(made.rules, rules), ...outdated(made.rules, rules)]);
    // An edit can end a block, and so has to wait for the holds of `apply`. So does a block that needs a new device.
    const added = rules.filter(({ blocks, name }) => blocks.length > 0 && !made.rules.has(name));
    await Promise.allSettled(added.map((block) => this.#saveRule(block)));
  }

  /** Stops what the template has made, and leaves it to the node's owner. */
  async release(): Promise<void> {
    const { author, devices, made } = this.#components;
    await this.#findDevices();
    await this.#stopRules([...made.rules.keys()]);
    if (made.devices.size > 0) await devices.stop([...made.devices.keys()], await author());
    made.rules.clear();
    made.devices.clear();
  }

  /** Runs the commands of the devices that the template has made. @param spec undefined to end them all */
  async runCommands(spec: Entries | undefined, prefix: string): Promise<void> {
    const { author, devices, made, signature, template } = this.#components;
    const instances = spec ? this.#plan(spec, prefix, []).devices : [];
    const signer = async () => (await author()).requester;
    await devices.runCommands(
      { instances, names: spec ? [...made.devices.keys()] : [] },
      { signature, signer, template },
    );
  }

  async #edited(plan: Plan): Promise<string[]> {
    const names: string[] = [];
    for (const kind of ["devices", "rules"] as const)
      for (const instance of plan[kind])
        if (await this.#components[kind].differs(instance)) names.push(instance.name);
    return names;
  }

  /** Also notes which instances a user has renamed. */
  async #findDevices(spec?: Entries): Promise<HeldDevice[]> {
    const { devices, made, template } = this.#components;
    const known = [...made.devices.values()];
    const entries = [...known.map(({ entry }) => entry), ...(spec?.devices ?? []).map(({ name }) => name)];
    const held = entries.length === 0 ? [] : await devices.list(template, entries);
    made.devices.clear();
    for (const each of known) {
      const { name } = held.find(({ id }) => id === each.id) ?? each;
      made.devices.set(name, name === each.name ? each : { formerName: each.name, ...each, name });
    }
    return held;
  }

  #plan(spec: Entries, prefix: string, held: readonly HeldDevice[]): Plan {
    const { devices, made, rules } = this.#components;
    const prefixed = (entry: string) => `${prefix}-${entry}`;
    const known = [...made.devices.values(), ...held];
    const deviceName = (entry: string) => known.find((each) => each.entry === entry)?.name ?? prefixed(entry);
    const renamings = simultaneous([
      ...spec.devices.map(({ name }) => ({ from: name, to: deviceName(name) })),
      ...sequencesOf(spec).map((name) => ({ from: name, to: prefixed(name) })),
    ]);
    const naming: Naming = { prefix, renamings };
    const shown = (entries: Entry[]) => entries.map((entry) => withOwnDisplayName(entry, prefix));
    return {
      devices: wanted(spec.devices, deviceName, (entries) => devices.instancesOf(shown(entries), naming)),
      rules: wanted(spec.rules, prefixed, (entries) => rules.instancesOf(shown(entries), naming)),
    };
  }

  /**
   * Holds each output until all its blocks, and the devices that those use, are as the template says. No order of the steps
   * could do that, since two blocks can swap their outputs. It rests only on what is stored, so it also holds after a crash.
   */
  async #hold(plan: Plan): Promise<void> {
    const { devices, made } = this.#components;
    if (made.devices.size === 0) return;
    const changing = outdated(made.devices, plan.devices);
    const isDue = (block: Wanted<RuleInstance>) =>
      isOutdated(made.rules, block) || block.uses.some((name) => changing.includes(name));
    const holds = plan.devices
      .filter(({ name }) => made.devices.has(name))
      .map(({ name }): [string, string[]] => {
        const blocks = blocksOf(name, plan);
        return [name, blocks.some(isDue) ? blocks.map((block) => block.name) : []];
      });
    await devices.hold(new Map(holds));
  }

  /** For a rename that 0.4.0 has left pending, which changes the device's id. Its user could save only the rules that users have signed. */
  async #renameInRules(): Promise<void> {
    const { author, made, rules } = this.#components;
    const renamings = [...made.devices.values()].flatMap(({ formerName, name }) =>
      formerName === undefined ? [] : { from: formerName, to: name },
    );
    if (renamings.length === 0) return;
    const by = await author();
    // One that cannot be saved as it is may need other changes of the template first.
    for (const name of made.rules.keys())
      await rules.rename(name, simultaneous(renamings), by).catch(() => forget(made.rules, [name]));
    for (const [name, { formerName: _formerName, ...each }] of made.devices) made.devices.set(name, each);
  }

  async #stopRules(names: readonly string[]): Promise<void> {
    const { author, made, rules } = this.#components;
    const own = names.filter((name) => made.rules.has(name));
    if (own.length > 0) await rules.stop(own, await author());
    // So they are saved again if the template goes back to what it was.
    forget(made.rules, own);
  }

  /** Deletes only what the template has created. The owner's devices are stopped, because they lose their rules. */
  async #removeDevices(names: readonly string[], onlyStops: boolean): Promise<void> {
    if (names.length === 0) return;
    const { author, devices, made } = this.#components;
    const kept = onlyStops ? names : (await this.#adoptedDevices()).filter((name) => names.includes(name));
    if (kept.length > 0) await devices.stop(kept, await author());
    for (const name of names) {
      if (!kept.includes(name)) await devices.delete(name, await author());
      made.devices.delete(name);
    }
  }

  async #adoptedDevices(): Promise<string[]> {
    const { devices, made, template } = this.#components;
    const entries = [...made.devices.values()].map(({ entry }) => entry);
    return (await devices.list(template, entries))
      .filter(({ entry, name }) => entry === undefined && made.devices.has(name))
      .map(({ name }) => name);
  }

  #saveDevice(device: Wanted<DeviceInstance>, plan: Plan): Promise<boolean> {
    return this.#save("devices", device, async (author) => {
      const blocks = blocksOf(device.name, plan).map(({ name }) => name);
      return { id: await this.#components.devices.save(device, blocks, author) };
    });
  }

  #saveRule(rule: Wanted<RuleInstance>): Promise<boolean> {
    const { adoptedRules, made, rules, store } = this.#components;
    return this.#save("rules", rule, async (author) => {
      if (!(await rules.has(rule.name))) adoptedRules.delete(rule.name);
      else if (!made.rules.has(rule.name) && (await this.#isOwners(rule))) {
        adoptedRules.add(rule.name);
        // Once it is saved, it looks like the template's.
        await store();
      }
      await rules.save(rule, author);
      return {};
    });
  }

  /** A rule that a recovery has brought back looks like the owner's. So at first, one on the template's own devices does not count. */
  async #isOwners({ name, uses }: RuleInstance): Promise<boolean> {
    const { hasApplied, made, rules, template } = this.#components;
    const mayBeRecovered = !hasApplied && uses.some((device) => made.devices.has(device));
    if (!mayBeRecovered && !(await rules.isFrom(name, template))) return true;
    return (await this.#adoptedDevices()).some((device) => uses.includes(device));
  }

  /** @param save returns what else to remember of it @returns false if it was up to date */
  async #save(
    kind: Kind,
    instance: Wanted<Instance>,
    save: (author: Author) => Promise<Partial<MadeInstance>>,
  ): Promise<boolean> {
    const { author, ownerOf, template } = this.#components;
    const instances = this.#components[kind];
    const made = this.#components.made[kind];
    const { digest, entry, name } = instance;
    if (!isOutdated(made, instance) && (await instances.has(name))) return false;
    const owner = ownerOf(kind, name);
    if (owner !== undefined)
      throw new MeshError("ALREADY_EXISTS", `${name} belongs to the template ${owner}`);
    if (!made.has(name) && (await instances.isTaken(instance, template)))
      throw new MeshError("ALREADY_EXISTS", `The node already has a different ${name}. Edit or delete that`);
    const facts = await save(await author()).catch((error: unknown) => {
      throw error instanceof MeshError ? new MeshError(error.code, `${name}: ${error.message}`) : error;
    });
    made.set(name, { name, entry, digest, ...facts });
    return true;
  }
}

/** The digest is that of the entry, so renaming a device does not undo the owner's edits of the instances that use it. */
function wanted<Each extends Instance>(
  entries: readonly Entry[],
  nameOf: (entry: string) => string,
  instancesOf: (named: Entry[]) => Each[],
): Wanted<Each>[] {
  const byName = new Map(entries.map((entry) => [nameOf(entry.name), entry]));
  if (byName.size < entries.length)
    throw new MeshError("ALREADY_EXISTS", "A renamed device has the name that another entry needs");
  return instancesOf([...byName].map(([name, entry]) => ({ ...entry, name }))).map((instance) => {
    const entry = byName.get(instance.name) ?? instance;
    return { ...instance, entry: entry.name, digest: hash("sha256", canonicalJson(entry)).slice(0, 16) };
  });
}

/** The rules that block an output, directly or through its thermostat. */
function blocksOf(output: string, { devices, rules }: Plan): Wanted<RuleInstance>[] {
  const targets = devices.filter(({ outputs }) => outputs.includes(output)).map(({ name }) => name);
  return rules.filter(({ blocks }) => blocks.some((each) => targets.includes(each)));
}

function removed(made: Made, instances: readonly Instance[]): string[] {
  return [...made.keys()].filter((name) => !instances.some((each) => each.name === name));
}

function outdated(made: Made, instances: readonly Wanted<Instance>[]): string[] {
  return instances.filter((instance) => isOutdated(made, instance)).map(({ name }) => name);
}

function isOutdated(made: Made, { digest, name }: Wanted<Instance>): boolean {
  return made.get(name)?.digest !== digest;
}

/** Makes them count as outdated. */
function forget(made: Made, names: readonly string[]): void {
  for (const each of made.values())
    if (names.includes(each.name)) made.set(each.name, { ...each, digest: "" });
}

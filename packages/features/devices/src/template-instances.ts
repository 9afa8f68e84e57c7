// The devices that node templates make on this node. It implements a port of the templates feature.
import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { DeviceInfo, Renaming } from "@pi-controller/device-model";
import { canonicalJson } from "@pi-controller/document";
import { demand, type Requester } from "@pi-controller/procedures";
import { inEntry, MeshError, parseInput } from "@pi-controller/schema";
import type { DeviceCatalog } from "./catalog.ts";
import { checkTemplateDevice } from "./check-template-device.ts";
import {
  createDevice,
  type DeviceSettings,
  isOutput,
  operating,
  protectedOutputsOf,
} from "./contract/index.ts";
import { inOrderOfCreation } from "./creation-order.ts";
import { demandEffects } from "./demand-effects.ts";
import { infoOf } from "./device-info.ts";
import { invalid } from "./kinds/kind.ts";
import { sequencePlan } from "./kinds/sequence.ts";
import { checkInterlockAmong } from "./local/check-interlock.ts";
import { loadCodeFor } from "./local/lazy-code.ts";
import type { LocalDevices } from "./local/local-devices.ts";
import { checkWiring, planDevice } from "./local/plan.ts";
import { withNodeName } from "./node-topics.ts";
import type { DevicesContext, DevicesPorts, SensorCommand, SensorCommands } from "./ports.ts";
import type { DeviceRecord } from "./records.ts";
import { renamedSettings } from "./references.ts";
import { commandOf, commandsIn } from "./sensor-command.ts";

export interface TemplateDevicesComponents
  extends Pick<DevicesContext, "names" | "network" | "newId">,
    Pick<DevicesPorts, "commands" | "ruleUses" | "sensors"> {
  readonly catalog: DeviceCatalog;
  readonly local: () => Promise<LocalDevices>;
}

const entrySchema = createDevice.input.omit({ allowPending: true, node: true, secrets: true });

/** Leaves a ULID its time, and 40 random bits. */
const MARK_LENGTH = 8;

type Entry = { readonly name: string };
type Author = { readonly requester: Requester; readonly template: string };

interface Instance {
  readonly name: string;
  /** Always `DeviceSettings`. */
  readonly content: object;
}

export class TemplateDevices {
  readonly #components: TemplateDevicesComponents;

  constructor(components: TemplateDevicesComponents) {
    this.#components = components;
  }

  /** Checks what can be checked without a node. The template's devices hide those of the mesh that have their names. */
  async check(
    entries: readonly Entry[],
    sequences: readonly string[],
    requester: Requester,
  ): Promise<{ entries: Entry[]; infos: DeviceInfo[] }> {
    const { catalog, network, sensors } = this.#components;
    const node = network.self;
    const parsed: (DeviceSettings & Entry)[] = [];
    for (const [index, entry] of entries.entries())
      parsed.push(await inEntry("devices", index, async () => parseEntry(entry)));
    const shared = catalog
      .entries()
      .filter(({ record }) => !entries.some(({ name }) => name === record.name));
    const planned: (Entry & Awaited<ReturnType<typeof planDevice>>)[] = [];
    const nodes = [...this.#components.catalog.nodeDevices().values()].filter(
      ({ name }) => !entries.some((entry) => entry.name === name),
    );
    const infos = () => planned.map((device) => infoOf(device, node));
    for (const entry of inOrderOfCreation(parsed, (each) => each)) {
      const { name, ...settings } = entry;
      await inEntry("devices", parsed.indexOf(entry), async () => {
        checkTemplateDevice(entry, parsed);
        demandEffects(this.#components, requester, { after: { name, node, settings } });
        await loadCodeFor(settings);
        const devices = () => [...infos(), ...shared.map(({ info }) => info), ...nodes];
        const plan = await planDevice(settings, { sensors, self: { name, node }, devices });
        checkWiring(plan, planned);
        checkInterlockAmong(settings, planned, []);
        const command = commandOf(name, node, settings);
        if (command !== undefined) (await this.#services()).check(command, requester);
        planned.push({ ...plan, name });
      });
    }
    const ofSequences = sequences.map((name) => infoOf({ name, ...sequencePlan({ name }) }, node));
    return { entries: parsed, infos: [...ofSequences, ...infos()] };
  }

  instancesOf(
    entries: readonly Entry[],
    { prefix, renamings }: { readonly prefix: string; readonly renamings: readonly Renaming[] },
  ): (Instance & { outputs: string[] })[] {
    const devices = entries.map((entry) => {
      const { name, ...given } = parseInput(entrySchema, entry, "device");
      let settings: DeviceSettings = given;
      for (const renaming of renamings) settings = { ...settings, ...renamedSettings(settings, renaming) };
      // An interlock cannot span nodes, so each node needs its own name for it. A replacement keeps that with the prefix.
      if (settings.interlock !== undefined)
        settings = {
          ...settings,
          interlock: `${prefix}-${settings.interlock}`.slice(0, 63).replace(/-+$/, ""),
        };
      if (settings.mqtt !== undefined) settings = { ...settings, mqtt: withNodeName(settings.mqtt, prefix) };
      return { name, settings };
    });
    return inOrderOfCreation(devices, ({ name, settings }) => ({ ...settings, name })).map(
      ({ name, settings }) => ({
        name,
        content: settings,
        outputs: protectedOutputsOf(name, settings),
      }),
    );
  }

  async has(name: string): Promise<boolean> {
    return (await this.#held(name)) !== undefined;
  }

  async isTaken({ content, name }: Instance): Promise<boolean> {
    const wanted = content as DeviceSettings;
    const held = (await this.#held(name))?.settings;
    if (held === undefined) return false;
    // Adopting it would change or drop what the owner has set, such as a time limit.
    const { displayName: _displayName, room: _room, ...settings } = held;
    const differs = Object.entries(settings).some(
      ([key, value]) => value !== undefined && !isDeepStrictEqual(value, wanted[key as keyof DeviceSettings]),
    );
    return differs || held.gpio !== wanted.gpio || Boolean(held.activeLow) !== Boolean(wanted.activeLow);
  }

  async differs({ content, name }: Instance): Promise<boolean> {
    const held = (await this.#held(name))?.settings;
    return held !== undefined && canonicalJson(held) !== canonicalJson(content);
  }

  async list(
    template: string,
    entries: readonly string[],
  ): Promise<{ id: string; name: string; entry: string | undefined }[]> {
    const byMark = new Map(entries.map((entry) => [markOf(template, entry), entry]));
    return (await this.#components.local())
      .listed()
      .map(({ id, name }) => ({ id, name, entry: byMark.get(id.slice(-MARK_LENGTH)) }));
  }

  async save(
    { content, entry, name }: Instance & { readonly entry: string },
    blocks: readonly string[],
    { requester, template }: Author,
  ): Promise<string> {
    const settings = content as DeviceSettings;
    const held = await this.#held(name);
    await this.#requireNoOtherCommand(name, { held, wanted: settings });
    if (held !== undefined) return this.#update(held, settings, requester).then(() => held.id);
    demand(requester, { verb: "create", resource: "devices" });
    const id = this.#components.newId().slice(0, -MARK_LENGTH) + markOf(template, entry);
    const original =
      blocks.length > 0 ? { tripsByDefault: true as const, protection: { rules: [...blocks] } } : undefined;
    const { editor } = await this.#components.local();
    await editor.create(name, settings, { by: requester.userName, requester, original, arrival: { id } });
    return id;
  }

  async runCommands(
    { instances, names }: { readonly instances: readonly Instance[]; readonly names: readonly string[] },
    edit: {
      readonly template: string;
      readonly signature: string;
      readonly signer: () => Promise<Requester>;
    },
  ): Promise<void> {
    const { self } = this.#components.network;
    const held: SensorCommand[] = [];
    for (const name of names) {
      const record = await this.#held(name);
      const command = record && commandOf(name, self, record.settings);
      if (command !== undefined) held.push(command);
    }
    // A device's settings say only which of the signed commands to run.
    const signed = instances.map(({ content, name }) => commandOf(name, self, content as DeviceSettings));
    const wanted = held.filter((command) => signed.some((each) => isDeepStrictEqual(each, command)));
    await (await this.#services()).run({ ...edit, wanted, kept: held });
  }

  async hold(blocks: ReadonlyMap<string, readonly string[]>): Promise<void> {
    const devices = await this.#components.local();
    for (const [name, rules] of blocks) devices.hold(name, rules);
  }

  async stop(names: readonly string[], { requester }: Author): Promise<void> {
    const devices = await this.#components.local();
    const held = devices.listed().filter(({ isMissing, name }) => names.includes(name) && isMissing !== true);
    const switchOff = async ({ name }: DeviceRecord): Promise<void> => {
      demand(requester, operating(name));
      await devices.operate(name, { value: "off" }, { type: "user", name: requester.userName });
    };
    const stopOutput = async (record: DeviceRecord): Promise<void> => {
      const { afterRestart = "off", ...settings } = record.settings;
      if (afterRestart !== "off") await this.#update(record, settings, requester);
      await switchOff(record).catch((error: unknown) => {
        // A command that does not run cannot be told, and the device reports that itself.
        const isIdle =
          record.settings.source === "command" && error instanceof MeshError && error.code === "UNAVAILABLE";
        if (!isIdle) throw error;
      });
      devices.hold(record.name, []);
    };
    // An edit ends an output's wait at a start, so its thermostat has to be off by then.
    const thermostats = held.filter(({ settings }) => settings.kind === "thermostat");
    const results = await Promise.allSettled(thermostats.map(switchOff));
    const stillDriven = thermostats
      .filter((_, index) => results[index]?.status === "rejected")
      .flatMap(({ name, settings }) => protectedOutputsOf(name, settings));
    // One that fails, or that still waits for this very change, must not leave the others on.
    const outputs = held.filter(
      ({ name, settings }) => isOutput(settings.kind) && !stillDriven.includes(name),
    );
    results.push(...(await Promise.allSettled(outputs.map(stopOutput))));
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  async delete(name: string, { requester }: Author): Promise<void> {
    const held = await this.#held(name);
    if (held === undefined) return;
    await this.#requireNoOtherCommand(name, { held });
    demand(requester, { verb: "delete", resource: "devices", name });
    const { editor } = await this.#components.local();
    await editor.delete(name, { by: requester.userName, requester, endsGrants: true });
  }

  async #update(
    { name, settings: before }: DeviceRecord,
    settings: DeviceSettings,
    requester: Requester,
  ): Promise<void> {
    if (isDeepStrictEqual(before, settings)) return;
    demand(requester, { verb: "update", resource: "devices", name });
    const { editor } = await this.#components.local();
    await editor.update({ ...settings, name, replace: true }, { by: requester.userName, requester });
  }

  /** Only a user can end a service that a user has signed for a device, and it would go on without its device. */
  async #requireNoOtherCommand(
    name: string,
    { held, wanted }: { readonly held: DeviceRecord | undefined; readonly wanted?: DeviceSettings },
  ): Promise<void> {
    if (held?.settings.source !== "command" && wanted?.source !== "command") return;
    const { self } = this.#components.network;
    const { command } = (await (await commandsIn(this.#components)).signed(name)) ?? {};
    if (command?.node !== self) return;
    // A user deletes a device before its service.
    if (held === undefined)
      throw new MeshError("UNAVAILABLE", "Its earlier command still has a job. Delete that");
    if (!isDeepStrictEqual(command, wanted && commandOf(name, self, wanted)))
      throw new MeshError(
        "FAILED_PRECONDITION",
        `A user has signed a command for ${name}. Delete the device, so that the template can go on`,
      );
  }

  async #services(): Promise<NonNullable<SensorCommands["templates"]>> {
    const { templates } = await commandsIn(this.#components);
    if (templates === undefined)
      throw new MeshError("UNIMPLEMENTED", "This node cannot run the commands of templates");
    return templates;
  }

  async #held(name: string): Promise<DeviceRecord | undefined> {
    const devices = await this.#components.local();
    return devices.listed().find((record) => record.name === name && record.isMissing !== true);
  }
}

function parseEntry(entry: Entry): DeviceSettings & Entry {
  if ("secrets" in entry)
    throw invalid(
      "secrets",
      "are sealed to one node, so a template cannot have them. Add the device to each node",
    );
  return parseInput(entrySchema, entry, "device");
}

/**
 * The end of the id of a device that a template creates. The id outlasts renames, backups and replacements, so it tells the
 * template's devices from the owner's even if the node has lost everything else.
 */
function markOf(template: string, entry: string): string {
  return hash("sha256", `${template}/${entry}`).slice(0, MARK_LENGTH).toUpperCase();
}

import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { channelOf, type SequenceDefinition, type ThermostatRule } from "@pi-controller/device-model";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { DeviceCatalog } from "../catalog.ts";
import { ruleDeviceName, ruleDeviceSettings } from "../kinds/rule-thermostat.ts";
import { sequencePlan } from "../kinds/sequence.ts";
import { thermostatPlan } from "../kinds/thermostat.ts";
import type { DevicesContext } from "../ports.ts";
import { type DeviceRecord, devicesCollection } from "../records.ts";
import type { RuleDefinitions } from "../rule-definitions.ts";

export interface RuleDevicesComponents extends Pick<DevicesContext, "documents" | "names"> {
  readonly catalog: Pick<DeviceCatalog, "all" | "find" | "observe" | "refresh">;
  readonly ruleDefinitions: Pick<RuleDefinitions, "onDefined" | "rules" | "sequences">;
  /** The devices in this node's file. */
  readonly stored: () => readonly DeviceRecord[];
  /** Starts, reconfigures or removes one device. The catalog already shows the change. */
  readonly apply: (before: DeviceRecord | undefined, after: DeviceRecord | undefined) => void;
}

/** The time of 1970 in a ULID, which no other device has. */
const ID_PREFIX = "0".repeat(10);

export function isRuleDeviceId(id: string): boolean {
  return id.startsWith(ID_PREFIX);
}

/** Keeps a device for each thermostat rule and sequence of this node. They are derived, so they are published but not stored. */
export class RuleDevices {
  readonly #components: RuleDevicesComponents;
  #records: readonly DeviceRecord[] = [];
  #unobserve: Unsubscribe | undefined;
  #isReconciling = false;

  constructor(components: RuleDevicesComponents) {
    this.#components = components;
  }

  get records(): readonly DeviceRecord[] {
    return this.#records;
  }

  start(): void {
    this.#components.ruleDefinitions.onDefined = () => this.#reconcile();
    this.#reconcile();
  }

  stop(): void {
    this.#components.ruleDefinitions.onDefined = undefined;
    this.#unobserve?.();
  }

  #reconcile(): void {
    if (this.#isReconciling) return;
    this.#isReconciling = true;
    try {
      this.#followCatalog();
      this.#change(this.#wanted());
    } finally {
      this.#isReconciling = false;
    }
  }

  /** A device takes its unit from the rule's sensor, and its name must stay free. */
  #followCatalog(): void {
    const { catalog, ruleDefinitions } = this.#components;
    if (ruleDefinitions.rules.length + ruleDefinitions.sequences.length > 0)
      this.#unobserve ??= catalog.observe(() => this.#reconcile());
    else {
      this.#unobserve?.();
      this.#unobserve = undefined;
    }
  }

  #change(records: readonly DeviceRecord[]): void {
    const { apply, catalog } = this.#components;
    const before = this.#records;
    if (records.length === before.length && records.every((record) => before.includes(record))) return;
    this.#records = records;
    catalog.refresh();
    for (const old of before) if (!records.some(({ id }) => id === old.id)) apply(old, undefined);
    for (const record of records)
      if (!before.includes(record))
        apply(
          before.find(({ id }) => id === record.id),
          record,
        );
  }

  #wanted(): DeviceRecord[] {
    const { ruleDefinitions, stored } = this.#components;
    // A release without sequences may have given the name to another device.
    const wanted = ruleDefinitions.sequences
      .filter(({ name }) => !stored().some((record) => record.name === name))
      .map((sequence) => this.#sequenceRecordOf(sequence));
    for (const rule of ruleDefinitions.rules) wanted.push(this.#recordOf(rule, wanted));
    return wanted;
  }

  /** The published record keeps the name and the unit over a restart. */
  #find(id: string): DeviceRecord | undefined {
    const hasId = (each: DeviceRecord): boolean => each.id === id;
    return (
      this.#records.find(hasId) ??
      this.#components.documents.own.collection(devicesCollection).all().find(hasId)
    );
  }

  #sequenceRecordOf(sequence: SequenceDefinition): DeviceRecord {
    const { name } = sequence;
    const id = idOf(`sequence/${name}`);
    return revised(this.#find(id), { id, name, ...sequencePlan(sequence), definedByRule: name });
  }

  #recordOf(rule: ThermostatRule, others: readonly DeviceRecord[]): DeviceRecord {
    const { catalog, names } = this.#components;
    const id = idOf(rule.name);
    const known = this.#find(id);
    const { channel, output, sensor } = rule.settings;
    const settings = ruleDeviceSettings(rule, catalog.find(output)?.info.room);
    const measured = channelOf(catalog.find(sensor)?.info, channel, "thermostat") ?? known?.channels[1];
    // With the id of a renamed device, it would appear under that device's name.
    const isFree = (name: string) =>
      names.nameOf(name) === name &&
      !others.some((each) => each.name === name) &&
      !this.#isTaken(name, rule.name);
    const name = known !== undefined && isFree(known.name) ? known.name : ruleDeviceName(rule.name, isFree);
    return revised(known, { id, name, ...thermostatPlan(settings, measured), definedByRule: rule.name });
  }

  /** Of two rules that want the same name, the later in the alphabet yields. */
  #isTaken(name: string, rule: string): boolean {
    const namesakes = this.#components.catalog.all().get(name) ?? [];
    return namesakes.some(
      ({ record: { definedByRule } }) => definedByRule === undefined || definedByRule < rule,
    );
  }
}

function idOf(key: string): string {
  return ID_PREFIX + hash("sha256", key).slice(0, 16).toUpperCase();
}

/** Returns `known` itself if nothing has changed. */
function revised(known: DeviceRecord | undefined, record: Omit<DeviceRecord, "revision">): DeviceRecord {
  const revision = known?.revision ?? 0;
  return known !== undefined && isDeepStrictEqual({ ...record, revision }, known)
    ? known
    : { ...record, revision: revision + 1 };
}

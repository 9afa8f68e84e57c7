import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { channelOf, type ThermostatRule } from "@pi-controller/device-model";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { DeviceCatalog } from "../../catalog.ts";
import { ruleDeviceName, ruleDeviceSettings } from "../../kinds/rule-thermostat.ts";
import { thermostatPlan } from "../../kinds/thermostat.ts";
import type { DevicesContext } from "../../ports.ts";
import { type DeviceRecord, devicesCollection } from "../../records.ts";
import type { RuleThermostats } from "../../rule-thermostats.ts";

export interface RuleDevicesComponents extends Pick<DevicesContext, "documents"> {
  readonly catalog: Pick<DeviceCatalog, "all" | "find" | "observe" | "refresh">;
  readonly ruleThermostats: Pick<RuleThermostats, "onDefined" | "rules">;
  /** Starts, reconfigures or removes one device. The catalog already shows the change. */
  readonly apply: (before: DeviceRecord | undefined, after: DeviceRecord | undefined) => void;
}

/** The time of 1970 in a ULID, which no other device has. */
const ID_PREFIX = "0".repeat(10);

export function isRuleDeviceId(id: string): boolean {
  return id.startsWith(ID_PREFIX);
}

/** Keeps a device for each thermostat rule of this node. They are derived, so they are published but not stored. */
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
    this.#components.ruleThermostats.onDefined = () => this.#reconcile();
    this.#reconcile();
  }

  stop(): void {
    this.#components.ruleThermostats.onDefined = undefined;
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
    const { catalog, ruleThermostats } = this.#components;
    if (ruleThermostats.rules.length > 0) this.#unobserve ??= catalog.observe(() => this.#reconcile());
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
    const wanted: DeviceRecord[] = [];
    for (const rule of this.#components.ruleThermostats.rules) wanted.push(this.#recordOf(rule, wanted));
    return wanted;
  }

  #recordOf(rule: ThermostatRule, others: readonly DeviceRecord[]): DeviceRecord {
    const { catalog, documents } = this.#components;
    const id = ID_PREFIX + hash("sha256", rule.name).slice(0, 16).toUpperCase();
    // The published record keeps the name and the unit over a restart.
    const known = [...this.#records, ...documents.own.collection(devicesCollection).all()].find(
      (each) => each.id === id,
    );
    const { channel, output, sensor } = rule.settings;
    const settings = ruleDeviceSettings(rule, catalog.find(output)?.info.room);
    const measured = channelOf(catalog.find(sensor)?.info, channel, "thermostat") ?? known?.channels[1];
    const isFree = (name: string) =>
      !others.some((each) => each.name === name) && !this.#isTaken(name, rule.name);
    const name = known !== undefined && isFree(known.name) ? known.name : ruleDeviceName(rule.name, isFree);
    const record = {
      id,
      name,
      revision: known?.revision ?? 0,
      ...thermostatPlan(settings, measured),
      definedByRule: rule.name,
    };
    return known !== undefined && isDeepStrictEqual(record, known)
      ? known
      : { ...record, revision: record.revision + 1 };
  }

  /** Of two rules that want the same name, the later in the alphabet yields. */
  #isTaken(name: string, rule: string): boolean {
    const namesakes = this.#components.catalog.all().get(name) ?? [];
    return namesakes.some(
      ({ record: { definedByRule } }) => definedByRule === undefined || definedByRule < rule,
    );
  }
}

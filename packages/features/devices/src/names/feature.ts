import type { DeviceNames } from "@pi-controller/device-model";
import type { Feature } from "@pi-controller/feature";
import { type ResourceContext, ResourceStore, withResources } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { defineResource } from "@pi-controller/procedures/resource";
import { dnsLabelSchema, MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { type NameRecord, type NameTable, nameTable } from "./table.ts";

const mayUpdate = { verb: "update", resource: "devices", name: "device" } as const;

/**
 * The name of each device that has been renamed. A record outlasts its device, so that adding the device again continues its
 * rules and history. It is in no contract, because users see it only as a device's name.
 */
export const deviceNames = defineResource({
  kind: "device-names",
  noun: "device name",
  limit: 2_000,
  spec: z.strictObject({ device: dnsLabelSchema, name: dnsLabelSchema, rank: z.int().min(1).optional() }),
  key: ["device"],
  page: "devices",
  verbs: [],
  rights: {
    list: { verb: "list", resource: "devices" },
    get: { verb: "get", resource: "devices", name: "device" },
    save: mayUpdate,
    delete: mayUpdate,
  },
});

export interface EditableNames extends DeviceNames {
  /** @throws MeshError as `devices.rename` */
  rename(id: string, name: string, call: CallContext): Promise<void>;
}

export interface DeviceNamesPorts {
  /** Why the device with this id cannot have a name. */
  readonly refusalOfName: (id: string, name: string) => MeshError | undefined;
  /** The ids of the devices that exist. */
  readonly deviceIds: () => readonly string[];
}

export interface DeviceNamesFeature extends Feature {
  readonly names: EditableNames;
}

export function deviceNamesFeature(
  context: ResourceContext,
  { deviceIds, refusalOfName }: DeviceNamesPorts,
): DeviceNamesFeature {
  const store: ResourceStore<NameRecord> = new ResourceStore<NameRecord>(context, deviceNames, {
    // A rename takes one name away, and adds another.
    rightsOf: (id) => [
      { verb: "update", resource: "devices", name: id },
      { verb: "delete", resource: "devices", name: id },
      { verb: "create", resource: "devices" },
    ],
    check: (record, _before, call) => (call.isCarriedOver === true ? record : admit(record)),
    checkDeletion,
    // A recovery brings back all names of one moment, which cannot clash once they are all there.
    restorable: (record, backup) =>
      (backup?.occasion === undefined && refusalOfName(record.device, record.name)?.message) || record,
    describe: ({ device, name }) => `Renaming of the device ${device} to ${name}`,
    backup: { shownNameOf: (id) => read().table.nameOf(id), stepTitle: "Restore the name of" },
  });
  let current: { readonly table: NameTable; readonly hasAny: boolean } | undefined;
  store.observe(() => {
    current = undefined;
  });

  function records(): NameRecord[] {
    return store.all().map(({ spec }) => spec);
  }

  function read(): NonNullable<typeof current> {
    current ??= { table: nameTable(records()), hasAny: records().length > 0 };
    return current;
  }

  function admit({ device, name }: NameRecord): NameRecord {
    const refusal = refusalOfName(device, name);
    if (refusal !== undefined) throw refusal;
    const rivals = records().filter((other) => other.name === name && other.device !== device);
    if (rivals.length === 0) return { device, name };
    return { device, name, rank: Math.max(...rivals.map(({ rank = 0 }) => rank)) + 1 };
  }

  /** Only a review deletes a record. That takes one rename back, and must not hand a name from one device to another. */
  function checkDeletion({ device }: NameRecord): void {
    const [before, after] = [read().table, nameTable(records().filter((each) => each.device !== device))];
    const affected = deviceIds().filter((id) => after.nameOf(id) !== before.nameOf(id));
    const other = affected.find((id) => id !== device);
    if (other !== undefined)
      throw new MeshError(
        "FAILED_PRECONDITION",
        `Without this rename, the device ${before.nameOf(other)} would lose its name. Keep it, and rename the devices as they should be`,
      );
    const refusal = affected.includes(device) ? refusalOfName(device, after.nameOf(device)) : undefined;
    if (refusal !== undefined) throw refusal;
  }

  const { procedures = [], ...feature } = withResources([store], {});
  return {
    ...feature,
    // The home file has each device under its name, so it needs no routes for these records.
    procedures: procedures.filter(({ definition }) => definition.http === undefined),
    names: {
      idOf: (name) => read().table.idOf(name),
      nameOf: (id) => read().table.nameOf(id),
      hasAny: () => read().hasAny,
      observe: (listener) => store.observe(listener),
      rename: (device, name, call) => store.save({ device, name }, call),
    },
  };
}

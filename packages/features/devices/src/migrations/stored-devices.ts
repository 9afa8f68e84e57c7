// The forms of an entry in `devices.json` up to 0.4.0. Each kept an earlier release from running the device unsafely.
import { tileLabelsSchema } from "@pi-controller/device-model";
import * as z from "zod";
import { deviceSettingsSchema } from "../contract/index.ts";
import { counterChannels } from "../kinds/counter.ts";
import { NO_RESOURCE } from "../kinds/kind.ts";
import { deviceRecordSchema, type StoredDevice, storedProtectionSchema } from "../records.ts";

/** 0.1.0 reads only `plain`. 0.2.0 reads all but `protected`, which is for a device that can be blocked or can trip. */
type Form = "plain" | "guarded" | "protected" | "missing";

interface Entry {
  readonly form: Form;
  readonly device: StoredDevice;
}

/** The forms that a release could read although it could not read this one. */
const OLDER_FORMS: Record<Form, readonly Form[]> = {
  plain: [],
  missing: [],
  guarded: ["plain"],
  protected: ["plain", "guarded"],
};

/** 0.3.0 stores a dummy sensor with such an id beside each protected device, as a warning for users who go back to 0.2.0. */
const NOTICE_ID_PREFIX = "7ZZZZZZZZZ";

const recordSchema = deviceRecordSchema.extend({
  // The mark kept 0.3.0 from reading a switch with a command.
  settings: deviceSettingsSchema
    .extend({ isNewerScript: z.literal(true).optional() })
    .transform(({ isNewerScript: _mark, ...settings }) => settings),
});

/** The settings that an earlier release lacked, but could run the device without. */
const ignorableSchema = deviceRecordSchema.shape.settings
  .pick({ afterMaxOn: true, invertPosition: true, unattendedSeconds: true })
  .optional();

const protectedSchema = storedProtectionSchema
  .extend({ protected: recordSchema.strict(), ignorable: ignorableSchema })
  .transform(({ ignorable, protected: record, ...protection }): Entry => {
    const device = withSettings(record, ignorable);
    // A thermostat's outputs have the protection.
    return {
      form: "protected",
      device: record.settings.kind === "thermostat" ? device : { ...device, protection },
    };
  });

const guardedSchema = z
  .object({ guarded: recordSchema, ignorable: ignorableSchema })
  .transform(
    ({ guarded, ignorable }): Entry => ({ form: "guarded", device: withSettings(guarded, ignorable) }),
  );

/** The key of the guarded form before 0.2.0. */
const interlockedSchema = z
  .object({ interlocked: deviceRecordSchema })
  .transform(({ interlocked }): Entry => ({ form: "guarded", device: interlocked }));

const missingSchema = z
  .object({ missing: deviceRecordSchema })
  .transform(({ missing }): Entry => ({ form: "missing", device: { ...missing, isMissing: true } }));

/** 0.1.0 ignores a class, so `settings` spells out the wiring that it implies, and `given` has the user's settings. */
const plainSchema = deviceRecordSchema
  .extend({
    settings: deviceSettingsSchema,
    given: deviceSettingsSchema.optional(),
    newerClass: deviceSettingsSchema.shape.class,
    // No release wrote it here, but a file that has lost its statement of the format must not lose its blocks too.
    protection: storedProtectionSchema.optional(),
  })
  .transform(({ given, newerClass, ...record }): Entry => {
    const settings = { ...(given ?? record.settings), ...(newerClass && { class: newerClass }) };
    // 0.1.0 stored electricity meters without their `power`.
    const channels = settings.kind === "counter" ? counterChannels(settings) : record.channels;
    return { form: "plain", device: { ...record, settings, channels } };
  });

/** A tile's labels stand beside any form. */
const entrySchema = z
  .intersection(
    z.union([protectedSchema, guardedSchema, interlockedSchema, missingSchema, plainSchema]),
    z.object({ tile: tileLabelsSchema.optional().catch(undefined) }),
  )
  .transform(({ device, form, tile }): Entry => ({ form, device: withSettings(device, tile) }));

/** Leaves out the notices of 0.3.0, and the devices that a user has added again under a release that could not read them. */
export function currentDevices(stored: readonly unknown[]): {
  devices: StoredDevice[];
  unreadable: unknown[];
} {
  const parsed = stored.map((entry) => entrySchema.safeParse(entry).data);
  const entries = parsed
    .filter((entry) => entry !== undefined)
    .filter(({ device }) => !device.id.startsWith(NOTICE_ID_PREFIX));
  return {
    devices: entries.flatMap((entry) =>
      entries.some((other) => replaces(other, entry)) ? [] : entry.device,
    ),
    unreadable: stored.filter((_entry, index) => parsed[index] === undefined),
  };
}

function replaces(other: Entry, { device: { name, resource }, form }: Entry): boolean {
  const isSame =
    other.device.name === name || (resource !== NO_RESOURCE && other.device.resource === resource);
  return isSame && OLDER_FORMS[form].includes(other.form);
}

function withSettings(
  device: StoredDevice,
  more: Partial<StoredDevice["settings"]> | undefined,
): StoredDevice {
  return { ...device, settings: { ...device.settings, ...more } };
}

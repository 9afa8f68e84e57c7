import { errorCode, errorMessage } from "@pi-controller/runtime";
import { MeshError, parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { needsNewerNode } from "../contract/compatibility.ts";
import { deviceSettingsSchema, wiringOfClass } from "../contract/index.ts";
import { counterChannels } from "../kinds/counter.ts";
import { NO_RESOURCE } from "../kinds/kind.ts";
import { tripsAtLimit } from "../kinds/trips.ts";
import type { TextFile } from "../ports.ts";
import { type DeviceRecord, deviceRecordSchema } from "../records.ts";

const fileSchema = z.object({ devices: z.array(z.unknown()) });

/**
 * Earlier releases cannot read this form, so they keep the device and do not run it. The settings are strict, so that this
 * release does the same with those of later ones. A setting that 0.2.0 lacks, but can run the device without, is in `ignorable`.
 */
const guardedSchema = z
  .object({
    guarded: deviceRecordSchema.extend({ settings: deviceSettingsSchema }),
    ignorable: deviceRecordSchema.shape.settings
      .pick({ afterMaxOn: true, unattendedSeconds: true })
      .optional(),
  })
  .transform(
    ({ guarded, ignorable }): DeviceRecord => ({
      ...guarded,
      settings: { ...guarded.settings, ...ignorable },
    }),
  );
/** The earlier key of that form, from when only interlocked outputs needed it. */
const interlockedSchema = z.object({ interlocked: deviceRecordSchema });

/** The form of a device that can be blocked or can trip. Release 0.2.0 enforces neither, so it must not run the device. */
const protectedSchema = z.object({
  protected: deviceRecordSchema.extend({ settings: deviceSettingsSchema }),
  rules: z.array(z.string()),
});

/** The names of the rules that can block a device, by its id. */
export type BlockingRules = ReadonlyMap<string, readonly string[]>;

/** Likewise, earlier releases would run a device that is only listed. */
const missingSchema = z.object({ missing: deviceRecordSchema });

/** Earlier releases ignore a class, so `settings` spells out the wiring that it implies, and `given` has the user's settings. */
const plainSchema = deviceRecordSchema
  .extend({ given: deviceRecordSchema.shape.settings.optional() })
  .transform(({ given, ...record }): DeviceRecord => ({ ...record, settings: given ?? record.settings }))
  .transform(withCurrentChannels);

/** Earlier releases stored electricity meters without their `power`. */
function withCurrentChannels(record: DeviceRecord): DeviceRecord {
  const { settings } = record;
  return settings.kind === "counter" ? { ...record, channels: counterChannels(settings) } : record;
}

function entryOf(record: DeviceRecord, rules: readonly string[] = []): object {
  if (record.isMissing === true) return { missing: record };
  const { settings } = record;
  if (rules.length > 0 || tripsAtLimit(record) || settings.riseWithinSeconds !== undefined)
    return { protected: record, rules };
  if (needsNewerNode(settings)) return guardedEntryOf(record);
  const wiring = wiringOfClass(settings);
  return wiring === undefined ? record : { ...record, settings: { ...settings, ...wiring }, given: settings };
}

function guardedEntryOf(record: DeviceRecord): z.input<typeof guardedSchema> {
  const { afterMaxOn, unattendedSeconds, ...settings } = record.settings;
  return {
    guarded: { ...record, settings },
    ...((afterMaxOn ?? unattendedSeconds) !== undefined && { ignorable: { afterMaxOn, unattendedSeconds } }),
  };
}

/** The authoritative list of this node's devices. */
export class Definitions {
  readonly #file: TextFile;
  readonly #onSaved: () => void;
  #records: readonly DeviceRecord[] = [];
  #missing: readonly DeviceRecord[] = [];
  /** Devices that a newer release wrote and this one cannot run. They are kept for when that release returns. */
  #unreadable: readonly unknown[] = [];
  #blockingRules: BlockingRules = new Map();
  #exists = false;

  constructor(file: TextFile, onSaved: () => void) {
    this.#onSaved = onSaved;
    this.#file = file;
  }

  get records(): readonly DeviceRecord[] {
    return this.#records;
  }

  /** The devices with `isMissing`, which `records` leaves out. */
  get missing(): readonly DeviceRecord[] {
    return this.#missing;
  }

  get blockingRules(): BlockingRules {
    return this.#blockingRules;
  }

  /** @throws MeshError DATA_LOSS if the file is damaged; file system errors */
  async load(): Promise<void> {
    const text = await this.#file.read();
    if (text === undefined) return;
    const stored = fileSchema.safeParse(parseJson(text)).data;
    if (stored === undefined) throw new MeshError("DATA_LOSS", "This node's list of devices is damaged");
    const entries = stored.devices.map((device) => ({
      device,
      plain: plainSchema.safeParse(device).data,
      guarded:
        protectedSchema.safeParse(device).data?.protected ??
        guardedSchema.safeParse(device).data ??
        interlockedSchema.safeParse(device).data?.interlocked,
      missing: missingSchema.safeParse(device).data?.missing,
    }));
    // A user who missed a guarded device under an earlier release may have added it again.
    const isReplaced = ({ name, resource }: DeviceRecord) =>
      entries.some(
        ({ plain }) => plain?.name === name || (resource !== NO_RESOURCE && plain?.resource === resource),
      );
    this.#records = entries.flatMap(({ guarded, plain }) =>
      guarded === undefined || isReplaced(guarded) ? (plain ?? []) : guarded,
    );
    this.#missing = withoutNamesakes(
      entries.flatMap(({ missing }) => missing ?? []),
      this.#records,
    );
    this.#unreadable = entries
      .filter(({ guarded, missing, plain }) => !guarded && !missing && !plain)
      .map(({ device }) => device);
    this.#blockingRules = blockingRulesIn(stored.devices);
    this.#exists = true;
  }

  /** Creates the file. Its existence makes the next start look for reservations that a crash has left behind. */
  async ensureFile(): Promise<void> {
    if (!this.#exists) await this.save(this.#records);
  }

  /** Call it before a change interrupts a device: on a full disk, a released pin cannot be reserved again. @throws as `save` */
  checkWritable(): Promise<void> {
    return this.save(this.#records);
  }

  /** @throws as `save` */
  saveBlockingRules(blockingRules: BlockingRules): Promise<void> {
    return this.save(this.#records, this.#missing, blockingRules);
  }

  /** @throws MeshError RESOURCE_EXHAUSTED if the disk is full, otherwise UNAVAILABLE; nothing has changed then */
  async save(
    records: readonly DeviceRecord[],
    missing = this.#missing,
    blockingRules = this.#blockingRules,
  ): Promise<void> {
    const stillMissing = withoutNamesakes(missing, records);
    const entries = [...records, ...stillMissing].map((record) =>
      entryOf(record, blockingRules.get(record.id)),
    );
    try {
      await this.#file.write(JSON.stringify({ devices: [...entries, ...this.#unreadable] }));
    } catch (error) {
      if (error instanceof MeshError) throw error;
      const code = errorCode(error) === "ENOSPC" ? "RESOURCE_EXHAUSTED" : "UNAVAILABLE";
      const reason = errorCode(error) ?? errorMessage(error);
      throw new MeshError(code, `Could not save the devices to their node's disk: ${reason}`, {
        cause: error,
      });
    }
    this.#records = records;
    this.#missing = stillMissing;
    this.#blockingRules = blockingRules;
    this.#exists = true;
    this.#onSaved();
  }
}

function blockingRulesIn(entries: readonly unknown[]): BlockingRules {
  const found = entries.flatMap((entry) => protectedSchema.safeParse(entry).data ?? []);
  return new Map(
    found.filter(({ rules }) => rules.length > 0).map((each) => [each.protected.id, each.rules]),
  );
}

function withoutNamesakes(
  missing: readonly DeviceRecord[],
  records: readonly DeviceRecord[],
): DeviceRecord[] {
  return missing.filter(({ name }) => !records.some((record) => record.name === name));
}

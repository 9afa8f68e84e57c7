import { type StateList, stateList } from "@pi-controller/feature/state";
import {
  type DeviceRecord,
  type StoredDevice,
  type StoredProtection,
  storedDeviceSchema,
  withoutProtection,
  withProtection,
} from "../records.ts";

export const definitionsFormat = stateList(storedDeviceSchema, { field: "devices" });

/** By device id. */
export type StoredProtections = ReadonlyMap<string, StoredProtection>;

/** The authoritative list of this node's devices. */
export class Definitions {
  readonly #file: StateList<StoredDevice>;
  readonly #onSaved: () => void;
  #records: readonly DeviceRecord[] = [];
  #missing: readonly DeviceRecord[] = [];
  #protections: StoredProtections = new Map();

  constructor(file: StateList<StoredDevice>, onSaved: () => void) {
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

  get protections(): StoredProtections {
    return this.#protections;
  }

  /**
   * @param copies supplies the devices that a damaged file has lost
   * @throws MeshError UNAVAILABLE if the file is unreadable
   */
  async load(copies: (wasDamaged: boolean) => readonly StoredDevice[] | undefined): Promise<void> {
    await this.#file.load();
    const intact = this.#file.all();
    const lost = (copies(this.#file.wasDamaged) ?? []).filter(({ id, name }) =>
      intact.every((device) => device.id !== id && device.name !== name),
    );
    const stored = [...intact, ...lost];
    // The devices run even if the disk refuses, and the next change saves them.
    if (lost.length > 0) await this.#file.replace(stored).catch(() => undefined);
    const records = stored.map(withoutProtection);
    this.#records = records.filter(({ isMissing }) => !isMissing);
    this.#missing = withoutNamesakes(
      records.filter(({ isMissing }) => isMissing),
      this.#records,
    );
    this.#protections = new Map(
      stored.flatMap(({ id, protection }) => (protection ? [[id, protection]] : [])),
    );
  }

  /** Creates the file. Its existence makes the next start look for reservations that a crash has left behind. */
  async ensureFile(): Promise<void> {
    if (this.#file.all().length === 0) await this.save(this.#records);
  }

  /** Call it before a change interrupts a device: on a full disk, a released pin cannot be reserved again. @throws as `save` */
  checkWritable(): Promise<void> {
    return this.save(this.#records);
  }

  /** @throws as `save` */
  saveProtections(protections: StoredProtections): Promise<void> {
    return this.save(this.#records, this.#missing, protections);
  }

  /** @throws MeshError RESOURCE_EXHAUSTED if the disk is full, otherwise UNAVAILABLE; nothing has changed then */
  async save(
    records: readonly DeviceRecord[],
    missing = this.#missing,
    protections = this.#protections,
  ): Promise<void> {
    const stillMissing = withoutNamesakes(missing, records);
    await this.#file.replace(
      [...records, ...stillMissing].map((record) => withProtection(record, protections.get(record.id))),
    );
    this.#records = records;
    this.#missing = stillMissing;
    this.#protections = protections;
    this.#onSaved();
  }
}

function withoutNamesakes(
  missing: readonly DeviceRecord[],
  records: readonly DeviceRecord[],
): DeviceRecord[] {
  return missing.filter(({ name }) => !records.some((record) => record.name === name));
}

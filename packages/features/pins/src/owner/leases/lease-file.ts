import {
  emergencyStopSchema,
  gpioModeSchema,
  gpioValueSchema,
  pullSchema,
} from "@pi-controller/hardware/schemas";
import { decodePage, encodePage, type UnsyncedPage } from "@pi-controller/runtime";
import { ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { settingSchema } from "../../settings/setting.ts";

const leaseSchema = z.object({
  /** The lease deadline, on the machine's monotonic clock. */
  endsAtMs: z.number().nonnegative(),
  /** The lease length as last renewed. */
  ttlMs: z.number().positive(),
});
const leasesSchema = z.object({
  bootId: z.string().max(64),
  /** Both clocks at the time of writing, for converting between them. */
  uptimeMs: z.number().nonnegative(),
  wallMs: z.number().nonnegative(),
  /** Keyed by the ULID part of the reservation id. */
  leases: z.record(ulidSchema, leaseSchema),
  /** The modes that were changed since the grant, keyed like `leases`. */
  modes: z.record(ulidSchema, gpioModeSchema).optional(),
  /** The outputs whose records the disk has refused to update, keyed like `leases`. */
  outputs: z
    .record(
      ulidSchema,
      z.object({ desired: gpioValueSchema.nullable(), stopped: z.literal(true).optional() }),
    )
    .optional(),
  /** The reservations that have ended, but whose records the disk has refused to delete. */
  ended: z.array(ulidSchema).optional(),
  /** See `Registry.offPulls`. */
  offPulls: z.array(z.tuple([z.number(), pullSchema])).optional(),
  /** See `ActiveStops.withdrawn`. */
  withdrawnStops: z.array(z.string()).optional(),
  /** The signed clearings of mesh-wide stops that a full disk keeps out of the documents. */
  clearings: z.array(settingSchema).optional(),
  lastStopMs: z.number().optional(),
  /** Active emergency stops, because a document write can take seconds, and fails on a full disk. */
  stops: z.array(z.object({ scope: z.enum(["mesh", "node"]), stop: emergencyStopSchema })).default([]),
});
/** A snapshot of this node's lease deadlines and emergency stops. */
export type Leases = z.infer<typeof leasesSchema>;

const NO_LEASES: Leases = { bootId: "", uptimeMs: 0, wallMs: 0, leases: {}, stops: [] };

/**
 * Keeps lease ends and emergency stops across restarts. Every renewal writes it, so a write only goes to the page cache,
 * unless `syncedPart` has changed: then it is synced. A kill loses nothing. A power cut may lose renewals or tear the
 * file, which the checksum shows, and then the document counts. It is overwritten in place, which works on a full disk.
 */
export class LeaseFile {
  readonly #page: UnsyncedPage;
  readonly #snapshot: () => Leases;
  /** The `syncedPart` that is on the disk; undefined if unknown. */
  #synced: string | undefined = syncedPart(NO_LEASES);
  #loading: Promise<Leases | undefined> | undefined;
  /** False while the owner starts, when its snapshot still lacks what the file has. */
  #isSnapshotComplete = false;
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;

  /** @param components `snapshot` is called at write time, so that concurrent saves share one write */
  constructor(components: { readonly snapshot: () => Leases; readonly page: UnsyncedPage }) {
    this.#snapshot = components.snapshot;
    this.#page = components.page;
  }

  /**
   * @returns undefined if the file is missing or corrupt
   * @throws file system errors
   */
  load(): Promise<Leases | undefined> {
    this.#loading = this.#read();
    return this.#loading;
  }

  async #read(): Promise<Leases | undefined> {
    const leases = decodeLeases(await this.#page.read());
    // A killed process may have left its stops in the page cache only, so the next write has to sync in any case.
    if (leases !== undefined && syncedPart(leases) !== this.#synced) this.#synced = undefined;
    return leases;
  }

  /**
   * Resolves when the current state is in the file.
   *
   * @throws file system errors
   */
  save(): Promise<void> {
    this.#isSnapshotComplete = true;
    return this.update();
  }

  /** Like `save`, but may be called while the owner starts. Until the first `save`, it only adds emergency stops to the file. */
  update(): Promise<void> {
    if (this.#running === undefined) return this.#begin();
    // The running write may have taken its snapshot already; the next one takes it after this call.
    this.#next ??= this.#running.then(
      () => this.#begin(),
      () => this.#begin(),
    );
    return this.#next;
  }

  async close(): Promise<void> {
    await this.#next?.catch(() => undefined);
    await this.#running?.catch(() => undefined);
    await this.#page.close();
  }

  #begin(): Promise<void> {
    this.#next = undefined;
    const run = this.#write().finally(() => {
      if (this.#running === run) this.#running = undefined;
    });
    this.#running = run;
    return run;
  }

  async #write(): Promise<void> {
    const leases = this.#isSnapshotComplete ? this.#snapshot() : await this.#loadedWithNewStops();
    const part = syncedPart(leases);
    await this.#page.write(encodePage(leases));
    if (part === this.#synced) return;
    this.#synced = undefined;
    await this.#page.sync();
    this.#synced = part;
  }

  async #loadedWithNewStops(): Promise<Leases> {
    const loaded = (await (this.#loading ?? this.load())) ?? NO_LEASES;
    const added = this.#snapshot().stops.filter(
      ({ stop }) => !loaded.stops.some((each) => each.stop.id === stop.id),
    );
    return { ...loaded, stops: [...loaded.stops, ...added] };
  }
}

/** Returns the fields that must survive a power cut, as JSON. */
function syncedPart({ ended = [], outputs = {}, stops }: Leases): string {
  return JSON.stringify({ ended, outputs, stops });
}

/** @returns undefined for torn, empty or foreign data */
export function decodeLeases(bytes: Uint8Array): Leases | undefined {
  return leasesSchema.safeParse(decodePage(bytes)).data;
}

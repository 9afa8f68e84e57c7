import { emergencyStopSchema, gpioModeSchema } from "@pi-controller/hardware/schemas";
import { decodePage, encodePage, type UnsyncedPage } from "@pi-controller/runtime";
import { ulidSchema } from "@pi-controller/schema";
import * as z from "zod";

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
  lastStopMs: z.number().optional(),
  /** Active emergency stops, because a document write can take seconds. */
  stops: z.array(z.object({ scope: z.enum(["mesh", "node"]), stop: emergencyStopSchema })).default([]),
});
/** A snapshot of this node's lease deadlines and emergency stops. */
export type Leases = z.infer<typeof leasesSchema>;

/**
 * Keeps lease ends and emergency stops across restarts. Every renewal writes it, so a write only goes to the page cache,
 * unless the stops have changed: then it is synced. A kill loses nothing. A power cut may lose renewals or tear the
 * file, which the checksum shows, and then the document counts.
 */
export class LeaseFile {
  readonly #page: UnsyncedPage;
  readonly #snapshot: () => Leases;
  /** The stops that are on the disk, as JSON; undefined if unknown. */
  #syncedStops: string | undefined = "[]";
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
  async load(): Promise<Leases | undefined> {
    const leases = decodeLeases(await this.#page.read());
    // A killed process may have left its stops in the page cache only, so the next write has to sync in any case.
    if (leases !== undefined && leases.stops.length > 0) this.#syncedStops = undefined;
    return leases;
  }

  /**
   * Resolves when the current state is in the file.
   *
   * @throws file system errors
   */
  save(): Promise<void> {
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
    const leases = this.#snapshot();
    const stops = JSON.stringify(leases.stops);
    await this.#page.write(encodePage(leases));
    if (stops === this.#syncedStops) return;
    this.#syncedStops = undefined;
    await this.#page.sync();
    this.#syncedStops = stops;
  }
}

/** @returns undefined for torn, empty or foreign data */
export function decodeLeases(bytes: Uint8Array): Leases | undefined {
  return leasesSchema.safeParse(decodePage(bytes)).data;
}

import { readFile, rm } from "node:fs/promises";
import type { WritableDocument } from "@pi-controller/document";
import type { BackupPart } from "@pi-controller/feature/backup";
import { type Clock, type Logger, type Service, sleep, writePrivateFile } from "@pi-controller/runtime";
import { nodeNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import { backupScheduleSchema } from "./contract/index.ts";
import { meshContentSchema, type SavedParts } from "./format/mesh-content.ts";
import { type LostNodes, lostReservationKey } from "./lost-nodes.ts";
import type { MeshSource } from "./mesh-source.ts";
import type { PinRestores } from "./ports.ts";
import {
  kitCollection,
  kitRecordSchema,
  lostNodesCollection,
  lostReservationsCollection,
  MESH,
  restorationCollection,
  restorationSchema,
} from "./records.ts";
import { type RestoreSource, restoreSourceSchema } from "./restore-source.ts";
import type { Schedule } from "./schedule.ts";

const RETRY_MS = 1_000;

/** The rest of a restore, which needs a running member. Users and roles are already in the trust store by then. */
const pendingRestoreSchema = z.object({
  /** The id of the mesh that was founded from the backup. */
  mesh: z.string(),
  from: restorationSchema,
  /** The name of the node that this machine replaces, if any. */
  replaces: nodeNameSchema.nullable(),
  ...meshContentSchema.pick({ nodes: true, reservations: true, clusters: true, parts: true }).shape,
  schedule: backupScheduleSchema,
  /** Signed by the new mesh's authority. */
  kit: kitRecordSchema,
  /** Pin quotas and policy, signed by the admin who restored the mesh. */
  settings: z.array(z.unknown()),
  /** Earlier releases did not keep it. */
  source: restoreSourceSchema.optional(),
});
export type PendingRestore = z.infer<typeof pendingRestoreSchema>;

/** Call this before the node joins the new mesh. The file takes effect only once it has. */
export async function writePendingRestore(path: string, pending: PendingRestore): Promise<void> {
  await writePrivateFile(path, JSON.stringify(pending));
}

export interface RestoreFinisherComponents {
  readonly mesh: WritableDocument;
  readonly source: Pick<MeshSource, "describe">;
  readonly parts: () => readonly BackupPart[];
  readonly pins: Pick<PinRestores, "restoreSettings">;
  readonly lostNodes: Pick<LostNodes, "replaceWithSelf">;
  readonly schedule: Pick<Schedule, "restore">;
  /** See `adoptRestoreSource`. */
  readonly adopt: (source: RestoreSource, signal: AbortSignal) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Finishes a pending restore. Every step is idempotent, so after an error or a crash it simply starts over. */
export class RestoreFinisher implements Service {
  readonly name = "restored mesh";
  readonly #components: RestoreFinisherComponents;
  readonly #path: string;
  readonly #stopped = new AbortController();
  #done: Promise<void> = Promise.resolve();

  constructor(components: RestoreFinisherComponents, options: { readonly path: string }) {
    this.#components = components;
    this.#path = options.path;
  }

  async start(): Promise<void> {
    const text = await readFile(this.#path, "utf8").catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "ENOENT") throw error;
      return undefined;
    });
    if (text === undefined) return;
    const pending = pendingRestoreSchema.parse(JSON.parse(text));
    if (pending.mesh === this.#components.source.describe().id) this.#done = this.#retryUntilDone(pending);
    // The restore was interrupted, and the node has since joined another mesh, which must not get this data.
    else await rm(this.#path, { force: true });
  }

  async stop(): Promise<void> {
    this.#stopped.abort(new Error("stopped"));
    await this.#done;
  }

  async #retryUntilDone(pending: PendingRestore): Promise<void> {
    const { clock, logger } = this.#components;
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      try {
        const skippedParts = await this.#finish(pending);
        logger.info({ madeAt: pending.from.madeAt }, "The mesh was restored from a backup");
        if (skippedParts.length > 0) {
          logger.warn({ skippedParts }, "Skipped parts of the backup that this version cannot read");
        }
        return;
      } catch (error) {
        // Expected at first, because the pins take a moment to start.
        if (!signal.aborted) logger.debug({ error }, "Could not finish the restore yet; retrying");
      }
      await sleep(clock, RETRY_MS, signal).catch(() => {});
    }
  }

  /** @returns the names of the parts that were skipped */
  async #finish(pending: PendingRestore): Promise<readonly string[]> {
    const { adopt, lostNodes, mesh, pins, schedule } = this.#components;
    await pins.restoreSettings(pending.settings);
    const skippedParts = await this.#restoreParts({ ...pending.parts, clusters: pending.clusters });
    await mesh.transact((transaction) => {
      for (const node of pending.nodes) transaction.put(lostNodesCollection, node.id, node);
      for (const reservation of pending.reservations) {
        transaction.put(lostReservationsCollection, lostReservationKey(reservation), reservation);
      }
      transaction.put(kitCollection, MESH, pending.kit);
    });
    await schedule.restore(pending.schedule);
    if (pending.replaces !== null) await lostNodes.replaceWithSelf(pending.replaces, "restore");
    if (pending.source !== undefined) await adopt(pending.source, this.#stopped.signal);
    const restoration = { ...pending.from, ...(skippedParts.length === 0 ? {} : { skippedParts }) };
    await mesh.collection(restorationCollection).put(MESH, restoration);
    await rm(this.#path, { force: true });
    return skippedParts;
  }

  /** @returns the names of the parts that no feature of this peer can read */
  async #restoreParts(saved: SavedParts): Promise<string[]> {
    const skipped: string[] = [];
    for (const [name, data] of Object.entries(saved)) {
      const part = this.#components.parts().find((each) => each.name === name);
      const parsed = part?.schema.safeParse(data);
      if (parsed?.success) await part?.restore?.(parsed.data);
      else skipped.push(name);
    }
    return skipped;
  }
}

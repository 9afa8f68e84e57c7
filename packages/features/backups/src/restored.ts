import { readFile, rm } from "node:fs/promises";
import type { WritableDocument } from "@pi-controller/document";
import { type Clock, type Logger, type Service, sleep, writePrivateFile } from "@pi-controller/runtime";
import { nodeNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import { meshContentSchema } from "./format/mesh-content.ts";
import { type LostNodes, lostReservationKey } from "./lost-nodes.ts";
import type { MeshSource } from "./ports.ts";
import {
  kitCollection,
  kitRecordSchema,
  lostNodesCollection,
  lostReservationsCollection,
  MESH,
  restorationCollection,
  restorationSchema,
} from "./records.ts";
import type { Schedule } from "./schedule.ts";

/**
 * What a node that was set up from a backup has still to take over, once it runs as a member. Who may do what is in its
 * trust by then.
 */
export const restoredSchema = z.object({
  /** Id of the mesh that was founded with it. */
  mesh: z.string(),
  from: restorationSchema,
  /** Name of the node whose place this machine takes; null for none. */
  replaces: nodeNameSchema.nullable(),
  ...meshContentSchema.pick({ nodes: true, reservations: true, clusters: true }).shape,
  schedule: meshContentSchema.shape.backups.shape.schedule,
  /** Signed anew, as are the settings, by the admin who restored it. */
  kit: kitRecordSchema,
  settings: z.array(z.unknown()),
});
export type Restored = z.infer<typeof restoredSchema>;

/** Before the node belongs to the mesh: what is written here counts from that moment on. */
export async function writeRestored(path: string, restored: Restored): Promise<void> {
  await writePrivateFile(path, JSON.stringify(restored));
}

export interface TakeRestoredComponents {
  readonly mesh: WritableDocument;
  readonly source: Pick<MeshSource, "describe">;
  readonly lostNodes: Pick<LostNodes, "replaceWithSelf">;
  readonly schedule: Pick<Schedule, "restore">;
  /** Puts what other features keep where they look for it. */
  readonly putBack: (what: Pick<Restored, "clusters" | "settings">) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

const AGAIN_MS = 1_000;

/** Takes over what a restored mesh had. A kill in between costs nothing: it begins anew, and what is there stays. */
export class TakeRestored implements Service {
  readonly name = "restored mesh";
  readonly #components: TakeRestoredComponents;
  readonly #path: string;
  readonly #stopped = new AbortController();
  #done: Promise<void> = Promise.resolve();

  constructor(components: TakeRestoredComponents, options: { readonly path: string }) {
    this.#components = components;
    this.#path = options.path;
  }

  async start(): Promise<void> {
    const text = await readFile(this.#path, "utf8").catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "ENOENT") throw error;
      return undefined;
    });
    if (text === undefined) return;
    const restored = restoredSchema.parse(JSON.parse(text));
    if (restored.mesh === this.#components.source.describe().id) this.#done = this.#takeUntilDone(restored);
    // Of a restore that was cut off: this node has come into another mesh since, where nobody has asked for that.
    else await rm(this.#path, { force: true });
  }

  async stop(): Promise<void> {
    this.#stopped.abort(new Error("stopped"));
    await this.#done;
  }

  async #takeUntilDone(restored: Restored): Promise<void> {
    const { clock, logger } = this.#components;
    const { signal } = this.#stopped;
    for (;;) {
      try {
        await this.#take(restored);
        logger.info({ madeAt: restored.from.madeAt }, "The mesh was restored from a backup");
        return;
      } catch (error) {
        if (signal.aborted) return;
        // The pins take a moment after a start.
        logger.debug({ error }, "Not all of the backup is taken over yet");
      }
      await sleep(clock, AGAIN_MS, signal).catch(() => {});
      if (signal.aborted) return;
    }
  }

  async #take({ from, kit, nodes, replaces, reservations, schedule, ...others }: Restored): Promise<void> {
    const { lostNodes, mesh, putBack } = this.#components;
    await putBack(others);
    await mesh.transact((transaction) => {
      for (const node of nodes) transaction.put(lostNodesCollection, node.id, node);
      for (const reservation of reservations) {
        transaction.put(lostReservationsCollection, lostReservationKey(reservation), reservation);
      }
      transaction.put(kitCollection, MESH, kit);
    });
    await this.#components.schedule.restore(schedule);
    if (replaces !== null) await lostNodes.replaceWithSelf(replaces, "restore");
    await mesh.collection(restorationCollection).put(MESH, from);
    await rm(this.#path, { force: true });
  }
}

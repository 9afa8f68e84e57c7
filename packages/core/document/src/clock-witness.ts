import { decodePage, encodePage, type Logger, type UnsyncedPage } from "@pi-controller/runtime";
import * as z from "zod";
import type { Author } from "./author.ts";
import type { DocumentSet } from "./document-set.ts";
import { epochSchema, generationOf, guidSchema, meshClient } from "./names.ts";

const countSchema = z.int().nonnegative();
const ownClocksSchema = z.object({
  epoch: epochSchema,
  ordinal: countSchema,
  /** The epoch behind the mesh document's client id, and the clock reached under it. */
  mesh: z.object({ epoch: epochSchema, clock: countSchema }),
  /** The generation of this node's document and its clock; null if there is no document yet. */
  own: z.object({ guid: guidSchema, clock: countSchema }).nullable(),
});
/** This peer's write progress. */
export type OwnClocks = z.infer<typeof ownClocksSchema>;

export interface ClockWitnessComponents {
  readonly page: UnsyncedPage;
  readonly author: Author;
  readonly set: DocumentSet;
  readonly logger: Logger;
}

/**
 * Records this peer's write progress outside the store, so that the peer can detect lost acknowledged writes,
 * as when the tail of LevelDB's log is damaged. Other peers cannot be relied on for this: the first one it
 * meets may lack the same writes, and a reused clock means permanent divergence.
 *
 * The page is written after the store acknowledges a batch, and before this peer acknowledges or broadcasts
 * it. So it is only ahead of the store if the store lost data. A kill in between costs no epoch: it leaves
 * the page behind by one batch, which was never announced. After a power cut the page may be further behind
 * or torn, and a restored SD card image has an equally old page. In those cases the first exchange has to
 * detect the loss.
 */
export class ClockWitness {
  readonly #components: ClockWitnessComponents;
  #saved = "";
  #isFailing = false;

  constructor(components: ClockWitnessComponents) {
    this.#components = components;
  }

  /** @returns the last saved clocks; undefined if the page is missing, torn or unreadable */
  async load(): Promise<OwnClocks | undefined> {
    const { page, logger } = this.#components;
    try {
      return ownClocksSchema.safeParse(decodePage(await page.read())).data;
    } catch (error) {
      logger.warn({ error }, "Cannot read how far this peer had come as a writer");
      return undefined;
    } finally {
      await this.close();
    }
  }

  /** Whether the loaded documents lack writes that this peer is known to have made. */
  hasLost(seen: OwnClocks): boolean {
    const { self, epoch, ordinal } = this.#components.author;
    if (seen.ordinal !== ordinal) return seen.ordinal > ordinal;
    if (seen.epoch !== epoch) return true;
    const { mesh, nodes } = this.#components.set;
    if (seen.mesh.clock > mesh.document.clockOf(meshClient(self, seen.mesh.epoch))) return true;
    if (seen.own === null) return false;
    const held = nodes.get(self);
    if (held?.guid === seen.own.guid) return seen.own.clock > held.replica.document.clockOf(held.client);
    return held === undefined || generationOf(seen.own.guid) > generationOf(held.guid);
  }

  /**
   * Saves the current clocks if they changed. Never throws: without the page, the first exchange has to
   * detect a loss.
   */
  async save(): Promise<void> {
    const { page, logger } = this.#components;
    const now = this.#now();
    const text = JSON.stringify(now);
    if (text === this.#saved) return;
    try {
      await page.write(encodePage(now));
      this.#saved = text;
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing)
        logger.warn({ error }, "Cannot write down how far this peer has come as a writer");
      this.#isFailing = true;
    }
  }

  async close(): Promise<void> {
    await this.#components.page.close();
  }

  #now(): OwnClocks {
    const { self, epoch, ordinal, meshEpoch, meshClient } = this.#components.author;
    const { mesh, nodes } = this.#components.set;
    const held = nodes.get(self);
    return {
      epoch,
      ordinal,
      mesh: { epoch: meshEpoch, clock: mesh.document.clockOf(meshClient) },
      own: held === undefined ? null : { guid: held.guid, clock: held.replica.document.clockOf(held.client) },
    };
  }
}

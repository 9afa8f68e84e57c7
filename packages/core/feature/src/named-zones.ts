// Schedules follow the mesh's time zone, unless their authors have named a zone. Each is signed with a zone either way, in a form
// to which 0.3.0 allows no additions, so the difference is kept here.
import { type Collection, defineCollection } from "@pi-controller/document";
import type { Logger } from "@pi-controller/runtime";
import * as z from "zod";
import type { MeshContext, TimeZoneChange } from "./index.ts";

const namedZoneSchema = z.object({ timeZone: z.string().max(64) });
type NamedZone = z.infer<typeof namedZoneSchema>;

/** In the mesh document, by `KIND/NAME`. */
const namedZonesCollection = defineCollection({ name: "named-zones", schema: namedZoneSchema });

interface Components extends Pick<MeshContext, "timeZone"> {
  readonly documents: { readonly mesh: Pick<MeshContext["documents"]["mesh"], "collection"> };
  readonly logger: Logger;
}

interface SavedZones {
  /** The zone in the request, if any. */
  readonly named: string | undefined;
  /** The zone of the schedule that the request has replaced, if any. */
  readonly before: string | undefined;
}

/** A schedule that may have to follow the mesh's zone. */
export interface MovableSchedule {
  readonly name: string;
  readonly timeZone: string | undefined;
  /** Saves it with the new zone. */
  move(): Promise<unknown>;
}

/** The named zones of one kind of schedule. No method rejects, because the user's change has already been made. */
export class NamedZones {
  readonly #components: Components;
  readonly #kind: string;

  constructor(components: Components, kind: "job" | "rule" | "update-window") {
    this.#components = components;
    this.#kind = kind;
  }

  /** Call this after each save of a schedule. */
  async record(name: string, { before, named }: SavedZones): Promise<void> {
    if (named === undefined) return this.forget(name);
    // Clients send back the zone that they have read, which is not a choice.
    if (named === before) return;
    if (before !== undefined && named === this.#components.timeZone()) return this.forget(name);
    await this.#attempt(name, () => this.#records.put(this.#keyOf(name), { timeZone: named }));
  }

  async forget(name: string): Promise<void> {
    const key = this.#keyOf(name);
    if (this.#records.get(key) !== undefined) await this.#attempt(name, () => this.#records.delete(key));
  }

  /** Moves the schedules that are in the mesh's former zone without having named it. One that fails stays there. */
  async moveFollowers(schedules: readonly MovableSchedule[], { from }: TimeZoneChange): Promise<void> {
    for (const schedule of schedules) {
      const named = this.#records.get(this.#keyOf(schedule.name))?.timeZone;
      if (schedule.timeZone === from && named !== from)
        await this.#attempt(schedule.name, () => schedule.move());
    }
  }

  get #records(): Collection<NamedZone> {
    return this.#components.documents.mesh.collection(namedZonesCollection);
  }

  #keyOf(name: string): string {
    return `${this.#kind}/${name}`;
  }

  async #attempt(name: string, save: () => Promise<unknown>): Promise<void> {
    try {
      await save();
    } catch (error) {
      this.#components.logger.warn(
        { error, schedule: this.#keyOf(name) },
        "Could not save a schedule's time zone",
      );
    }
  }
}

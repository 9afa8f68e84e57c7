// A schedule is signed with a time zone even if its author has named none, so whether it follows the mesh's zone is kept beside it.
import { type Collection, defineCollection } from "@pi-controller/document";
import type { Logger } from "@pi-controller/runtime";
import * as z from "zod";
import type { MeshContext } from "./index.ts";

const followerSchema = z.object({ timeZone: z.string().max(64) });
type Follower = z.infer<typeof followerSchema>;

/** In the mesh document, by `KIND/NAME`. A record counts only while its schedule is in that zone. */
const followersCollection = defineCollection({
  name: "zone-followers",
  backup: { part: "jobs" },
  schema: followerSchema,
});

interface Components extends Pick<MeshContext, "timeZone"> {
  readonly documents: { readonly mesh: Pick<MeshContext["documents"]["mesh"], "collection"> };
  readonly logger: Logger;
}

interface SavedZones {
  /** The zone in the request, if any. */
  readonly named?: string | undefined;
  /** The zone of the schedule that the request has replaced, if any. */
  readonly before?: string | undefined;
}

/** Whether a schedule follows the mesh's zone once it is saved. */
export function followsAfterSave(
  { before, named, wasFollowing }: SavedZones & { readonly wasFollowing: boolean },
  meshZone: string | undefined,
): boolean {
  // Clients send back the zone that they have read, which is not a choice.
  if (named !== undefined) return wasFollowing && named === before;
  return before === undefined || before === meshZone;
}

/** A schedule that may have to follow the mesh's zone. */
interface MovableSchedule {
  readonly name: string;
  readonly timeZone: string | undefined;
  /** Signs it again with the new zone. */
  move(): Promise<unknown>;
}

/**
 * The schedules of one kind that follow the mesh's zone by being signed again, because all nodes have to agree on their times.
 * No method rejects, because the user's change has already been made.
 */
export class ZoneFollowers {
  readonly #components: Components;
  readonly #kind: string;

  constructor(components: Components, kind: "job") {
    this.#components = components;
    this.#kind = kind;
  }

  /** Call this after each save of a schedule. */
  async record(name: string, zones: SavedZones): Promise<void> {
    const meshZone = this.#components.timeZone() ?? "UTC";
    const wasFollowing = this.#follows(name, zones.before);
    if (!followsAfterSave({ ...zones, wasFollowing }, meshZone)) return this.forget(name);
    if (!wasFollowing) await this.#attempt(name, () => this.#mark(name, meshZone));
  }

  async forget(name: string): Promise<void> {
    const key = this.#keyOf(name);
    if (this.#records.get(key) !== undefined) await this.#attempt(name, () => this.#records.delete(key));
  }

  /**
   * Moves the schedules that follow the mesh's zone. One that fails stays in its zone.
   *
   * @param schedules only the caller's own: another user's would gain the caller's rights, and outlive its author's account
   */
  async move(schedules: readonly MovableSchedule[], to: string): Promise<void> {
    for (const schedule of schedules) {
      const { name, timeZone } = schedule;
      if (timeZone === to || !this.#follows(name, timeZone)) continue;
      await this.#attempt(name, () => schedule.move().then(() => this.#mark(name, to)));
    }
  }

  /** Whether a schedule follows the mesh's zone, and is in it now. A restore then has to name no zone. */
  isInStep(name: string, timeZone: string | undefined): boolean {
    return timeZone === (this.#components.timeZone() ?? "UTC") && this.#follows(name, timeZone);
  }

  #follows(name: string, timeZone: string | undefined): boolean {
    return timeZone !== undefined && this.#records.get(this.#keyOf(name))?.timeZone === timeZone;
  }

  async #mark(name: string, timeZone: string): Promise<void> {
    await this.#records.put(this.#keyOf(name), { timeZone });
  }

  get #records(): Collection<Follower> {
    return this.#components.documents.mesh.collection(followersCollection);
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

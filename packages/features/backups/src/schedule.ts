import { isDeepStrictEqual } from "node:util";
import type { Collection, Documents } from "@pi-controller/document";
import {
  type Founder,
  firstEdit,
  type ResourceContext,
  ResourceStore,
} from "@pi-controller/feature/resources";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import type { Service } from "@pi-controller/runtime";
import * as z from "zod";
import { type BackupSchedule, backupSchedule, backupScheduleSchema } from "./contract/index.ts";
import { formerSchedule } from "./migrations/schedule.ts";
import { MESH, scheduleCollection } from "./records.ts";
import type { BackupsState } from "./state.ts";

const defaultSchedule: BackupSchedule = { everyHours: 24, keep: 14 };

export const scheduleFormat = stateMap(z.object({ schedule: backupScheduleSchema }));

/** Signs the schedule of a backup for the mesh that is being founded from it. @returns null for the default, which needs no edit */
export function firstSchedule(schedule: BackupSchedule, founder: Founder): object | null {
  return isDeepStrictEqual(schedule, defaultSchedule) ? null : firstEdit(backupSchedule, schedule, founder);
}

export interface ScheduleComponents extends ResourceContext {
  readonly meshSync: Pick<Documents, "synced" | "wasLost">;
  readonly state: BackupsState;
}

/**
 * When the mesh is backed up. Earlier releases may have stored the schedule without a signature. So until the first edit, each node
 * follows the unsigned one that it has found at its first start. Whatever else it cannot verify can only add backups.
 */
export class Schedule implements Service {
  readonly name = "backup schedule";
  readonly store: ResourceStore<BackupSchedule>;
  /** Has the schedule of the first start. Start this service with `afterLoading`. */
  readonly file: StateMap<{ schedule: BackupSchedule }>;
  readonly #components: ScheduleComponents;
  #first = defaultSchedule;

  constructor(components: ScheduleComponents) {
    this.#components = components;
    this.file = components.state.open("schedule", scheduleFormat);
    this.store = new ResourceStore(components, backupSchedule, {
      current: ({ spec }) => this.#withUnsigned(spec),
      isCautious: (schedule = defaultSchedule, before = this.current()) =>
        !isDeepStrictEqual(schedule, before) && isDeepStrictEqual(safestOf(schedule, before), schedule),
      fallback: () => (isDeepStrictEqual(this.current(), defaultSchedule) ? undefined : this.current()),
      afterEdit: () => this.#unsigned.delete(MESH),
      describe: ({ everyHours, keep }) =>
        `Backup schedule (${everyHours === null ? "off" : `every ${everyHours} h`}, keep ${keep})`,
      // Every backup has it, beside the parts.
      backup: false,
      formerly: formerSchedule,
    });
  }

  async start(): Promise<void> {
    const { meshSync } = this.#components;
    const stored = this.file.get(MESH);
    if (stored !== undefined) this.#first = stored.schedule;
    else {
      await this.#adoptUnsigned();
      // A node that has just joined has an empty document until its first sync.
      if (meshSync.wasLost) void meshSync.synced.then(() => this.#adoptUnsigned());
    }
  }

  async stop(): Promise<void> {
    await this.file.settled();
  }

  current(): BackupSchedule {
    const chosen = this.store.find()?.spec ?? (this.#wasEdited() ? defaultSchedule : this.#first);
    return safestOf(this.#withUnsigned(chosen), ...this.store.unverified().map(({ spec }) => spec));
  }

  /** Publishes what `firstSchedule` has signed, unless a user has set a schedule since. */
  restore(edit: unknown): Promise<void> {
    return this.store.log.publish(edit);
  }

  #withUnsigned(schedule: BackupSchedule): BackupSchedule {
    return safestOf(schedule, this.#unsigned.get(MESH) ?? schedule);
  }

  get #unsigned(): Collection<BackupSchedule> {
    return this.#components.documents.mesh.collection(scheduleCollection);
  }

  #wasEdited(): boolean {
    return this.store.log.ids().length > 0;
  }

  /** Never rejects. */
  async #adoptUnsigned(): Promise<void> {
    this.#first = this.#unsigned.get(MESH) ?? defaultSchedule;
    try {
      await this.file.set(MESH, { schedule: this.#first });
    } catch (error) {
      this.#components.logger.warn({ error }, "Could not save the backup schedule");
    }
  }
}

/** The shortest interval and the largest number of backups. */
function safestOf(...schedules: readonly BackupSchedule[]): BackupSchedule {
  const intervals = schedules.flatMap(({ everyHours }) => everyHours ?? []);
  return {
    everyHours: intervals.length === 0 ? null : Math.min(...intervals),
    keep: Math.max(...schedules.map(({ keep }) => keep)),
  };
}

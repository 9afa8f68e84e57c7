import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { canonicalJson, type Documents } from "@pi-controller/document";
import type { MeshContext } from "@pi-controller/feature";
import type { Signer } from "@pi-controller/feature/signing";
import { type StateFormat, type StateMap, stateMap } from "@pi-controller/feature/state";
import {
  VersionedCollection,
  type VersionedCollectionComponents,
} from "@pi-controller/feature/versioned-collection";
import type { CallContext } from "@pi-controller/procedures";
import type { Service } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type BackupSchedule, scheduleBackups } from "./contract/index.ts";
import type { BackupNodes } from "./ports.ts";
import {
  MESH,
  type SignedSchedule,
  scheduleCollection,
  signedScheduleCollection,
  signedScheduleSchema,
  type VersionedSchedule,
} from "./records.ts";
import type { BackupsState } from "./state.ts";

const defaultSchedule: BackupSchedule = { everyHours: 24, keep: 14 };

export const scheduleFormat: StateFormat<SignedSchedule, StateMap<SignedSchedule>> = stateMap(
  signedScheduleSchema,
);

export interface ScheduleComponents extends VersionedCollectionComponents, Pick<MeshContext, "calls"> {
  readonly documents: Pick<Documents, "mesh">;
  readonly meshSync: Pick<Documents, "synced" | "wasLost">;
  readonly nodes: Pick<BackupNodes, "all">;
  readonly state: BackupsState;
}

/**
 * When the mesh is backed up. Any member can write to the mesh document, so each node follows the latest schedule that a
 * user has signed, and keeps it in a file of its own. The unsigned record, which a restore and logins that cannot sign use, can only add backups.
 */
export class Schedule implements Service {
  readonly name = "backup schedule";
  readonly records: VersionedCollection<SignedSchedule>;
  /** Start this service with `afterLoading`. */
  readonly file: StateMap<SignedSchedule>;
  readonly #components: ScheduleComponents;
  /** Version 0 is unsigned: it is the schedule that this node found at its first start. */
  #accepted: SignedSchedule = { schedule: defaultSchedule, version: 0, signature: "" };

  constructor(components: ScheduleComponents) {
    this.#components = components;
    this.file = components.state.open("schedule", scheduleFormat);
    this.records = new VersionedCollection(components, {
      kind: "backup-schedule",
      collection: signedScheduleCollection,
      copy: {
        all: () => [this.#accepted],
        get: () => this.#accepted,
        put: (_key, next) => this.#accept(next),
      },
      digestOf: scheduleDigest,
      keyOf: () => MESH,
      rightsOf: () => [{ verb: "update", resource: "backups" }],
      isDeletion: ({ schedule }) => isDeepStrictEqual(schedule, defaultSchedule),
      describe: ({ schedule: { everyHours, keep } }) =>
        `Backup schedule (${everyHours === null ? "off" : `every ${everyHours} h`}, keep ${keep})`,
      removerOf: () => (call) => components.calls.call(scheduleBackups, defaultSchedule, call),
      conflicts: {
        contentOf: ({ schedule }) => schedule,
        isDefault: () => true,
        pageOf: () => "backups",
        restorerOf:
          ({ schedule }) =>
          (call) =>
            components.calls.call(scheduleBackups, schedule, call),
      },
      onReconciled: () => this.#replaceLostUnsigned(),
    });
  }

  async start(): Promise<void> {
    const { meshSync } = this.#components;
    const stored = this.file.get(MESH);
    if (stored === undefined) {
      await this.#adoptUnsigned();
      // A node that has just joined has an empty document until its first sync.
      if (meshSync.wasLost) void meshSync.synced.then(() => this.#adoptUnsigned());
    } else this.#accepted = stored;
    await this.records.adopt();
    await this.records.start();
  }

  async stop(): Promise<void> {
    await this.records.stop();
    await this.file.settled();
  }

  current(): BackupSchedule {
    const { schedule } = this.#accepted;
    return safestOf(schedule, this.#unsigned() ?? schedule);
  }

  get revision(): string {
    return this.records.revisionOf(MESH);
  }

  /**
   * @throws MeshError PERMISSION_DENIED if a login that cannot sign asks for fewer backups, and there are other members;
   *   FAILED_PRECONDITION for a stale revision
   */
  async set(
    schedule: BackupSchedule,
    author: Pick<CallContext, "ifMatch" | "tell"> & Signer,
  ): Promise<BackupSchedule> {
    const { documents, nodes } = this.#components;
    await this.file.load();
    this.records.requireRevision(MESH, "The backup schedule", author);
    const isAlone = nodes.all().length === 1;
    const onlyAdds = canonicalJson(safestOf(this.#accepted.schedule, schedule)) === canonicalJson(schedule);
    const isCautious = onlyAdds && !isDeepStrictEqual(schedule, this.#accepted.schedule);
    const next = { schedule, version: this.records.newVersion(MESH, { isCautious }) };
    const signed = await this.records.sign(next, author).catch((error: unknown) => {
      if (error instanceof MeshError && (isAlone || onlyAdds)) return undefined;
      throw error;
    });
    await documents.mesh.transact((transaction) => {
      transaction.put(scheduleCollection, MESH, schedule);
      if (signed !== undefined) transaction.put(signedScheduleCollection, MESH, signed);
    });
    if (signed !== undefined || isAlone) await this.records.keep(signed ?? { ...next, signature: "" });
    author.tell?.({ revision: this.revision });
    return schedule;
  }

  /** Adopts the schedule from a backup, unless a user has set one since. */
  async restore(schedule: BackupSchedule): Promise<void> {
    await this.file.load();
    if (this.#accepted.version > 0) return;
    await this.#components.documents.mesh.collection(scheduleCollection).put(MESH, schedule);
    await this.#adoptUnsigned();
  }

  #unsigned(): BackupSchedule | undefined {
    return this.#components.documents.mesh.collection(scheduleCollection).get(MESH);
  }

  /** The document may have kept the unsigned copy of a lost edit, which would go on adding backups to the winner. */
  async #replaceLostUnsigned(): Promise<void> {
    const { schedule, version } = this.#accepted;
    const unsigned = this.#unsigned();
    if (isDeepStrictEqual(unsigned, schedule) || this.records.unverifiedAt(MESH) !== undefined) return;
    const isLost = this.records.lost
      .open()
      .some(({ record }) => record.version <= version && isDeepStrictEqual(record.schedule, unsigned));
    if (isLost) await this.#components.documents.mesh.collection(scheduleCollection).put(MESH, schedule);
  }

  #adoptUnsigned(): Promise<void> {
    return this.#accept({ schedule: this.#unsigned() ?? defaultSchedule, version: 0, signature: "" });
  }

  /** Ignores an older version. Never rejects. */
  async #accept(next: SignedSchedule): Promise<void> {
    if (next.version < this.#accepted.version) return;
    this.#accepted = next;
    try {
      await this.file.update(MESH, (stored) => (isDeepStrictEqual(stored, next) ? stored : next));
    } catch (error) {
      this.#components.logger.warn({ error }, "Could not save the backup schedule");
    }
  }
}

/** The shorter interval and the larger number of backups. */
function safestOf(one: BackupSchedule, other: BackupSchedule): BackupSchedule {
  const intervals = [one.everyHours, other.everyHours].filter((hours) => hours !== null);
  return {
    everyHours: intervals.length === 0 ? null : Math.min(...intervals),
    keep: Math.max(one.keep, other.keep),
  };
}

/** @returns the SHA-256 that the user signs, in hexadecimal */
function scheduleDigest({ schedule, version }: VersionedSchedule): string {
  return hash("sha256", canonicalJson({ kind: "backup schedule", schedule, version }));
}

import { hash } from "node:crypto";
import { canonicalJson, type Documents } from "@pi-controller/document";
import type { SignatureCheck } from "@pi-controller/feature";
import { SealedMap, type Vault } from "@pi-controller/feature/sealed-map";
import type { CallContext } from "@pi-controller/procedures";
import {
  type Clock,
  type Logger,
  SerialQueue,
  type Service,
  Subscriptions,
  VerificationBackoff,
} from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { BackupSchedule } from "./contract/index.ts";
import type { BackupNodes } from "./ports.ts";
import {
  MESH,
  type SignedSchedule,
  scheduleCollection,
  signedScheduleCollection,
  type VersionedSchedule,
  versionedScheduleSchema,
} from "./records.ts";

const defaultSchedule: BackupSchedule = { everyHours: 24, keep: 14 };
/** A signature is verified as of the time when it was made, so it need not last. */
const SIGNED_FOR_MS = 1_000;

export interface ScheduleComponents {
  readonly documents: Pick<Documents, "mesh">;
  readonly meshSync: Pick<Documents, "synced" | "wasLost">;
  readonly nodes: Pick<BackupNodes, "all">;
  /** Whether a user who may change the schedule has signed a digest. */
  readonly isSigned: SignatureCheck;
  readonly vault: Vault;
  readonly now: () => number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * When the mesh is backed up. Any member can write to the mesh document, so each node follows the latest schedule that a
 * user has signed, and keeps it in a file of its own. The unsigned record, which earlier releases use, can only add backups.
 */
export class Schedule implements Service {
  readonly name = "backup schedule";
  readonly #components: ScheduleComponents;
  readonly #file: SealedMap<VersionedSchedule>;
  readonly #checks: VerificationBackoff<SignedSchedule>;
  readonly #queue = new SerialQueue();
  readonly #subscriptions = new Subscriptions();
  /** Version 0 is unsigned: it is the schedule that this node found at its first start. */
  #accepted: VersionedSchedule = { schedule: defaultSchedule, version: 0 };

  constructor(components: ScheduleComponents, { path }: { readonly path: string }) {
    this.#components = components;
    this.#file = new SealedMap(components, { path, schema: versionedScheduleSchema });
    this.#checks = new VerificationBackoff({ clock: components.clock, onRetryDue: () => void this.#check() });
  }

  async start(): Promise<void> {
    const { documents, meshSync } = this.#components;
    await this.#file.load();
    const stored = this.#file.get(MESH);
    if (stored === undefined) {
      await this.#adoptUnsigned();
      // A node that has just joined has an empty document until its first sync.
      if (meshSync.wasLost) void meshSync.synced.then(() => this.#adoptUnsigned());
    } else this.#accepted = stored;
    this.#subscriptions.add(
      documents.mesh.collection(signedScheduleCollection).observe(() => void this.#check()),
    );
    await this.#check();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#checks.stop();
    await this.#queue.run(async () => {});
  }

  current(): BackupSchedule {
    const { schedule } = this.#accepted;
    return safestOf(schedule, this.#unsigned() ?? schedule);
  }

  /** @throws MeshError PERMISSION_DENIED if a login that cannot sign asks for fewer backups, and there are other members */
  async set(schedule: BackupSchedule, author: Pick<CallContext, "signIntent">): Promise<BackupSchedule> {
    const { documents, nodes, now } = this.#components;
    const next = { schedule, version: Math.max(this.#accepted.version + 1, Math.floor(now())) };
    const isAlone = nodes.all().length === 1;
    const onlyAdds = canonicalJson(safestOf(this.#accepted.schedule, schedule)) === canonicalJson(schedule);
    const signature = await author.signIntent(scheduleDigest(next), SIGNED_FOR_MS).catch((error: unknown) => {
      if (error instanceof MeshError && (isAlone || onlyAdds)) return undefined;
      throw error;
    });
    await documents.mesh.transact((transaction) => {
      transaction.put(scheduleCollection, MESH, schedule);
      if (signature !== undefined) transaction.put(signedScheduleCollection, MESH, { ...next, signature });
    });
    if (signature !== undefined || isAlone) await this.#accept(next);
    return schedule;
  }

  /** Adopts the schedule from a backup, unless a user has set one since. */
  async restore(schedule: BackupSchedule): Promise<void> {
    if (this.#accepted.version > 0) return;
    await this.#components.documents.mesh.collection(scheduleCollection).put(MESH, schedule);
    await this.#adoptUnsigned();
  }

  #unsigned(): BackupSchedule | undefined {
    return this.#components.documents.mesh.collection(scheduleCollection).get(MESH);
  }

  #adoptUnsigned(): Promise<void> {
    return this.#accept({ schedule: this.#unsigned() ?? defaultSchedule, version: 0 });
  }

  async #check(): Promise<void> {
    const { documents, isSigned } = this.#components;
    const record = documents.mesh.collection(signedScheduleCollection).get(MESH);
    if (record === undefined || record.version <= this.#accepted.version || !this.#checks.isDue(record))
      return;
    const { signature, ...signed } = record;
    if (await isSigned(signature, scheduleDigest(signed))) await this.#accept(signed);
    else this.#checks.failed(record);
  }

  /** Ignores an older version. Never rejects. */
  async #accept(next: VersionedSchedule): Promise<void> {
    if (next.version < this.#accepted.version) return;
    this.#accepted = next;
    if (canonicalJson(this.#file.get(MESH) ?? null) === canonicalJson(next)) return;
    try {
      await this.#queue.run(() => this.#file.set(MESH, this.#accepted));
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

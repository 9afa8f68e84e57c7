// What this node remembers about its copies of apps. It is sealed, because it contains their bundles.
import { type StateFormat, type StateMap, stateMap } from "@pi-controller/feature/state";
import { MeshError, type NodeId, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { ownRepositorySchema } from "../backup/app-backups.ts";
import { bundleSchema, type Pins } from "../bundle.ts";
import type { AppsComponents } from "../components.ts";
import { portSchema } from "../contract/index.ts";
import { secretFilesOf } from "../files/index.ts";
import { storedLayoutSchema } from "../migrations/changes.ts";
import { createMask, type Mask } from "../plan/index.ts";
import { appRecordSchema, copyOn } from "../records.ts";
import { adoptionSchema } from "../root/inputs.ts";
import { isUnwritable } from "../unwritable.ts";

const imageSchema = z.object({
  /** As the Compose file names it. */
  reference: z.string(),
  /** Docker's id on this node. */
  id: z.string(),
  /** The registry's digest; null if it is not from a registry. */
  pin: z.string().nullable(),
  /** The upload's digest; null if it was not uploaded. */
  upload: z.string().nullable(),
});
export type InstalledImage = z.infer<typeof imageSchema>;

/** Everything that is needed to install a revision again. */
const deploymentSchema = z.object({
  /** The signed record whose revision this is. */
  record: appRecordSchema,
  bundle: bundleSchema,
  /** By service. */
  images: z.record(z.string(), imageSchema),
  /** The TCP ports that it publishes. */
  ports: z.array(portSchema),
  loopbackPort: portSchema,
  /** Where the proxy finds it; null without a web port. */
  upstreamPort: portSchema.nullable(),
});
export type Deployment = z.infer<typeof deploymentSchema>;

/** A change that an operation has prepared. It is written before each effect, so that a restarted node can roll it back. */
const changeSchema = z.object({
  operation: ulidSchema,
  kind: z.enum(["update", "undo", "move", "restore"]),
  /** Published when the change takes effect. */
  record: appRecordSchema,
  /** The id of this node's copy. It is left out where `record` names it. */
  copy: ulidSchema.optional(),
  /** Published if it is rolled back. */
  fallback: appRecordSchema.nullable(),
  next: deploymentSchema,
  /** Kept data that replaces the current data. A duplicate also exists elsewhere, and is deleted if it is not used. */
  incoming: z.object({ id: ulidSchema, isDuplicate: z.boolean() }).nullable(),
  /** The id under which the current data is copied or set aside; null if it is neither. */
  saved: ulidSchema.nullable(),
  /** The id under which a rollback sets the changed data aside. */
  rejected: ulidSchema,
  /** The copy that the node had before; null if it had none. */
  formerCopy: ulidSchema.nullable(),
  /** Whether the node had data under this name, also in the volumes of a Compose project that was no app. */
  hadData: z.boolean(),
  /** The mounts of `next`. Once the change has begun, every mount has a choice. */
  layout: storedLayoutSchema,
  /** The sources of the mounts that the app writes to, and that a rollback does not bring back. */
  unsaved: z.array(z.string()).optional(),
  /** The Compose project that the app replaces, and that a rollback starts again. */
  adoption: adoptionSchema.optional(),
  /** Set in a move from a node that cannot store it: the version of the hand-over, by which that node knows the move. */
  fullSourceVersion: z.int().optional(),
  /** The repository that comes with the data. */
  repository: ownRepositorySchema.nullable(),
  /** Set in a move to a node that has nothing of the app, which is then installed there before its data is copied. */
  earlyInstall: z.enum(["due", "done"]).optional(),
  /** Whether the app may have been stopped or altered. */
  hasBegun: z.boolean(),
  problem: z.string().nullable(),
});
export type Change = z.infer<typeof changeSchema>;

const localAppSchema = z.object({
  current: deploymentSchema.optional(),
  /** The operation that made it current, and its record. */
  committed: z
    .object({ operation: ulidSchema, record: appRecordSchema, copy: changeSchema.shape.copy })
    .optional(),
  /**
   * What an undo returns to, or what a failed move has brought here. Data that is only a copy from before an update is deleted by
   * the next update.
   */
  previous: deploymentSchema.extend({ kept: ulidSchema.nullable(), isCopy: z.boolean() }).optional(),
  change: changeSchema.optional(),
  /** Set while a move holds the app stopped, and has not handed it over. */
  departure: z
    .object({ operation: ulidSchema, handOverVersion: z.int(), fallback: appRecordSchema })
    .optional(),
  /** Set once the record no longer names this copy. Its data stays in its volumes. */
  fenced: z.object({ copy: ulidSchema, at: timestampSchema, isDeleted: z.boolean() }).optional(),
  /** The references of the images that have a newer version. */
  outdated: z.array(z.string()).optional(),
  /** The newer versions that an update has tried and rolled back. */
  failedImages: z.array(imageSchema).optional(),
  /** The version of the invitation whose revision this node has tried and rolled back. */
  failedInvitation: z.int().optional(),
  /** The id of the latest backup or trial restore, so that a peer can cancel it after a crash. */
  backupTask: ulidSchema.optional(),
});
export type LocalApp = z.infer<typeof localAppSchema>;

export const copiesFormat: StateFormat<LocalApp, StateMap<LocalApp>> = stateMap(localAppSchema);

/** Whether an operation, and not the app's record, decides whether it runs. */
export function isHeld({ change, departure }: LocalApp): boolean {
  return change?.hasBegun === true || change?.earlyInstall !== undefined || departure !== undefined;
}

/** A change, or what remains of it after its commit. */
export type Placed = Pick<Change, "copy" | "record">;

/** The id of the copy that a change gives to this node. */
export function copyIn(change: Placed | undefined, self: NodeId): string | undefined {
  return change?.copy ?? copyOn(change?.record, self);
}

/** @param copy the one that this node may run. On a full disk, its record may be older than the fence */
export function belongsHere(
  { committed, fenced }: LocalApp,
  copy: string | undefined,
  self: NodeId,
): boolean {
  return copy !== undefined && copy === copyIn(committed, self) && fenced === undefined;
}

export function pinsOf({ images }: Pick<Deployment, "images">): Pins {
  return Object.fromEntries(
    Object.values(images).flatMap(({ pin, reference, upload }) => {
      const digest = pin ?? upload;
      return digest === null ? [] : [[reference, digest]];
    }),
  );
}

export class LocalApps {
  readonly #file: StateMap<LocalApp>;
  /** By app: the end of the last work that was queued. */
  readonly #queues = new Map<string, Promise<unknown>>();
  /** By app. See `setFenced`. */
  readonly #unsaved = new Map<string, Pick<LocalApp, "fenced">>();
  readonly #masks = new WeakMap<LocalApp, Mask>();

  constructor({ state }: Pick<AppsComponents, "state">) {
    this.#file = state.open("copies", copiesFormat);
  }

  load(): Promise<void> {
    return this.#file.load();
  }

  /** @throws if the disk cannot store a change */
  checkWritable(): Promise<void> {
    return this.#file.checkWritable();
  }

  all(): readonly (readonly [string, LocalApp])[] {
    return this.#file.all().map(([name]) => [name, this.get(name)]);
  }

  get(name: string): LocalApp {
    const stored = this.#file.get(name) ?? {};
    return this.#unsaved.has(name) ? { ...stored, ...this.#unsaved.get(name) } : stored;
  }

  /** @throws MeshError NOT_FOUND */
  current(name: string): Deployment {
    const { current } = this.get(name);
    if (current === undefined) throw new MeshError("NOT_FOUND", `This node has no files of app ${name}`);
    return current;
  }

  /** Durable when it resolves. @param fields undefined clears one; null forgets the app */
  async update(name: string, fields: LocalApp | null): Promise<void> {
    await this.#file.update(name, () => (fields === null ? undefined : { ...this.get(name), ...fields }));
    this.#unsaved.delete(name);
  }

  /** Keeps the mark in memory if the disk is full, since the owner needs it to discard the copy. A restarted peer sets it again. */
  async setFenced(name: string, fenced: LocalApp["fenced"]): Promise<void> {
    await this.update(name, { fenced }).catch((error: unknown) => {
      if (!isUnwritable(error)) throw error;
      this.#unsaved.set(name, { fenced });
    });
  }

  /** Runs work that starts, stops or alters an app, after any other such work on it. */
  exclusively<T>(name: string, work: () => Promise<T>): Promise<T> {
    const result = (this.#queues.get(name) ?? Promise.resolve()).then(work);
    const tail = Promise.allSettled([result]).finally(() => {
      if (this.#queues.get(name) === tail) this.#queues.delete(name);
    });
    this.#queues.set(name, tail);
    return result;
  }

  isBusy(name: string): boolean {
    return this.#queues.has(name);
  }

  async settled(): Promise<void> {
    await Promise.all(this.#queues.values());
    await this.#file.settled();
  }

  /** Hides the secrets of all revisions of an app that this node has. */
  maskOf(name: string): Mask {
    const app = this.get(name);
    const bundles = [app.current, app.previous, app.change?.next].flatMap((each) => each?.bundle ?? []);
    const mask =
      this.#masks.get(app) ??
      createMask(bundles.flatMap(({ composeFiles, files }) => secretFilesOf(composeFiles, files)));
    this.#masks.set(app, mask);
    return mask;
  }
}

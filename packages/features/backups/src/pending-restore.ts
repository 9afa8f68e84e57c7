import type { WritableDocument } from "@pi-controller/document";
import type { BackupPart } from "@pi-controller/feature/backup";
import {
  type StateFormat,
  type StateHandle,
  type StateValue,
  stateValue,
} from "@pi-controller/feature/state";
import type { FileStore } from "@pi-controller/files";
import { type Clock, errorMessage, type Logger, type Service, sleep } from "@pi-controller/runtime";
import { MeshError, nodeIdSchema, nodeNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import { storeBackupFile } from "./backup-maker.ts";
import { meshContentSchema, type SavedParts, savedPartsSchema } from "./format/mesh-content.ts";
import {
  confirmedKitCollection,
  confirmedKitSchema,
  kitCollection,
  kitRecordSchema,
  pendingKitCollection,
  pendingKitSchema,
  sealedRootCollection,
  sealedRootSchema,
} from "./kit/records.ts";
import { preparedLostNodeSchema } from "./lost-files.ts";
import type { LostNodes } from "./lost-nodes.ts";
import type { MeshSource } from "./mesh-source.ts";
import { emptyIfAbsent } from "./migrations/added-lists.ts";
import { type UnsignedLostNodes, unsignedFieldsSchema } from "./migrations/lost-nodes.ts";
import type { PinRestores, SavedStop } from "./ports.ts";
import { lostNodesCollection, MESH, restorationCollection, restorationSchema } from "./records.ts";
import { type AdoptOptions, type RestoreSource, restoreSourceSchema } from "./restore-source.ts";
import type { MeshRestore } from "./restoring/mesh-restore.ts";
import type { Schedule } from "./schedule.ts";
import type { BackupsState } from "./state.ts";
import type { Successors } from "./successors.ts";

const STOPS_PART = "emergency-stops";
const RETRY_MS = 1_000;
/** The first attempts fail while the pins start, and while the documents arrive. */
const EXPECTED_FAILURES = 30;

/** The rest of a restore, which needs a running member. Users and roles are already in the trust store by then. */
const pendingRestoreSchema = z.object({
  /** The id of the mesh that was founded from the backup. */
  mesh: z.string(),
  from: restorationSchema,
  /** The name of the node that this machine replaces, if any. */
  replaces: nodeNameSchema.nullable(),
  /** The founding admin's signed choice of this machine, for that node or for the one that it was before new keys. */
  successor: z.unknown().optional(),
  lost: emptyIfAbsent(z.array(preparedLostNodeSchema)),
  ...unsignedFieldsSchema.shape,
  clusters: meshContentSchema.shape.clusters,
  /** Only after new keys. A restore has them in its sealed content. */
  parts: savedPartsSchema.optional(),
  /** From `firstSchedule`. */
  schedule: z.unknown(),
  /** Signed by the new mesh's authority. */
  kit: kitRecordSchema.optional(),
  confirmedKit: confirmedKitSchema.optional(),
  pendingKit: pendingKitSchema.optional(),
  sealedRoot: sealedRootSchema.optional(),
  /** Pin quotas and policy, signed by the admin who restored the mesh. */
  settings: z.array(z.unknown()),
  /** The backup itself, which becomes the new mesh's first one. A stored restore may lack it, and then finishes without. */
  source: restoreSourceSchema.optional(),
});
export type PendingRestore = z.infer<typeof pendingRestoreSchema>;

/** Write it before the node joins the new mesh. It takes effect only once the node has joined. */
export const pendingRestoreFormat: StateFormat<PendingRestore, StateValue<PendingRestore>> = stateValue(
  pendingRestoreSchema,
);

/** What a machine remembers of its former mesh while it moves to one with new keys. */
const moveSchema = z.object({
  /** The id of the new mesh. */
  mesh: z.string(),
  formerNode: nodeIdSchema,
  name: nodeNameSchema,
  /** Its token, and the API of a member to ask for admission. The node that founds the mesh has neither. */
  joining: z.object({ joinToken: z.string(), origin: z.string() }).optional(),
  /** The emergency stop that held its outputs when it left. */
  stop: z.object({ by: z.string(), reason: z.string() }).optional(),
});
export type Move = z.infer<typeof moveSchema>;

export const moveFormat: StateFormat<Move, StateValue<Move>> = stateValue(moveSchema);

export interface RestoreFinisherComponents {
  readonly mesh: WritableDocument;
  readonly source: Pick<MeshSource, "describe">;
  readonly parts: () => readonly BackupPart[];
  readonly pins: Pick<PinRestores, "activeStop" | "restoreSettings" | "restoreStop">;
  readonly lostNodes: Pick<LostNodes, "all" | "replaceWithSelf">;
  readonly unsigned: Pick<UnsignedLostNodes, "publish">;
  readonly files: Pick<FileStore, "add">;
  readonly successors: Pick<Successors["log"], "publish">;
  readonly schedule: Pick<Schedule, "restore">;
  /** Undefined unless this node has a share in a restore that is not over. */
  readonly signedRestore: () => Promise<Pick<MeshRestore, "plan" | "resume" | "savedParts"> | undefined>;
  /** See `adoptRestoreSource`. */
  readonly adopt: (source: RestoreSource, options: AdoptOptions) => Promise<void>;
  /** Called once a mesh that was founded to replace the keys has its content. @param by the admin's name */
  readonly onKeysReplaced: (by: string) => void;
  readonly state: BackupsState;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Writes the data of a pending restore or move that needs no signature, and then starts `MeshRestore`. Every write is idempotent,
 * so after an error or a crash it simply starts over.
 */
export class RestoreFinisher implements Service {
  readonly name = "restored mesh";
  /** For `afterLoading`. */
  readonly files: readonly Pick<StateHandle, "isUnreadable" | "load" | "onReadable">[];
  readonly #components: RestoreFinisherComponents;
  readonly #pending: StateValue<PendingRestore>;
  readonly #move: StateValue<Move>;
  readonly #stopped = new AbortController();
  #done: Promise<void> = Promise.resolve();
  #failure: string | undefined;

  constructor(components: RestoreFinisherComponents) {
    this.#components = components;
    this.#pending = components.state.open("restored", pendingRestoreFormat);
    this.#move = components.state.open("move", moveFormat);
    this.files = [this.#pending, this.#move];
  }

  /** Why the current step keeps failing. */
  get failure(): string | undefined {
    return this.#failure;
  }

  async start(): Promise<void> {
    const pending = await this.#ofThisMesh(this.#pending);
    const move = await this.#ofThisMesh(this.#move);
    this.#done = (async () => {
      if (pending !== undefined) await this.#retryUntilDone(() => this.#restore(pending));
      await this.#retryUntilDone(async () => (await this.#components.signedRestore())?.resume());
      if (move === undefined) return;
      const { stop } = move;
      if (stop !== undefined) await this.#retryUntilDone(() => this.#stopAgain(stop));
      await this.#retryUntilDone(() => this.#takeFormerPlace(move));
    })();
  }

  async stop(): Promise<void> {
    this.#stopped.abort(new Error("stopped"));
    await this.#done;
  }

  /** After an interruption, the node may have joined another mesh, which must not get the file's data. */
  async #ofThisMesh<T extends { readonly mesh: string }>(file: StateValue<T>): Promise<T | undefined> {
    const content = await file.read();
    if (content === undefined || content.mesh === this.#components.source.describe().id) return content;
    await file.set(undefined);
    return undefined;
  }

  async #retryUntilDone(attempt: () => Promise<void>): Promise<void> {
    const { clock, logger } = this.#components;
    const { signal } = this.#stopped;
    for (let failures = 0; !signal.aborted; failures++) {
      try {
        await attempt();
        this.#failure = undefined;
        return;
      } catch (error) {
        if (failures >= EXPECTED_FAILURES) this.#failure = errorMessage(error);
        if (!signal.aborted) logger.debug({ error }, "Could not finish the restore yet; retrying");
      }
      await sleep(clock, RETRY_MS, signal).catch(() => {});
    }
  }

  async #restore(pending: PendingRestore): Promise<void> {
    const { logger, onKeysReplaced } = this.#components;
    const skippedParts = await this.#finish(pending);
    const by = pending.source?.by ?? undefined;
    if (pending.from.rekeyingNode !== undefined && by !== undefined) onKeysReplaced(by);
    logger.info({ madeAt: pending.from.madeAt }, "The mesh was restored from a backup");
    if (skippedParts.length > 0) {
      logger.warn({ skippedParts }, "Skipped parts of the backup that this version cannot read");
    }
  }

  /** Otherwise a thermostat would switch on an output that somebody has stopped. */
  async #stopAgain(stop: SavedStop): Promise<void> {
    const { pins } = this.#components;
    if (pins.activeStop() === undefined) await pins.restoreStop(stop);
  }

  /** No admin has to choose this machine: it was that node, so it is wired like it. */
  async #takeFormerPlace({ formerNode }: Move): Promise<void> {
    const { lostNodes, mesh, pins } = this.#components;
    if (pins.activeStop() !== undefined)
      throw new MeshError("UNAVAILABLE", "Outputs cannot be reserved during an emergency stop", {
        reason: "EMERGENCY_STOP",
      });
    if (mesh.collection(restorationCollection).get(MESH) === undefined)
      throw new MeshError("UNAVAILABLE", "The former mesh's nodes have not arrived yet");
    if (lostNodes.all().some(({ id }) => id === formerNode))
      await lostNodes.replaceWithSelf(formerNode, "move");
    await this.#move.set(undefined);
  }

  /** @returns the names of the parts that were skipped */
  async #finish(pending: PendingRestore): Promise<readonly string[]> {
    const { adopt, files, lostNodes, mesh, pins, schedule, successors, unsigned } = this.#components;
    await pins.restoreSettings(pending.settings);
    const signedRestore = await this.#components.signedRestore();
    const saved = signedRestore?.savedParts() ?? pending.parts ?? {};
    const skippedParts = await this.#restoreParts({ ...saved, clusters: pending.clusters });
    // The steps say which lost nodes must wait for an emergency stop, so they are listed before those nodes.
    await signedRestore?.plan();
    await unsigned.publish(pending, saved);
    for (const { text } of pending.lost) await storeBackupFile(files, text, this.#stopped.signal);
    await mesh.transact((transaction) => {
      for (const { record } of pending.lost) transaction.put(lostNodesCollection, record.id, record);
      if (pending.kit !== undefined) transaction.put(kitCollection, MESH, pending.kit);
      if (pending.confirmedKit !== undefined)
        transaction.put(confirmedKitCollection, MESH, pending.confirmedKit);
      if (pending.pendingKit !== undefined) transaction.put(pendingKitCollection, MESH, pending.pendingKit);
      if (pending.sealedRoot !== undefined) transaction.put(sealedRootCollection, MESH, pending.sealedRoot);
    });
    await schedule.restore(pending.schedule);
    await successors.publish(pending.successor);
    // A takeover starts outputs, so after an emergency stop it is left to `MeshRestore`, which first signs the stop again.
    const replaced = lostNodes.all().find(({ name }) => name === pending.replaces);
    if (replaced !== undefined && saved[STOPS_PART] === undefined)
      await lostNodes.replaceWithSelf(replaced.id, "restore");
    const isCurrent = pending.from.rekeyingNode !== undefined;
    if (pending.source !== undefined)
      await adopt(pending.source, { isCurrent, signal: this.#stopped.signal });
    const restoration = { ...pending.from, ...(skippedParts.length === 0 ? {} : { skippedParts }) };
    await mesh.collection(restorationCollection).put(MESH, restoration);
    await this.#pending.set(undefined);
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

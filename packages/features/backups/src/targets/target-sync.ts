import type { FileStore } from "@pi-controller/files";
import { attemptAll, attemptEach } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { TargetRecord } from "../records.ts";
import {
  type CopiedBackups,
  type Copy,
  forServer,
  fromStored,
  missingCopies,
  nameOf,
  obsoleteCopies,
  toStored,
  type WantedCopy,
  wantedCopies,
  without,
} from "./copy-plan.ts";
import type { CopyTarget } from "./copy-target.ts";
import { copyVerified } from "./verify.ts";

/** A target that fails on this many files is at fault itself, and each attempt may take minutes. */
const MAX_FAILED_FILES = 3;

export interface TargetSyncComponents {
  readonly files: Pick<FileStore, "fetch">;
  readonly now: () => number;
}

/** One pass over one target. Its `record` reflects the progress so far, even after a failure. */
export class TargetSync {
  readonly #components: TargetSyncComponents;
  #wanted: CopiedBackups;
  #record: TargetRecord;
  #present: readonly Copy[];
  #failedWrites = 0;

  constructor(components: TargetSyncComponents, record: TargetRecord, wanted: CopiedBackups) {
    this.#components = components;
    this.#wanted = record.kind === "folder" ? wanted : forServer(wanted);
    this.#record = record;
    this.#present = fromStored(record);
  }

  get record(): TargetRecord {
    return { ...this.#record, ...toStored(this.#present) };
  }

  /** Whether there is something to copy or delete, going by the record alone. */
  hasWork(): boolean {
    return (
      missingCopies(this.#present, this.#wanted).length + obsoleteCopies(this.#present, this.#wanted).length >
      0
    );
  }

  /** Finds out which copies exist, deletes the obsolete ones and makes the missing ones. @throws the first failure */
  async run(target: CopyTarget, signal: AbortSignal): Promise<void> {
    const { isShare, mountPoint } = target;
    if (isShare === true) this.#wanted = forServer(this.#wanted);
    if (mountPoint !== undefined) this.#record = { ...this.#record, mountPoint };
    if (this.#record.isRestored) await this.#adoptCopies(target);
    const failures = await this.#findCopies(target);
    // A copy that cannot be deleted, as under an object lock, must not keep new ones from being made.
    await attemptAll(
      () =>
        attemptEach(obsoleteCopies(this.#present, this.#wanted), (copy) =>
          this.#remove(target, copy, signal),
        ),
      () =>
        attemptEach(missingCopies(this.#present, this.#wanted), (copy) => this.#copy(target, copy, signal)),
    );
    if (failures.length > 0) throw failures[0];
  }

  /** Counts the intact copies that a restored target already has, since writing one again could destroy it. */
  async #adoptCopies(target: CopyTarget): Promise<void> {
    for (const { file, ...copy } of missingCopies(this.#present, this.#wanted))
      if ((await target.sizeOf(nameOf(copy))) === file.bytes) this.#present = [...this.#present, copy];
    const { isRestored: _, ...record } = this.#record;
    this.#record = record;
  }

  /** @returns the errors for the copies that could not be checked, which stay as the record has them */
  async #findCopies(target: CopyTarget): Promise<unknown[]> {
    const { kind, lost } = this.#record;
    const expectedBytes = new Map(wantedCopies(this.#wanted).map(({ file, id }) => [id, file.bytes]));
    const lostBefore = lost === undefined ? [] : fromStored(lost);
    // A removal that failed halfway leaves a file hidden in a bucket, with its versions still to delete.
    const found = kind === "s3" ? obsoleteCopies(this.#present, this.#wanted) : [];
    const failures: unknown[] = [];
    for (const copy of [...without(this.#present, found), ...without(lostBefore, this.#present)]) {
      try {
        const bytes = await target.sizeOf(nameOf(copy));
        if (bytes !== undefined && bytes === (expectedBytes.get(copy.id) ?? bytes)) found.push(copy);
      } catch (error) {
        if (failures.push(error) >= MAX_FAILED_FILES) throw error;
        if (this.#present.includes(copy)) found.push(copy);
      }
    }
    const newlyLost = without(without(this.#present, found), lostBefore);
    // People rotate drives, so a copy that has vanished from a folder may come back.
    if (kind === "folder" && newlyLost.length > 0) {
      this.#record = { ...this.#record, lost: toStored([...lostBefore, ...newlyLost]) };
    }
    this.#present = found;
    return failures;
  }

  async #remove(target: CopyTarget, copy: Copy, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    await target.remove(nameOf(copy));
    this.#present = without(this.#present, [copy]);
  }

  async #copy(target: CopyTarget, { file, ...copy }: WantedCopy, signal: AbortSignal): Promise<void> {
    const { files, now } = this.#components;
    signal.throwIfAborted();
    if (this.#failedWrites >= MAX_FAILED_FILES) return;
    const path = await files.fetch(file, { signal }).catch((error: unknown) => {
      if (!(error instanceof MeshError) || signal.aborted) throw error;
      throw new MeshError(
        error.code,
        `Could not fetch ${nameOf(copy)} from the other nodes: ${error.message}`,
      );
    });
    await copyVerified(target, nameOf(copy), { ...file, path }).catch((error: unknown) => {
      this.#failedWrites++;
      throw error;
    });
    this.#present = [...this.#present, copy];
    this.#record = { ...this.#record, copiedAt: new Date(now()).toISOString() };
  }
}

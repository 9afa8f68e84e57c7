import type { FileStore } from "@pi-controller/files";
import { MeshError } from "@pi-controller/schema";
import type { TargetRecord } from "../records.ts";
import {
  type CopiedBackups,
  type Copy,
  fromStored,
  missingCopies,
  nameOf,
  obsoleteCopies,
  toStored,
  wantedCopies,
  without,
} from "./copy-plan.ts";
import type { CopyTarget } from "./copy-target.ts";
import { copyVerified } from "./verify.ts";

export interface TargetSyncComponents {
  readonly files: Pick<FileStore, "fetch">;
  readonly now: () => number;
}

/** One pass over one target. Its `record` reflects the progress so far, even after a failure. */
export class TargetSync {
  readonly #components: TargetSyncComponents;
  readonly #wanted: CopiedBackups;
  #record: TargetRecord;
  #present: readonly Copy[];

  constructor(components: TargetSyncComponents, record: TargetRecord, wanted: CopiedBackups) {
    this.#components = components;
    this.#wanted = wanted;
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

  /** Finds out which copies exist, deletes the obsolete ones and makes the missing ones. @throws MeshError */
  async run(target: CopyTarget, signal: AbortSignal): Promise<void> {
    const { mountPoint } = target;
    if (mountPoint !== undefined) this.#record = { ...this.#record, mountPoint };
    await this.#findCopies(target);
    for (const copy of obsoleteCopies(this.#present, this.#wanted)) {
      await target.remove(nameOf(copy));
      this.#present = without(this.#present, [copy]);
    }
    await this.#makeMissingCopies(target, signal);
  }

  async #findCopies(target: CopyTarget): Promise<void> {
    const { kind, lost } = this.#record;
    const expectedBytes = new Map(wantedCopies(this.#wanted).map(({ file, id }) => [id, file.bytes]));
    const lostBefore = lost === undefined ? [] : fromStored(lost);
    const found: Copy[] = [];
    for (const copy of [...this.#present, ...without(lostBefore, this.#present)]) {
      const bytes = await target.sizeOf(nameOf(copy));
      if (bytes !== undefined && bytes === (expectedBytes.get(copy.id) ?? bytes)) found.push(copy);
    }
    const newlyLost = without(without(this.#present, found), lostBefore);
    // People rotate drives, so a copy that has vanished from a folder may come back.
    if (kind === "folder" && newlyLost.length > 0) {
      this.#record = { ...this.#record, lost: toStored([...lostBefore, ...newlyLost]) };
    }
    this.#present = found;
  }

  async #makeMissingCopies(target: CopyTarget, signal: AbortSignal): Promise<void> {
    const { files, now } = this.#components;
    let unavailable: MeshError | undefined;
    for (const { file, ...copy } of missingCopies(this.#present, this.#wanted)) {
      // A backup that only offline nodes have must not hold up the others.
      const path = await files.fetch(file, { signal }).catch((error: unknown) => {
        if (!(error instanceof MeshError) || signal.aborted) throw error;
        unavailable ??= new MeshError(
          error.code,
          `Could not fetch ${nameOf(copy)} from the other nodes: ${error.message}`,
        );
      });
      if (path === undefined) continue;
      await copyVerified(target, nameOf(copy), { ...file, path });
      this.#present = [...this.#present, copy];
      this.#record = { ...this.#record, copiedAt: new Date(now()).toISOString() };
    }
    if (unavailable !== undefined) throw unavailable;
  }
}

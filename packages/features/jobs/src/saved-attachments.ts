import { Readable } from "node:stream";
import type { HeldSecret } from "@pi-controller/feature/escrow";
import { readFilesThatFit } from "@pi-controller/feature/saved-files";
import type { FileStore } from "@pi-controller/files";
import type { InputFile } from "./contract/attachments.ts";
import { MAX_SAVED_INPUT_BYTES } from "./contract/file-limits.ts";
import type { InputFiles } from "./files/input-files.ts";
import { type SignedJob, tryParseJob } from "./model/definition.ts";
import type { DepositStore } from "./secrets/deposit-store.ts";
import { heldOf } from "./secrets/escrowed.ts";

export interface SavedAttachmentsComponents {
  readonly deposits: Pick<DepositStore, "getIfIntact">;
  readonly files: Pick<FileStore, "holders" | "read">;
  readonly inputs: Pick<InputFiles, "add">;
  /** The schedules and services in the mesh document, which this node may not have verified yet. */
  readonly published: () => readonly SignedJob[];
}

/** What the backup part needs of jobs' secrets and input files. */
export class SavedAttachments {
  readonly #components: SavedAttachmentsComponents;

  constructor(components: SavedAttachmentsComponents) {
    this.#components = components;
  }

  /** This node's secrets of schedules and services. @param accepted the digests in the jobs that it has verified */
  async held(accepted: readonly string[]): Promise<HeldSecret[]> {
    const { deposits, published } = this.#components;
    const announced = published().flatMap((record) => tryParseJob(record)?.secrets?.digest ?? []);
    const held: HeldSecret[] = [];
    for (const digest of new Set([...accepted, ...announced])) {
      const deposit = await deposits.getIfIntact(digest);
      if (deposit !== undefined) held.push(...heldOf(deposit));
    }
    return held;
  }

  /** See `readFilesThatFit`. */
  readInputs(inputs: readonly InputFile[]): Promise<ReadonlyMap<string, string>> {
    return readFilesThatFit(this.#components.files, inputs, MAX_SAVED_INPUT_BYTES);
  }

  isInMesh({ sha256 }: InputFile): boolean {
    return this.#components.files.holders(sha256).length > 0;
  }

  /** @throws MeshError as `InputFiles.add`, which verifies the hash */
  async addInput({ bytes, name, sha256 }: InputFile, base64: string): Promise<void> {
    const content = Readable.from([Buffer.from(base64, "base64")]);
    await this.#components.inputs.add(name, { bytes, content }, sha256);
  }
}

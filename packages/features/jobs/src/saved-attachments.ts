import { Readable } from "node:stream";
import { readFilesThatFit } from "@pi-controller/feature/saved-files";
import type { FileStore } from "@pi-controller/files";
import type { InputFile } from "./contract/attachments.ts";
import { MAX_SAVED_INPUT_BYTES } from "./contract/file-limits.ts";
import type { InputFiles } from "./files/input-files.ts";

export interface SavedAttachmentsComponents {
  readonly files: Pick<FileStore, "holders" | "read">;
  readonly inputs: Pick<InputFiles, "add">;
}

/** Gives the jobs' backup part access to their input files. */
export class SavedAttachments {
  readonly #components: SavedAttachmentsComponents;

  constructor(components: SavedAttachmentsComponents) {
    this.#components = components;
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

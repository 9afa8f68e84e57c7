import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import type { FileStore, StoredFile } from "@pi-controller/files";
import { MeshError, type NodeId } from "@pi-controller/schema";

/** Large files that are instantly available on every node. `packages/core/files` tests their transfer. */
export class SharedFiles {
  readonly #texts = new Map<string, string>();

  text(sha256: string): string {
    const text = this.#texts.get(sha256);
    if (text === undefined) throw new MeshError("NOT_FOUND", `File ${sha256} not found on this node`);
    return text;
  }

  of(self: NodeId): FileStore {
    const pathOf = (sha256: string) => {
      this.text(sha256);
      return sha256;
    };
    const list = (): readonly StoredFile[] =>
      [...this.#texts].map(([sha256, text]) => ({ sha256, bytes: text.length }));
    return {
      has: (sha256) => this.#texts.has(sha256),
      pathOf,
      list,
      holders: () => [self],
      add: async (content) => {
        let text = "";
        for await (const chunk of content) text += Buffer.from(chunk).toString();
        const sha256 = createHash("sha256").update(text).digest("hex");
        this.#texts.set(sha256, text);
        return { sha256, bytes: text.length };
      },
      fetch: async ({ sha256 }) => pathOf(sha256),
      read: ({ sha256 }) => Readable.from([Buffer.from(this.text(sha256))]),
      remove: async () => {},
      room: async () => ({ freeBytes: 1e10, usedBytes: 0 }),
      keep: () => () => {},
      trim: async () => [],
    };
  }
}

import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { FeatureContext } from "@pi-controller/feature";
import { type SealedData, sealData } from "@pi-controller/feature/secrets";
import { RateLimiter, SerialQueue } from "@pi-controller/runtime";
import { type NodeId, requireNoWait } from "@pi-controller/schema";
import type * as z from "zod";
import type { manifest } from "../manifest.ts";
import type { ArchiveKeys } from "./archive-keys.ts";
import type { restoreAtNode } from "./backup-part.ts";
import type { JobDirectories } from "./job-directories.ts";

export interface OwnArchivesComponents extends Pick<FeatureContext<typeof manifest>, "clock" | "paths"> {
  readonly directories: Pick<JobDirectories, "pack" | "restore" | "used">;
  readonly keys: Pick<ArchiveKeys, "current">;
}

/** Hands out this node's job directories for backups, and takes them back. */
export class OwnArchives {
  readonly #components: OwnArchivesComponents;
  readonly #limiter = new RateLimiter({ burst: 200, perSecond: 0.1, maxSenders: 256 });
  /** Only one archive is in memory at a time, however many nodes ask. */
  readonly #packing = new SerialQueue();

  constructor(components: OwnArchivesComponents) {
    this.#components = components;
  }

  used(): Promise<string[]> {
    return this.#components.directories.used();
  }

  /** @returns null if the directory is too large. @throws MeshError RESOURCE_EXHAUSTED; as `DirectoryStore.pack` */
  async pack(key: string, askedBy: NodeId): Promise<SealedData | null> {
    const { clock, directories, keys } = this.#components;
    requireNoWait(this.#limiter.take(askedBy, clock.monotonic()), "Too many requests for jobs' directories");
    return this.#packing.run(async () => {
      const archive = await directories.pack(key);
      return archive === null ? null : sealData(keys.current(), Buffer.from(archive, "base64"));
    });
  }

  /** Stores a piece of an archive, and restores the directory after the last one. @throws as `DirectoryStore.unpack` */
  async receive({ key, offset, piece, sha256 }: z.output<typeof restoreAtNode.input>): Promise<null> {
    const { directories, paths } = this.#components;
    const path = join(paths.directory, `${key}.tar.gz`);
    await mkdir(paths.directory, { recursive: true, mode: 0o700 });
    await writeFile(path, piece, { encoding: "base64", flag: offset === 0 ? "w" : "a", mode: 0o600 });
    if (sha256 === undefined) return null;
    try {
      await directories.restore(key, { path, sha256 });
    } finally {
      await rm(path, { force: true });
    }
    return null;
  }
}

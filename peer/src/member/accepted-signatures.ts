import { appendFile, readFile } from "node:fs/promises";
import { join } from "node:path";
import {
  ifThere,
  type Logger,
  SerialQueue,
  type Service,
  SharedWrite,
  syncPath,
  writePrivateFile,
} from "@pi-controller/runtime";
import { ACCEPTED } from "../storage/data-directory.ts";

/** How many digests are appended before those of replaced records are dropped: 64 KB. */
const COMPACT_AFTER = 1_000;
const DIGEST = /^[0-9a-f]{64}$/;

export interface AcceptedSignaturesComponents {
  readonly logger: Logger;
  /** The digests of all signed records that still exist. */
  readonly digestsInUse: () => Promise<readonly string[]>;
}

/**
 * The digests of the records whose signatures this node has found valid. A signature that is first seen after a theft
 * proves nothing, because a thief could have backdated it. No method rejects: without the file, signatures are verified again.
 */
export class AcceptedSignatures implements Service {
  readonly name = "accepted signatures";
  readonly #components: AcceptedSignaturesComponents;
  readonly #directory: string;
  readonly #writes = new SerialQueue();
  readonly #appends = new SharedWrite<string>((digests) => this.#append(digests), this.#writes);
  #digests: Promise<Set<string>> | undefined;
  #untilCompaction = COMPACT_AFTER;
  /** Set after a read error. The file may then have digests that a compaction would erase. */
  #isIncomplete = false;
  #compaction: Promise<void> | undefined;

  constructor(components: AcceptedSignaturesComponents, { directory }: { readonly directory: string }) {
    this.#components = components;
    this.#directory = directory;
  }

  async has(digest: string): Promise<boolean> {
    return (await this.#load()).has(digest);
  }

  /** Does not wait for the disk, because an emergency stop may be waiting for this verification. */
  async add(digest: string): Promise<void> {
    const digests = await this.#load();
    if (digests.has(digest)) return;
    digests.add(digest);
    void this.#appends.add(digest);
    if (--this.#untilCompaction > 0 || this.#isIncomplete) return;
    this.#untilCompaction = COMPACT_AFTER;
    // Not awaited: listing the records verifies them, which can wait for this very call.
    this.#compaction = this.#compact(digests);
  }

  /** The file is read on first use. */
  async start(): Promise<void> {}

  async stop(): Promise<void> {
    await this.#compaction;
    await this.#writes.drained();
  }

  async #compact(digests: Set<string>): Promise<void> {
    const { digestsInUse, logger } = this.#components;
    const unused = new Set(digests);
    try {
      for (const digest of await digestsInUse()) unused.delete(digest);
    } catch (error) {
      logger.warn({ error }, "Could not list the signed records");
      return;
    }
    for (const digest of unused) digests.delete(digest);
    await this.#writes.run(() => this.#write((path) => writePrivateFile(path, [...digests].join("\n"))));
  }

  #append(digests: readonly string[]): Promise<void> {
    // The line break comes first, so that a line that a power cut has torn does not spoil the next one.
    const lines = `\n${digests.join("\n")}`;
    return this.#write((path) => appendFile(path, lines, { mode: 0o600 }).then(() => syncPath(path)));
  }

  #write(write: (path: string) => Promise<void>): Promise<void> {
    return write(join(this.#directory, ACCEPTED)).catch((error: unknown) =>
      this.#components.logger.warn({ error }, "Could not save the accepted signatures"),
    );
  }

  #load(): Promise<Set<string>> {
    this.#digests ??= this.#read().then((digests) => {
      this.#untilCompaction -= digests.length;
      return new Set(digests);
    });
    return this.#digests;
  }

  async #read(): Promise<string[]> {
    try {
      const text = await ifThere(readFile(join(this.#directory, ACCEPTED), "utf8"));
      return text?.split("\n").filter((line) => DIGEST.test(line)) ?? [];
    } catch (error) {
      this.#components.logger.warn({ error }, "Could not read the accepted signatures");
      this.#isIncomplete = true;
      return [];
    }
  }
}

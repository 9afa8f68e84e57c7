import {
  type Clock,
  Emitter,
  errorCode,
  errorMessage,
  type Logger,
  SerialQueue,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { type ManagedFile, MeshError } from "@pi-controller/schema";
import { type Codec, type Content, decode, EMPTY, encode } from "./codec.ts";
import { damageSuffix } from "./damaged-copies.ts";
import type { StoredText } from "./disk.ts";
import type { Entry } from "./layouts.ts";
import type { SpareCopy } from "./spare-copy.ts";

/** Port: encrypts with a key that only this node has. */
export interface Vault {
  seal(text: string): string;
  /** @throws MeshError DATA_LOSS if another node encrypted it, or if it has changed */
  open(sealed: string): string;
}

export interface WriteOptions {
  /** Makes a file that spills refuse this write instead, for a change that must not take effect unless it is saved. */
  readonly mustReachDisk?: boolean;
}

export interface ManagedContentComponents {
  readonly clock: Pick<Clock, "now">;
  readonly logger: Logger;
  readonly stored: StoredText;
  readonly spare: SpareCopy | undefined;
  /** Undefined unless the file is sealed. */
  readonly vault: Vault | undefined;
  /** Called after a read error. */
  readonly onUnreadable: () => void;
  /** Called when damage is found, with the suffix of the copy. */
  readonly onDamage: (suffix: string) => void;
}

/** The faults of an open file. */
export interface FileCondition {
  readonly file: ManagedFile;
  /** Why the last read has failed, such as `EIO`. */
  readonly readFailure: string | undefined;
  readonly unknownEntries: number;
  /** Whether the file on the disk is still the damaged one. */
  readonly needsRepair: boolean;
}

/**
 * The content of one state file. Reads and writes run one at a time. Bytes that were not understood are never replaced
 * without a copy, and a file that could not be read is never replaced at all.
 */
export class ManagedContent<Value> {
  readonly #components: ManagedContentComponents;
  readonly #file: ManagedFile;
  readonly #codec: Codec<Value>;
  readonly #queue = new SerialQueue();
  readonly #readable: Emitter<void>;
  #content: Content<Value> | undefined;
  #readFailure: string | undefined;
  #needsRepair = false;
  #wasDamaged = false;
  /** The suffix of a copy that has yet to be made. */
  #pendingCopy: string | undefined;

  constructor(components: ManagedContentComponents, file: ManagedFile, codec: Codec<Value>) {
    this.#components = components;
    this.#file = file;
    this.#codec = codec;
    this.#readable = new Emitter((error) => this.#logListenerError(error));
  }

  get condition(): FileCondition {
    return {
      file: this.#file,
      readFailure: this.#readFailure,
      unknownEntries: this.#content?.unknown.length ?? 0,
      needsRepair: this.#needsRepair,
    };
  }

  get wasDamaged(): boolean {
    return this.#wasDamaged;
  }

  exists(): boolean {
    const { spare, stored } = this.#components;
    return stored.exists() || spare?.exists() === true;
  }

  entries(): readonly Entry<Value>[] {
    this.#assertReadable();
    return (this.#content ?? EMPTY).known;
  }

  async load(): Promise<void> {
    if (this.#content === undefined) await this.#queue.run(() => this.#loaded());
  }

  onReadable(listener: () => void | Promise<void>): Unsubscribe {
    return this.#readable.on(() => {
      Promise.resolve(listener()).catch((error: unknown) => this.#logListenerError(error));
    });
  }

  /** @param change gets the result of all earlier writes. If it returns its argument, nothing is written. */
  async update(
    change: (entries: readonly Entry<Value>[]) => readonly Entry<Value>[],
    options: WriteOptions = {},
  ): Promise<void> {
    // Even if the file is readable by now, the caller has not seen its content.
    this.#assertReadable();
    await this.#queue.run(async () => {
      const before = this.#content ?? (await this.#loaded());
      const known = change(before.known);
      if (known !== before.known) await this.#write(before, known, options);
    });
  }

  async checkWritable(entries: readonly Entry<Value>[]): Promise<void> {
    this.#assertReadable();
    const { text = "" } = encode(this.#codec, this.#content ?? EMPTY, entries);
    await this.#components.stored.checkWritable(this.#seal(text)).catch((error: unknown) => {
      throw writeError(this.#file, error);
    });
  }

  /** Repeats a read or a repair that has failed. @throws as `load` */
  retry(): Promise<void> {
    return this.#queue.run(async () => {
      if (this.#readFailure !== undefined) await this.#loaded();
      else if (this.#needsRepair) await this.#repair();
    });
  }

  settled(): Promise<void> {
    return this.#queue.drained();
  }

  async #loaded(): Promise<Content<Value>> {
    if (this.#content !== undefined) return this.#content;
    const text = await this.#intactText(await this.#read(this.#components.stored));
    const content = text === undefined ? EMPTY : this.#decode(text);
    this.#content = content;
    const wasUnreadable = this.#readFailure !== undefined;
    this.#readFailure = undefined;
    if (this.#needsRepair) await this.#repair();
    if (wasUnreadable) {
      this.#components.logger.info({ file: this.#file.name }, "A file can be read again");
      this.#readable.emit();
    }
    return content;
  }

  async #read(stored: Pick<StoredText, "read">): Promise<string | undefined> {
    const { logger, onUnreadable } = this.#components;
    try {
      return await stored.read();
    } catch (error) {
      if (this.#readFailure === undefined)
        logger.error(
          { error, file: this.#file.name },
          "Cannot read a file; it is left as it is, and tried again",
        );
      this.#readFailure = errorCode(error) ?? errorMessage(error);
      onUnreadable();
      throw readError(this.#file, this.#readFailure);
    }
  }

  /** @returns the file's own text, or that of its spare copy if only that is intact */
  async #intactText(text: string | undefined): Promise<string | undefined> {
    const { spare } = this.#components;
    if (spare === undefined) return text;
    // Other layouts remove the file when it is empty, and a release without spare copies may have done so.
    const isLost = text === undefined ? this.#codec.layout.shape === "map" : this.#unseal(text) === undefined;
    // A read error must not get the only intact copy overwritten.
    const copy = isLost ? await this.#read(spare) : undefined;
    if (copy === undefined || this.#unseal(copy) === undefined) {
      await spare.catchUp(text);
      return text;
    }
    if (text !== undefined) this.#noteDamage("its spare copy is used instead");
    this.#needsRepair = true;
    return copy;
  }

  #decode(text: string): Content<Value> {
    const { content, isDamaged } = decode(this.#codec, this.#unseal(text) ?? "");
    this.#wasDamaged = isDamaged;
    if (isDamaged) this.#noteDamage();
    if (content.unknown.length > 0) {
      this.#components.logger.warn(
        { file: this.#file.name, count: content.unknown.length },
        "Some entries are damaged or need a newer version; they are kept, but not used",
      );
    }
    return content;
  }

  #noteDamage(consequence: string = this.#file.ifLost): void {
    const { clock, logger, onDamage } = this.#components;
    const { name } = this.#file;
    this.#needsRepair = true;
    this.#pendingCopy = damageSuffix(clock.now());
    logger.warn(
      { file: name, copy: name + this.#pendingCopy },
      `A damaged file was set aside: ${consequence}`,
    );
    onDamage(this.#pendingCopy);
  }

  /** Leaves only the intact entries in the file. Never rejects: they can be used even if the disk is not writable. */
  async #repair(): Promise<void> {
    const content = this.#content ?? EMPTY;
    const isEmpty = content.known.length + content.unknown.length === 0;
    const text = isEmpty ? undefined : encode(this.#codec, content, content.known).text;
    await this.#store(text, { mustReachDisk: true }).catch((error: unknown) =>
      this.#components.logger.debug({ error, file: this.#file.name }, "Could not repair a file yet"),
    );
  }

  async #write(before: Content<Value>, known: readonly Entry<Value>[], options: WriteOptions): Promise<void> {
    const { content, text } = encode(this.#codec, before, known);
    const replacesUnknownEntry = content.unknown.length < before.unknown.length;
    if (replacesUnknownEntry && !this.#needsRepair) this.#noteDamage();
    await this.#store(text, options).catch((error: unknown) => {
      throw writeError(this.#file, error);
    });
    this.#content = content;
  }

  async #store(text: string | undefined, { mustReachDisk = false }: WriteOptions): Promise<void> {
    const { logger, spare, stored } = this.#components;
    const maySpill = !mustReachDisk && text !== undefined && stored.writeOrSpill !== undefined;
    if (this.#pendingCopy !== undefined) {
      await stored.copyAside(this.#pendingCopy).catch((error: unknown) => {
        // State that is already in effect, such as a tripped guard, matters more than the copy.
        if (!maySpill) throw error;
        logger.warn({ error, file: this.#file.name }, "Could not keep a copy of a damaged file");
      });
      this.#pendingCopy = undefined;
    }
    const sealed = text === undefined ? undefined : this.#seal(text);
    if (sealed === undefined) await stored.remove();
    else if (maySpill) await stored.writeOrSpill?.(sealed);
    else await stored.write(sealed);
    if (spare !== undefined) await spare.replace(sealed);
    this.#needsRepair = false;
  }

  #seal(text: string): string {
    return this.#components.vault?.seal(text) ?? text;
  }

  /** @returns undefined if the text fails authentication */
  #unseal(text: string): string | undefined {
    try {
      return this.#components.vault?.open(text) ?? text;
    } catch {
      return undefined;
    }
  }

  #assertReadable(): void {
    if (this.#readFailure !== undefined) throw readError(this.#file, this.#readFailure);
  }

  #logListenerError(error: unknown): void {
    this.#components.logger.error({ error, file: this.#file.name }, "Could not resume after a read error");
  }
}

function readError({ name }: ManagedFile, reason: string): MeshError {
  return new MeshError("UNAVAILABLE", `The node cannot read its file ${name} (${reason})`, {
    manual: "guides/disks#files-that-cannot-be-read",
  });
}

function writeError({ name }: ManagedFile, cause: unknown): MeshError {
  if (cause instanceof MeshError) return cause;
  const reason = errorCode(cause) ?? errorMessage(cause);
  const details = { cause, manual: "guides/disks#full-or-read-only" };
  if (reason !== "ENOSPC" && reason !== "EDQUOT")
    return new MeshError("UNAVAILABLE", `The node could not save ${name} to its disk: ${reason}`, details);
  const message = `The node could not save ${name}, because its disk is full (${reason})`;
  return new MeshError("RESOURCE_EXHAUSTED", message, { ...details, reason: "DISK_FULL" });
}

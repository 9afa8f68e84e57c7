// The three formats of a state file, and the handle through which a feature uses each.
import type { Unsubscribe } from "@pi-controller/runtime";
import type * as z from "zod";
import type { Codec } from "./codec.ts";
import {
  type Entry,
  type ListOptions,
  listLayout,
  mapLayout,
  valueLayout,
  valuesOf,
  withoutKeys,
} from "./layouts.ts";
import type { ManagedContent, WriteOptions } from "./managed-content.ts";

export interface StateFormat<Value, Handle> extends Codec<Value> {
  readonly handleOf: (content: ManagedContent<Value>) => Handle;
}

type EntryOptions<Value> = Pick<Codec<Value>, "encode">;

/** A JSON object. @param schema of one value */
export function stateMap<Value>(
  schema: z.ZodType<Value>,
  { encode }: EntryOptions<Value> = {},
): StateFormat<Value, StateMap<Value>> {
  return { layout: mapLayout, schema, encode, handleOf: (content) => new StateMap(content) };
}

/** A JSON array, which may be a field of an object. @param schema of one entry */
export function stateList<Value>(
  schema: z.ZodType<Value>,
  { encode, ...options }: EntryOptions<Value> & ListOptions = {},
): StateFormat<Value, StateList<Value>> {
  return { layout: listLayout(options), schema, encode, handleOf: (content) => new StateList(content) };
}

/** One JSON value. One that the schema rejects is set aside as damaged. */
export function stateValue<Value>(
  schema: z.ZodType<Value>,
  { encode }: EntryOptions<Value> = {},
): StateFormat<Value, StateValue<Value>> {
  return { layout: valueLayout, schema, encode, handleOf: (content) => new StateValue(content) };
}

/**
 * An open state file. Its getters read memory: they return nothing before `load`, and show a write once it has succeeded.
 * Writes may overlap, and apply in the order of the calls. One that fails changes nothing, and rejects with MeshError
 * RESOURCE_EXHAUSTED or UNAVAILABLE. While the file is unreadable, getters and writes throw MeshError UNAVAILABLE.
 */
export class StateHandle<Value = unknown> {
  protected readonly content: ManagedContent<Value>;

  constructor(content: ManagedContent<Value>) {
    this.content = content;
  }

  /** Whether the last read has failed. The peer then tries again every few seconds. */
  get isUnreadable(): boolean {
    return this.content.condition.readFailure !== undefined;
  }

  /** Whether this run of the peer has found the file damaged, and so may have loaded only some of its entries. */
  get wasDamaged(): boolean {
    return this.content.wasDamaged;
  }

  /**
   * Reads the file, unless that has been done. A service uses `afterLoading`, so that an error does not stop the peer.
   *
   * @throws MeshError UNAVAILABLE after a read error. Damage is no error: the intact entries are loaded.
   */
  load(): Promise<void> {
    return this.content.load();
  }

  /** See `State.exists`. */
  exists(): boolean {
    return this.content.exists();
  }

  /** Calls back when a file that was unreadable has been loaded. The listener's errors are logged. */
  onReadable(listener: () => void | Promise<void>): Unsubscribe {
    return this.content.onReadable(listener);
  }

  /** Resolves when the writes that were requested so far have ended. */
  settled(): Promise<void> {
    return this.content.settled();
  }
}

export class StateMap<Value> extends StateHandle<Value> {
  all(): readonly Entry<Value>[] {
    return this.content.entries();
  }

  values(): readonly Value[] {
    return valuesOf(this.all());
  }

  get(key: string): Value | undefined {
    return this.all().find(([each]) => each === key)?.[1];
  }

  /** @param value undefined deletes the entry */
  set(key: string, value: Value | undefined, options?: WriteOptions): Promise<void> {
    return this.content.update((entries) => withEntry(entries, key, value), options);
  }

  /** Like `set`, but `change` gets the result of all earlier writes. If it returns its argument, nothing is written. */
  update(
    key: string,
    change: (value: Value | undefined) => Value | undefined,
    options?: WriteOptions,
  ): Promise<void> {
    return this.content.update((entries) => {
      const before = this.get(key);
      const after = change(before);
      return after === before ? entries : withEntry(entries, key, after);
    }, options);
  }

  /** Replaces all entries that this release can read. */
  replace(entries: Iterable<Entry<Value>>, options?: WriteOptions): Promise<void> {
    const snapshot = [...entries];
    return this.content.update(() => snapshot, options);
  }

  /** Rejects if the disk would not accept a write now. Changes nothing. */
  checkWritable(): Promise<void> {
    return this.content.checkWritable(this.all());
  }
}

export class StateList<Value> extends StateHandle<Value> {
  all(): readonly Value[] {
    return valuesOf(this.content.entries());
  }

  /** Replaces all entries that this release can read. */
  replace(values: readonly Value[], options?: WriteOptions): Promise<void> {
    const snapshot = withoutKeys(values);
    return this.content.update(() => snapshot, options);
  }

  /** Like `replace`, but `change` gets the result of all earlier writes. */
  update(change: (values: readonly Value[]) => readonly Value[], options?: WriteOptions): Promise<void> {
    return this.content.update((entries) => withoutKeys(change(valuesOf(entries))), options);
  }

  /** Rejects if the disk would not accept these entries now. Changes nothing. */
  checkWritable(values: readonly Value[]): Promise<void> {
    return this.content.checkWritable(withoutKeys(values));
  }
}

export class StateValue<Value> extends StateHandle<Value> {
  get(): Value | undefined {
    return this.content.entries()[0]?.[1];
  }

  /** Loads the file if necessary, and returns its value. @throws as `load` */
  async read(): Promise<Value | undefined> {
    await this.load();
    return this.get();
  }

  /** @param value undefined removes the file */
  set(value: Value | undefined, options?: WriteOptions): Promise<void> {
    return this.content.update(() => withoutKeys(value === undefined ? [] : [value]), options);
  }
}

function withEntry<Value>(
  entries: readonly Entry<Value>[],
  key: string,
  value: Value | undefined,
): Entry<Value>[] {
  const others = entries.filter(([each]) => each !== key);
  return value === undefined ? others : [...others, [key, value]];
}

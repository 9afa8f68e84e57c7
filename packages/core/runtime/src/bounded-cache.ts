/** V8's approximate cost of a reference or a number, and of the header of a string or an object. */
const SLOT_BYTES = 16;
const HEADER_BYTES = 32;

/** A cache with a limit in bytes, which evicts the least recently written entries. */
export class BoundedCache<Key, Value> {
  readonly #maxBytes: number;
  /** Oldest first. */
  readonly #entries = new Map<Key, { readonly value: Value; readonly bytes: number }>();
  #bytes = 0;

  constructor(options: { readonly maxBytes: number }) {
    this.#maxBytes = options.maxBytes;
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key)?.value;
  }

  /** Measures the entry once, so it must not grow afterwards. One that exceeds the whole limit is not kept, and evicts no other. */
  set(key: Key, value: Value): void {
    this.delete(key);
    const bytes = estimateBytes([key, value]);
    if (bytes > this.#maxBytes) return;
    this.#entries.set(key, { value, bytes });
    this.#bytes += bytes;
    for (const oldest of this.#entries.keys()) {
      if (this.#bytes <= this.#maxBytes) return;
      this.delete(oldest);
    }
  }

  delete(key: Key): void {
    this.#bytes -= this.#entries.get(key)?.bytes ?? 0;
    this.#entries.delete(key);
  }

  clear(): void {
    this.#entries.clear();
    this.#bytes = 0;
  }
}

/** Estimates the memory that data keeps alive. It cannot see into closures, promises or private fields. */
function estimateBytes(root: object): number {
  // Iterating over a set also visits the members that are added meanwhile.
  const objects = new Set([root]);
  let bytes = 0;
  for (const object of objects) {
    bytes += HEADER_BYTES + (object instanceof ArrayBuffer ? object.byteLength : 0);
    for (const part of partsOf(object)) {
      bytes += SLOT_BYTES + (typeof part === "string" ? Buffer.byteLength(part) : 0);
      if (typeof part === "object" && part !== null) objects.add(part);
    }
  }
  return bytes;
}

function partsOf(object: object): Iterable<unknown> {
  // Even a short view keeps its whole buffer alive.
  if (ArrayBuffer.isView(object)) return [object.buffer];
  if (Array.isArray(object) || object instanceof Set || object instanceof Map) return object;
  return [...Object.keys(object), ...Object.values(object)];
}

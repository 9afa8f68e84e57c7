import { MeshError } from "@pi-controller/schema";

/** How many bytes of something may be held at a time, in all and by each one that shares it. */
export class ByteBudget {
  readonly #limitBytes: number;
  readonly #parent: ByteBudget | undefined;
  #takenBytes = 0;

  /** @param parent a larger budget that this one also draws on */
  constructor(limitBytes: number, parent?: ByteBudget) {
    this.#limitBytes = limitBytes;
    this.#parent = parent;
  }

  /** False, and nothing taken, when it would be too much. */
  take(bytes: number): boolean {
    if (this.#takenBytes + bytes > this.#limitBytes) return false;
    if (this.#parent?.take(bytes) === false) return false;
    this.#takenBytes += bytes;
    return true;
  }

  give(bytes: number): void {
    this.#takenBytes -= bytes;
    this.#parent?.give(bytes);
  }
}

/** One payload that arrives in parts. Memory is taken as the parts come, not as they are announced. */
export class RequestAssembly {
  readonly #budget: ByteBudget;
  readonly #totalBytes: number;
  #parts: Uint8Array[] = [];
  #heldBytes = 0;

  constructor(budget: ByteBudget, totalBytes: number) {
    this.#budget = budget;
    this.#totalBytes = totalBytes;
  }

  get complete(): boolean {
    return this.#heldBytes === this.#totalBytes;
  }

  /**
   * @returns false when there is no memory for it; the payload is then lost
   * @throws MeshError INVALID_ARGUMENT when more comes than was announced
   */
  add(part: Uint8Array): boolean {
    if (this.#heldBytes + part.byteLength > this.#totalBytes) {
      throw new MeshError("INVALID_ARGUMENT", "The peer sent more payload than announced");
    }
    if (!this.#budget.take(part.byteLength)) return false;
    this.#heldBytes += part.byteLength;
    this.#parts.push(part);
    return true;
  }

  /** The payload, once complete. Its memory counts until `release`. */
  payload(): Uint8Array {
    const [only] = this.#parts;
    if (only !== undefined && this.#parts.length === 1) return only;
    const payload = Buffer.concat(this.#parts);
    this.#parts = [];
    // A plain view: the receiver may look at the class or at `slice`, where Buffer differs.
    return new Uint8Array(payload.buffer, payload.byteOffset, payload.byteLength);
  }

  release(): void {
    this.#budget.give(this.#heldBytes);
    this.#heldBytes = 0;
    this.#parts = [];
  }
}

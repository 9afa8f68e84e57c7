import { MeshError } from "@pi-controller/schema";

/** A limit on buffered bytes, optionally nested in a shared limit. */
export class ByteBudget {
  readonly #limitBytes: () => number;
  readonly #parent: ByteBudget | undefined;
  #takenBytes = 0;

  /**
   * @param limitBytes returns the current limit
   * @param parent a larger budget that this one also draws on
   */
  constructor(limitBytes: () => number, parent?: ByteBudget) {
    this.#limitBytes = limitBytes;
    this.#parent = parent;
  }

  /** Reserves bytes. Returns false, reserving nothing, if a limit would be exceeded. */
  take(bytes: number): boolean {
    if (this.#takenBytes + bytes > this.#limitBytes()) return false;
    if (this.#parent?.take(bytes) === false) return false;
    this.#takenBytes += bytes;
    return true;
  }

  give(bytes: number): void {
    this.#takenBytes -= bytes;
    this.#parent?.give(bytes);
  }
}

/** Reassembles a payload from parts. The budget is charged as parts arrive, not for the announced size. */
export class PayloadAssembler {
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
   * @returns false if the budget is exhausted, in which case the payload is lost
   * @throws MeshError INVALID_ARGUMENT if more data arrives than was announced
   */
  add(part: Uint8Array): boolean {
    if (this.#heldBytes + part.byteLength > this.#totalBytes) {
      throw new MeshError("INVALID_ARGUMENT", "The peer sent a larger payload than it announced");
    }
    if (!this.#budget.take(part.byteLength)) return false;
    this.#heldBytes += part.byteLength;
    this.#parts.push(part);
    return true;
  }

  /** The complete payload. It counts against the budget until `release`. */
  payload(): Uint8Array {
    const [only] = this.#parts;
    if (only !== undefined && this.#parts.length === 1) return only;
    const payload = Buffer.concat(this.#parts);
    this.#parts = [];
    // Return a plain Uint8Array, because Buffer differs in its class and in the behaviour of `slice`.
    return new Uint8Array(payload.buffer, payload.byteOffset, payload.byteLength);
  }

  release(): void {
    this.#budget.give(this.#heldBytes);
    this.#heldBytes = 0;
    this.#parts = [];
  }
}

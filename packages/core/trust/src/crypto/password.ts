import { argon2, createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { type Clock, SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

const HALF_BYTES = 32;
export const SALT_BYTES = 16;

/** Cost of argon2id (RFC 9106). */
export interface PasswordCost {
  readonly memoryKib: number;
  readonly passes: number;
  readonly parallelism: number;
}

/** RFC 9106 section 4, second recommended option, but with one lane to leave a Pi's other cores free. */
export const defaultPasswordCost: PasswordCost = { memoryKib: 65_536, passes: 3, parallelism: 1 };

/** Two independent values derived from a password. */
export interface PasswordKeys {
  /** SHA-256 of the first half, used to check the password. */
  readonly verifier: Uint8Array;
  /** The second half, which decrypts what the password protects. */
  readonly wrapKey: Uint8Array;
}

/** Hashes passwords one at a time, because each hash needs a lot of memory and a core for much of a second. */
export class PasswordHasher {
  /** The hashing cost of passwords that are set on this node. */
  readonly cost: PasswordCost;
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #queue: SerialQueue;
  /** Duration of the last hash; initially an estimate. */
  #lastMs = 500;

  /** @param options.maxWaiting maximum queue length */
  constructor(
    { clock }: { readonly clock: Pick<Clock, "monotonic"> },
    { maxWaiting = 8, cost = defaultPasswordCost } = {},
  ) {
    this.cost = cost;
    this.#clock = clock;
    const refusal = () => {
      const retryAfterMs = Math.ceil((maxWaiting + 1) * this.#lastMs);
      return new MeshError("RESOURCE_EXHAUSTED", "Too many password checks are queued", { retryAfterMs });
    };
    this.#queue = new SerialQueue({ maxWaiting, refusal });
  }

  /**
   * @param password in any Unicode form, because it is normalized to NFC (RFC 8265 section 4.2)
   * @throws MeshError RESOURCE_EXHAUSTED with `retryAfterMs` if the queue is full
   */
  derive(password: string, salt: Uint8Array, cost: PasswordCost): Promise<PasswordKeys> {
    return this.#queue.run(() => this.#run(password, salt, cost));
  }

  async #run(password: string, salt: Uint8Array, cost: PasswordCost): Promise<PasswordKeys> {
    const startedMs = this.#clock.monotonic();
    const bytes = await argon2id(password.normalize("NFC"), salt, cost);
    this.#lastMs = this.#clock.monotonic() - startedMs;
    const verifier = createHash("sha256").update(bytes.subarray(0, HALF_BYTES)).digest();
    return { verifier: new Uint8Array(verifier), wrapKey: new Uint8Array(bytes.subarray(HALF_BYTES)) };
  }
}

export type Hasher = Pick<PasswordHasher, "cost" | "derive">;

function argon2id(password: string, salt: Uint8Array, cost: PasswordCost): Promise<Buffer> {
  const parameters = {
    message: password,
    nonce: salt,
    parallelism: cost.parallelism,
    tagLength: 2 * HALF_BYTES,
    memory: cost.memoryKib,
    passes: cost.passes,
  };
  return new Promise((resolve, reject) => {
    argon2("argon2id", parameters, (error, key) => {
      if (error === null || error === undefined) resolve(key);
      else reject(new MeshError("UNAVAILABLE", "Failed to hash the password", { cause: error }));
    });
  });
}

export function newSalt(): Uint8Array {
  return new Uint8Array(randomBytes(SALT_BYTES));
}

/** Compares in constant time. */
export function equalBytes(one: Uint8Array, other: Uint8Array): boolean {
  return one.byteLength === other.byteLength && timingSafeEqual(one, other);
}

import { randomBytes } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { errorCode, Reconciler, type Service, Subscriptions } from "@pi-controller/runtime";
import { seal } from "@pi-controller/trust/crypto";
import type { MeshContext } from "../index.ts";
import { keyOfCopy, type Plaintext, type SealedCopy, sealedCopiesCollection } from "./sealed-copy.ts";

/** For each part, so that secrets cannot fill a node's document. */
export const MAX_SEALED_BYTES = 512 * 1024;
const RETRY = { initialMs: 500, maximumMs: 60_000, jitterFraction: 0.2 } as const;

export type SealerContext = Pick<
  MeshContext,
  "clock" | "documents" | "logger" | "nodes" | "random" | "recoveryKeys" | "signer"
>;

interface SealerOptions {
  readonly part: string;
  /** @throws MeshError UNAVAILABLE if they are not known yet */
  readonly plaintexts: () => Promise<readonly Plaintext[]>;
}

/** Keeps this node's sealed copies for one backup part up to date. `Secrets` has one, and a secret that stays on its node needs no more. */
export class Sealer implements Service {
  readonly name: string;
  readonly #context: SealerContext;
  readonly #options: SealerOptions;
  readonly #reconciler: Reconciler;
  readonly #subscriptions = new Subscriptions();
  /** The document returns the same object until a record changes. */
  readonly #verified = new WeakSet<SealedCopy>();
  #hasCopies = false;

  constructor(context: SealerContext, options: SealerOptions) {
    this.name = `secrets of ${options.part}`;
    this.#context = context;
    this.#options = options;
    this.#reconciler = new Reconciler(context, {
      pass: () => this.#reconcile(),
      failureMessage: `Could not publish sealed copies of the ${this.name}`,
      retry: RETRY,
    });
  }

  async start(): Promise<void> {
    const check = () => {
      if (this.#hasCopies) this.update();
    };
    this.#subscriptions.add(this.#context.recoveryKeys.observe(check), this.#copies().observe(check));
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reconciler.stop();
    await this.#reconciler.settled();
  }

  /** Call it when the result of `plaintexts` may have changed. */
  update(): void {
    this.#reconciler.trigger();
  }

  async #reconcile(): Promise<void> {
    try {
      await this.#publish(withinLimit(await this.#options.plaintexts()));
    } catch (error) {
      // The feature has yet to start, or cannot read its file. Its copies stay meanwhile.
      if (errorCode(error) !== "UNAVAILABLE") throw error;
      this.#reconciler.retryLater();
    }
  }

  async #publish(plaintexts: readonly Plaintext[]): Promise<void> {
    const copies = this.#copies();
    this.#hasCopies = plaintexts.length > 0;
    for (const plaintext of plaintexts) {
      const key = keyOfCopy(plaintext);
      if (!this.#isCurrent(copies.get(key), key)) await copies.put(key, await this.#seal(plaintext));
    }
    // A feature that has stopped may answer that it holds nothing.
    if (this.#reconciler.isStopped) return;
    const keys = new Set(plaintexts.map(keyOfCopy));
    for (const copy of copies.all())
      if (copy.part === this.#options.part && !keys.has(keyOfCopy(copy)))
        await copies.delete(keyOfCopy(copy));
  }

  /** A node cannot open its own copy, so only its signature shows that no member has changed it. */
  #isCurrent(copy: SealedCopy | undefined, key: string): boolean {
    const { nodes, recoveryKeys, signer } = this.#context;
    if (copy === undefined || keyOfCopy(copy) !== key) return false;
    const { signature = "", ...signed } = copy;
    if (
      !this.#verified.has(copy) &&
      !signer.verify(nodes.self, bytesOf(signed), Buffer.from(signature, "base64"))
    )
      return false;
    this.#verified.add(copy);
    return copy.kits.join() === recoveryKeys.kits().join();
  }

  async #seal(plaintext: Plaintext): Promise<SealedCopy> {
    const { recoveryKeys, signer } = this.#context;
    const { content, digest, piece } = plaintext;
    const key = randomBytes(32);
    const signed = {
      part: this.#options.part,
      digest,
      ...(piece !== undefined && { piece }),
      content: seal(key, content, keyOfCopy(plaintext)),
      ...(await recoveryKeys.wrap(key, keyOfCopy(plaintext))),
    };
    return { ...signed, signature: Buffer.from(signer.sign(bytesOf(signed))).toString("base64") };
  }

  #copies() {
    return this.#context.documents.own.collection(sealedCopiesCollection);
  }
}

function bytesOf(copy: Omit<SealedCopy, "signature">): Uint8Array {
  return Buffer.from(`pi-controller sealed copy\0${canonicalJson(copy)}`);
}

/** Leaves out the largest secrets, which the trial restore then reports as missing. */
function withinLimit(plaintexts: readonly Plaintext[]): readonly Plaintext[] {
  let bytes = 0;
  return plaintexts
    .toSorted((one, other) => one.content.byteLength - other.content.byteLength)
    .filter(({ content }) => (bytes += content.byteLength) <= MAX_SEALED_BYTES);
}

import { Emitter, type Unsubscribe } from "@pi-controller/runtime";
import { unseal } from "@pi-controller/trust/crypto";
import type { MeshContext } from "../index.ts";
import {
  keyOfCopy,
  type OpenedSecret,
  type RecoveryKeys,
  sealedCopiesCollection,
} from "../secrets/sealed-copy.ts";

/** Does not encrypt a copy's key, so `openedAt` needs no kit. */
export class TestRecoveryKeys implements RecoveryKeys {
  #kits: readonly string[] = ["first kit"];
  readonly #changes = new Emitter<void>((error) => {
    throw error;
  });

  kits(): readonly string[] {
    return this.#kits;
  }

  replaceKit(kit: string): void {
    this.#kits = [kit];
    this.#changes.emit();
  }

  observe(listener: () => void): Unsubscribe {
    return this.#changes.on(listener);
  }

  async wrap(key: Uint8Array): ReturnType<RecoveryKeys["wrap"]> {
    const keyForKits = Buffer.from(key).toString("base64");
    return { kits: [...this.#kits], keyForKits, keyForAuthority: { encapsulated: "", sealed: "" } };
  }
}

/** The secrets that a node has published for backups, as the emergency kit opens them. */
export function openedAt(node: {
  readonly documents: Pick<MeshContext["documents"], "own">;
}): OpenedSecret[] {
  return node.documents.own
    .collection(sealedCopiesCollection)
    .all()
    .map((copy) => {
      const content = unseal(Buffer.from(copy.keyForKits ?? "", "base64"), copy.content, keyOfCopy(copy));
      return { digest: copy.digest, piece: copy.piece, content: Buffer.from(content).toString("base64") };
    });
}

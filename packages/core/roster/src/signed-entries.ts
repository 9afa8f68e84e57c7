import { isDeepStrictEqual } from "node:util";
import { canonicalJson, type Documents } from "@pi-controller/document";
import type { SelfReportSigner } from "@pi-controller/mesh";
import type { NodeId } from "@pi-controller/schema";
import { type Entry, entryIn } from "./entries.ts";
import type { MembersPort } from "./ports.ts";

/** Domain separation from other signatures made with the same key. */
const DOMAIN = "pi-controller/roster/entry/1";

export interface SignedEntriesComponents {
  readonly documents: Pick<Documents, "mesh">;
  readonly members: Pick<MembersPort, "has">;
  readonly signer: SelfReportSigner;
}

/**
 * The entries that are in force. Once this node has seen one that its peer has signed, only a later one of that peer replaces it.
 * A signature is verified only then, since an entry with a false one counts like an unsigned one until then.
 */
export class SignedEntries {
  readonly #components: SignedEntriesComponents;
  readonly #held = new Map<NodeId, Entry>();
  /** The nodes for which the document has another entry than the held one, or none. */
  readonly #displaced = new Set<NodeId>();
  readonly #verified = new WeakMap<Entry, boolean>();

  constructor(components: SignedEntriesComponents) {
    this.#components = components;
  }

  get(id: NodeId): Entry | undefined {
    return this.#held.get(id) ?? this.#published(id);
  }

  /** @returns undefined unless that peer has signed its entry */
  signedBy(id: NodeId): Entry | undefined {
    const entry = this.#held.get(id);
    return entry && this.#isSigned(entry) ? entry : undefined;
  }

  /** The members' entries that have to be written back. */
  displaced(): Entry[] {
    const { members } = this.#components;
    return [...this.#displaced].flatMap((id) => (members.has(id) ? (this.#held.get(id) ?? []) : []));
  }

  /** Call it whenever the document's entry has changed. @param kept a copy from elsewhere, which competes like the document's */
  update(id: NodeId, kept?: Entry): void {
    const published = this.#published(id);
    for (const entry of kept ? [kept, published] : [published]) {
      if (!this.#replaces(id, entry)) continue;
      if (entry?.proof === undefined) this.#held.delete(id);
      else this.#held.set(id, entry);
    }
    if (isDeepStrictEqual(this.get(id), published)) this.#displaced.delete(id);
    else this.#displaced.add(id);
  }

  /** Call it whenever the members have changed, since an entry's deletion may arrive before its node's revocation. @returns whether an entry may have changed */
  updateDisplaced(): boolean {
    const ids = [...this.#displaced];
    for (const id of ids) this.update(id);
    return ids.length > 0;
  }

  /** Signs this node's next entry. It takes effect once the document has it. */
  sign({ display, record }: Entry): Entry {
    const { id } = record;
    const entry = { record, ...(display && { display }) };
    // With the time, it also beats an entry that is still being written, or that an old copy of the card has forgotten.
    const version = Math.max((this.signedBy(id)?.proof?.version ?? 0) + 1, Date.parse(record.updatedAt));
    const signature = Buffer.from(this.#components.signer.sign(bytesOf(entry, version)));
    return { ...entry, proof: { id, version, signature: signature.toString("base64url") } };
  }

  #published(id: NodeId): Entry | undefined {
    const { mesh } = this.#components.documents;
    const entry = entryIn({ get: (collection, key) => mesh.collection(collection).get(key) }, id);
    return entry?.record.id === id ? entry : undefined;
  }

  #replaces(id: NodeId, entry: Entry | undefined): boolean {
    const held = this.#held.get(id);
    if (isDeepStrictEqual(held, entry)) return false;
    if (held?.proof === undefined || !this.#isSigned(held)) return true;
    if (entry === undefined) return !this.#components.members.has(id);
    if (entry.proof === undefined || !this.#isSigned(entry)) return false;
    const { signature, version } = entry.proof;
    return version === held.proof.version ? signature > held.proof.signature : version > held.proof.version;
  }

  #isSigned(entry: Entry): boolean {
    const { proof, record } = entry;
    if (proof === undefined) return false;
    const { signer } = this.#components;
    const isSigned =
      this.#verified.get(entry) ??
      signer.verify(record.id, bytesOf(entry, proof.version), Buffer.from(proof.signature, "base64url"));
    this.#verified.set(entry, isSigned);
    return isSigned;
  }
}

/** Nodes verify the fields that they know, so signing one more takes a new protocol number. */
function bytesOf({ display, record }: Entry, version: number): Uint8Array {
  return Buffer.from(`${DOMAIN}\n${canonicalJson({ record, display: display ?? null, version })}`);
}

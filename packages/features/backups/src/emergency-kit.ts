import type { WritableDocument } from "@pi-controller/document";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { KitView } from "./contract/index.ts";
import { decrypt, encrypt, newAgeKey } from "./format/age.ts";
import type { KitAuthority } from "./kit-authority.ts";
import { kitText } from "./kit-text.ts";
import type { MeshSource } from "./mesh-source.ts";
import { type KitRecord, kitCollection, kitDigest, MESH } from "./records.ts";

export interface EmergencyKitComponents {
  readonly mesh: WritableDocument;
  readonly own: WritableDocument;
  readonly source: Pick<MeshSource, "describe">;
  readonly authority: KitAuthority;
  readonly now: () => number;
}

/** The key pair of the backups. Its secret half is on paper alone. */
export class EmergencyKit {
  readonly #components: EmergencyKitComponents;

  constructor(components: EmergencyKitComponents) {
    this.#components = components;
  }

  /** What the mesh knows of the kit; undefined while there is none that is signed. */
  async current(): Promise<KitView | undefined> {
    const record = await this.#record();
    if (record === undefined) return undefined;
    const { signature: _, ...kit } = record;
    return kit;
  }

  /** Has this node know the kit by itself: any member can take it out of the mesh document, and nobody would make backups any more. */
  async keep(): Promise<void> {
    const record = await this.#record();
    const copies = this.#components.own.collection(kitCollection);
    if (record !== undefined && record !== copies.get(MESH)) await copies.put(MESH, record);
  }

  async #record(): Promise<KitRecord | undefined> {
    const { mesh, own } = this.#components;
    const [shared, copy] = [mesh, own].map((document) => document.collection(kitCollection).get(MESH));
    // What is beside the key is not signed.
    if (shared?.signature !== copy?.signature && (await this.#isGenuine(shared))) return shared;
    return (await this.#isGenuine(copy)) ? copy : undefined;
  }

  async #isGenuine(record: KitRecord | undefined): Promise<boolean> {
    if (record === undefined) return false;
    return this.#components.authority.isSigned(record.signature, kitDigest(record));
  }

  /**
   * Makes a new key pair, of which the mesh keeps the public half.
   *
   * @returns the page to print, with the key
   * @throws as `KitAuthority.sign`
   */
  async create(password: string, context: CallContext): Promise<string> {
    const { authority, mesh, now, source } = this.#components;
    const key = await newAgeKey();
    await requireThatItOpens(key);
    const { recipient } = key;
    const signature = await authority.sign(kitDigest({ recipient }), password, context);
    const createdAt = new Date(now()).toISOString();
    const createdBy = context.requester.userName;
    await mesh.collection(kitCollection).put(MESH, { recipient, createdAt, createdBy, signature });
    return kitText({ mesh: source.describe(), key: key.identity, createdAt, createdBy });
  }
}

/** What is printed is tried first: on paper it can no longer be mended. */
async function requireThatItOpens(key: {
  readonly identity: string;
  readonly recipient: string;
}): Promise<void> {
  const text = Buffer.from("Does this key open what it closes?");
  const opened = await decrypt(await encrypt(text, [key.recipient]), key);
  if (!text.equals(opened)) throw new MeshError("INTERNAL", "The new key does not open what it encrypts");
}

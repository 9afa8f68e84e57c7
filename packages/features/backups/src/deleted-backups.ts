import { createHash } from "node:crypto";
import {
  canonicalJson,
  defineCollection,
  type ReadonlyDocument,
  type WritableDocument,
} from "@pi-controller/document";
import type { CallContext } from "@pi-controller/procedures";
import type { Logger } from "@pi-controller/runtime";
import { type NodeId, sha256Schema, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { BackupNodes } from "./ports.ts";

/** For the record alone: what a signature is worth later is decided by `isSigned`. */
const SIGNED_FOR_MS = 1_000;
/** A node that was away for longer keeps what it has until it needs the room. */
const KEPT_MS = 366 * 24 * 3_600_000;

/**
 * That somebody wanted a backup gone: key `deleted-backups/<id>` of the mesh document. Signed, since any member could write
 * it, and so have all backups go.
 */
export const deletionSchema = z.object({
  id: ulidSchema,
  /** All that belonged to it. */
  files: z.array(z.object({ sha256: sha256Schema, bytes: z.int().positive() })).max(200),
  deletedAt: timestampSchema,
  deletedBy: z.string().max(64),
  signature: z.string().max(8_192),
});
export type Deletion = z.infer<typeof deletionSchema>;
export const deletionsCollection = defineCollection({ name: "deleted-backups", schema: deletionSchema });

/**
 * That a node has found a deletion genuine when it came: key `witnessed-deletions/<id>` of its own document. Signed by that node, as others
 * can have a document of its for theirs for a moment.
 */
const witnessedSchema = z.object({ id: ulidSchema, signature: z.string().max(200) });
const witnessedCollection = defineCollection({ name: "witnessed-deletions", schema: witnessedSchema });
/** Before what a node signs of it. */
const DOMAIN = "pi-controller deletion of a backup v1\0";
/**
 * Who has to stand behind a deletion that nobody can sign any more: other nodes, or one and the token that was revoked since. Neither a hostile
 * member nor a stolen token is enough.
 */
const WITNESSES = 2;

export interface DeletedBackupsComponents {
  readonly mesh: WritableDocument;
  readonly own: WritableDocument;
  readonly documentOf: (node: NodeId) => ReadonlyDocument;
  readonly nodes: Pick<BackupNodes, "all" | "self">;
  /** By this node's own key. */
  readonly sign: (bytes: Uint8Array) => Uint8Array;
  readonly verify: (node: NodeId, bytes: Uint8Array, signature: Uint8Array) => boolean;
  readonly now: () => number;
  readonly logger: Logger;
  /** Whether a user made this signature who may delete backups, or might when this node first asked. */
  readonly isSigned: (signature: string, digest: string) => Promise<boolean>;
  /** Whether a token made it that was revoked since, perhaps before. */
  readonly wasSigned: (signature: string, digest: string) => Promise<boolean>;
}

/** Backups that somebody has deleted: all nodes drop what they have of them, those that are away once they are back. */
export class DeletedBackups {
  readonly #components: DeletedBackupsComponents;
  /** Those that are genuine. */
  #known: ReadonlyMap<string, Deletion> = new Map();
  /** Ids of those that this process has witnessed. */
  readonly #told = new Set<string>();

  constructor(components: DeletedBackupsComponents) {
    this.#components = components;
  }

  has(id: string): boolean {
    return this.#known.has(id);
  }

  files(): readonly Deletion["files"][number][] {
    return [...this.#known.values()].flatMap(({ files }) => files);
  }

  /** Looks at what others have written, and forgets what is old. */
  async look(): Promise<void> {
    const { isSigned, logger, mesh, now, own } = this.#components;
    const deletions = mesh.collection(deletionsCollection);
    const known = new Map<string, Deletion>();
    for (const deletion of deletions.all()) {
      const { deletedAt, id, signature } = deletion;
      if (Date.parse(deletedAt) < now() - KEPT_MS) await deletions.delete(id);
      else if ((await isSigned(signature, digestOf(deletion))) || (await this.#isWitnessed(deletion)))
        known.set(id, deletion);
    }
    this.#known = known;
    try {
      for (const deletion of known.values()) await this.#witness(deletion);
      const witnessed = own.collection(witnessedCollection);
      for (const { id } of witnessed.all()) if (deletions.get(id) === undefined) await witnessed.delete(id);
    } catch (error) {
      // On a full disk the backup has to go all the same.
      logger.debug({ error }, "Could not tell other nodes yet that a backup was deleted");
    }
  }

  async #isWitnessed(deletion: Deletion): Promise<boolean> {
    const { nodes, wasSigned } = this.#components;
    const witnesses = nodes.all().filter((node) => this.#hasWitnessed(node, deletion));
    if (witnesses.length === 0) return false;
    if (witnesses.length >= WITNESSES || witnesses.includes(nodes.self)) return true;
    return wasSigned(deletion.signature, digestOf(deletion));
  }

  #hasWitnessed(node: NodeId, deletion: Deletion): boolean {
    const { documentOf, verify } = this.#components;
    const record = documentOf(node).collection(witnessedCollection).get(deletion.id);
    return (
      record !== undefined && verify(node, witnessedBytes(deletion), Buffer.from(record.signature, "base64"))
    );
  }

  /** Tells nodes that are away now, for when the user's login or token is gone. */
  async #witness(deletion: Deletion): Promise<void> {
    const { own, sign } = this.#components;
    if (this.#told.has(deletion.id)) return;
    const signature = Buffer.from(sign(witnessedBytes(deletion))).toString("base64");
    await own.collection(witnessedCollection).put(deletion.id, { id: deletion.id, signature });
    this.#told.add(deletion.id);
  }

  /** @throws MeshError PERMISSION_DENIED for somebody who cannot sign, such as a login by OpenID */
  async delete(backup: Pick<Deletion, "id" | "files">, context: CallContext): Promise<void> {
    const { mesh, now } = this.#components;
    const signature = await context.signIntent(digestOf(backup), SIGNED_FOR_MS);
    const deletedAt = new Date(now()).toISOString();
    const deletedBy = context.requester.userName;
    await mesh
      .collection(deletionsCollection)
      .put(backup.id, { ...backup, files: [...backup.files], deletedAt, deletedBy, signature });
    await this.look();
  }
}

function witnessedBytes(deletion: Deletion): Uint8Array {
  return Buffer.from(DOMAIN + digestOf(deletion));
}

function digestOf({ files, id }: Pick<Deletion, "id" | "files">): string {
  return createHash("sha256")
    .update(canonicalJson({ kind: "deletion of a backup", id, files }))
    .digest("hex");
}

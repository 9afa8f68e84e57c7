import { createHash } from "node:crypto";
import {
  canonicalJson,
  defineCollection,
  type ReadonlyDocument,
  type WritableDocument,
} from "@pi-controller/document";
import { SignedCollection, type SignedCollectionComponents } from "@pi-controller/feature/signed-collection";
import type { CallContext } from "@pi-controller/procedures";
import type { NodeClock } from "@pi-controller/runtime";
import { type NodeId, sha256Schema, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { BackupNodes } from "./ports.ts";
import { backupsCollection } from "./records.ts";

/** How long a deletion is remembered. A node that was offline for longer keeps its copies until it needs the space. */
const KEPT_MS = 366 * 24 * 3_600_000;

/**
 * A user's deletion of a backup: key `deleted-backups/<id>` of the mesh document. It is signed, because otherwise any member could
 * delete all backups.
 */
export const deletionSchema = z.object({
  id: ulidSchema,
  /** All files that belonged to the backup. */
  files: z.array(z.object({ sha256: sha256Schema, bytes: z.int().positive() })).max(200),
  deletedAt: timestampSchema,
  deletedBy: z.string().max(64),
  signature: z.string().max(8_192),
});
export type Deletion = z.infer<typeof deletionSchema>;
export const deletionsCollection = defineCollection({
  name: "deleted-backups",
  backup: { omitted: "log" },
  schema: deletionSchema,
});

/**
 * A node's statement that it verified a deletion on arrival: key `witnessed-deletions/<id>` of its own document. The node signs it,
 * because another member could briefly forge that document.
 */
const witnessedSchema = z.object({ id: ulidSchema, signature: z.string().max(200) });
const witnessedCollection = defineCollection({
  name: "witnessed-deletions",
  backup: { omitted: "log" },
  schema: witnessedSchema,
});
/** The domain separator for a witness's signature. */
const DOMAIN = "pi-controller deletion of a backup v1\0";
/**
 * The witnesses required for a deletion whose signature is no longer valid: two other nodes, or one node and the revoked
 * token. So neither a hostile member nor a stolen token is enough.
 */
const WITNESSES = 2;

export interface DeletedBackupsComponents extends SignedCollectionComponents {
  readonly own: WritableDocument;
  readonly documentOf: (node: NodeId) => ReadonlyDocument;
  readonly nodes: Pick<BackupNodes, "all" | "self">;
  /** Signs with this node's key. */
  readonly sign: (bytes: Uint8Array) => Uint8Array;
  readonly verify: (node: NodeId, bytes: Uint8Array, signature: Uint8Array) => boolean;
  readonly now: () => number;
  readonly nodeClock: Pick<NodeClock, "retentionNow">;
}

/** Tracks the backups that users have deleted. Every node drops its copies; offline nodes do so when they return. */
export class DeletedBackups {
  readonly deletions: SignedCollection<Deletion>;
  readonly #components: DeletedBackupsComponents;
  /** The verified deletions. */
  #known: ReadonlyMap<string, Deletion> = new Map();
  /** The ids of the deletions that this process has witnessed. */
  readonly #told = new Set<string>();

  constructor(components: DeletedBackupsComponents) {
    this.#components = components;
    this.deletions = new SignedCollection(components, {
      kind: "backup-deletion",
      collection: deletionsCollection,
      inReview: "persists",
      digestOf,
      parse: (deletion) => deletion,
      keyOf: ({ id }) => id,
      rightsOf: () => [{ verb: "delete", resource: "backups" }],
      describe: ({ id }) => `Deletion of the backup ${id} from every node and target`,
      // Witnesses vouch for a deletion that is known here.
      isObsolete: ({ id }) => this.has(id) || !this.#isListed(id),
    });
  }

  has(id: string): boolean {
    return this.#known.has(id);
  }

  files(): readonly Deletion["files"][number][] {
    return [...this.#known.values()].flatMap(({ files }) => files);
  }

  /** Verifies the deletions that other nodes have written, and forgets old ones. */
  async look(): Promise<void> {
    const { documents, logger, nodeClock, own } = this.#components;
    const deletions = documents.mesh.collection(deletionsCollection);
    const known = new Map<string, Deletion>();
    const { ignored, inEffect } = await this.deletions.read();
    for (const deletion of [...inEffect, ...ignored]) {
      const { deletedAt, id } = deletion;
      if (Date.parse(deletedAt) < nodeClock.retentionNow() - KEPT_MS) await deletions.delete(id);
      else if (inEffect.includes(deletion) || (await this.#isWitnessed(deletion))) known.set(id, deletion);
    }
    this.#known = known;
    try {
      for (const deletion of known.values()) await this.#witness(deletion);
      const witnessed = own.collection(witnessedCollection);
      for (const { id } of witnessed.all()) if (deletions.get(id) === undefined) await witnessed.delete(id);
    } catch (error) {
      // Even on a full disk the backup must be deleted.
      logger.debug({ error }, "Could not notify other nodes of a deleted backup yet");
    }
  }

  #isListed(id: string): boolean {
    const { documentOf, nodes } = this.#components;
    return nodes.all().some((node) => documentOf(node).collection(backupsCollection).get(id) !== undefined);
  }

  async #isWitnessed(deletion: Deletion): Promise<boolean> {
    const { nodes } = this.#components;
    const witnesses = nodes.all().filter((node) => this.#hasWitnessed(node, deletion));
    if (witnesses.length === 0) return false;
    if (witnesses.length >= WITNESSES || witnesses.includes(nodes.self)) return true;
    return (await this.deletions.problemOf(deletion)) === "credential-revoked";
  }

  #hasWitnessed(node: NodeId, deletion: Deletion): boolean {
    const { documentOf, verify } = this.#components;
    const record = documentOf(node).collection(witnessedCollection).get(deletion.id);
    return (
      record !== undefined && verify(node, witnessedBytes(deletion), Buffer.from(record.signature, "base64"))
    );
  }

  /** Vouches for a deletion, so that offline nodes accept it even after the user's login or token has ended. */
  async #witness(deletion: Deletion): Promise<void> {
    const { own, sign } = this.#components;
    if (this.#told.has(deletion.id)) return;
    const signature = Buffer.from(sign(witnessedBytes(deletion))).toString("base64");
    await own.collection(witnessedCollection).put(deletion.id, { id: deletion.id, signature });
    this.#told.add(deletion.id);
  }

  /** @throws MeshError as `SignedCollection.put` */
  async delete(backup: Pick<Deletion, "id" | "files">, context: CallContext): Promise<void> {
    const deletedAt = new Date(this.#components.now()).toISOString();
    const deletedBy = context.requester.userName;
    await this.deletions.put({ ...backup, files: [...backup.files], deletedAt, deletedBy }, context);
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

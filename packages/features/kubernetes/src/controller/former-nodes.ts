import { hash } from "node:crypto";
import { type Documents, defineCollection } from "@pi-controller/document";
import type { Clock, Logger } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import * as z from "zod";

/** Per document; the oldest records are dropped. */
const MAX_RECORDS = 256;

/** The node of a deleted object: key `kube-placement/<id>` in the document of the node that was the leader. */
const placementSchema = z.object({
  /** A hash of the cluster's id, which survives a restore, and the object's kind, namespace and name. */
  id: z.string().max(64),
  kubeName: z.string().min(1).max(253),
  /** In ms since 1970. Among the records of several leaders, the latest wins. */
  atMs: z.number(),
});
type Placement = z.infer<typeof placementSchema>;
const placements = defineCollection({
  name: "kube-placement",
  backup: { omitted: "derived" },
  schema: placementSchema,
});

export interface FormerNodesComponents {
  readonly documents: Pick<Documents, "node" | "own">;
  /** All nodes of the mesh. */
  readonly members: () => readonly NodeId[];
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Remembers the nodes of deleted objects, so that an object that is created again under its name drives the same hardware.
 * Objects are identified by `purposeFor`.
 */
export class FormerNodes {
  readonly #components: FormerNodesComponents;
  readonly #clusterId: string;

  constructor(components: FormerNodesComponents, options: { readonly clusterId: string }) {
    this.#components = components;
    this.#clusterId = options.clusterId;
  }

  /** @returns the node's name in Kubernetes */
  get(purpose: string): string | undefined {
    return this.#latest(this.#idOf(purpose))?.kubeName;
  }

  /** Never rejects, because a full disk must not keep a pin from being released. */
  async remember(purpose: string, kubeName: string): Promise<void> {
    const { clock, documents, logger } = this.#components;
    const id = this.#idOf(purpose);
    const latest = this.#latest(id);
    if (latest?.kubeName === kubeName) return;
    // The clock of the previous leader may have been ahead.
    const atMs = Math.max(clock.now(), (latest?.atMs ?? 0) + 1);
    await documents.own
      .transact((transaction) => {
        transaction.put(placements, id, { id, kubeName, atMs });
        const dropped = transaction.all(placements).toSorted(newestFirst).slice(MAX_RECORDS);
        for (const record of dropped) transaction.delete(placements, record.id);
      })
      .catch((error: unknown) =>
        logger.warn({ error, purpose }, "Could not save the node of a deleted object"),
      );
  }

  #latest(id: string): Placement | undefined {
    const { documents, members } = this.#components;
    const records = members().flatMap((node) => documents.node(node).collection(placements).get(id) ?? []);
    return records.toSorted(newestFirst)[0];
  }

  #idOf(purpose: string): string {
    return hash("sha256", `${this.#clusterId} ${purpose}`, "base64url");
  }
}

function newestFirst(a: Placement, b: Placement): number {
  return b.atMs - a.atMs;
}

// Whether each node has applied the latest version of a resource. See "Kinds that run on nodes" in resources/README.md.
import { isDeepStrictEqual } from "node:util";
import {
  type Collection,
  type CollectionDefinition,
  type Documents,
  defineCollection,
} from "@pi-controller/document";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import * as z from "zod";

const MAX_PROBLEM_LENGTH = 500;

/** Concurrent edits can have the same version, so the digest tells them apart. */
const editSchema = z.object({ version: z.int(), digest: z.string().max(64) });
export type ReportedEdit = z.infer<typeof editSchema>;

const reportSchema = z.object({
  /** The last edit that the node has applied. */
  applied: editSchema.optional(),
  /** A later edit that it could not apply. */
  failed: editSchema.extend({ problem: z.string().max(MAX_PROBLEM_LENGTH) }).optional(),
});
export type NodeReport = z.infer<typeof reportSchema>;

export type NodeStatus =
  | { readonly state: "applied" }
  | { readonly state: "pending" }
  | { readonly state: "failed"; readonly problem: string };

export interface NodeStatusComponents {
  readonly documents: {
    readonly own: Pick<Documents["own"], "collection">;
    node(node: NodeId): Pick<ReturnType<Documents["node"]>, "collection">;
  };
}

/** In each node's own document. @param resources the collection of the signed records */
export function reportsCollection(resources: { readonly name: string }): CollectionDefinition<NodeReport> {
  return defineCollection({
    name: `applied-${resources.name}`,
    backup: { omitted: "derived" },
    schema: reportSchema,
  });
}

/** The nodes' reports about one kind of resource. They are in each node's own document, where any member could forge them. */
export class NodeStatuses {
  readonly #components: NodeStatusComponents;
  readonly #definition: CollectionDefinition<NodeReport>;

  /** @param resources the collection of the signed records */
  constructor(components: NodeStatusComponents, resources: { readonly name: string }) {
    this.#components = components;
    this.#definition = reportsCollection(resources);
  }

  of(node: NodeId, key: string, { digest, version }: ReportedEdit): NodeStatus {
    const { applied, failed } = this.#reportsOf(node).get(key) ?? {};
    if (applied !== undefined && (applied.digest === digest || applied.version > version))
      return { state: "applied" };
    return failed?.digest === digest ? { state: "failed", problem: failed.problem } : { state: "pending" };
  }

  /** Whether the node has ever reported on this resource. */
  has(node: NodeId, key: string): boolean {
    return this.#reportsOf(node).get(key) !== undefined;
  }

  observe(node: NodeId, listener: () => void): Unsubscribe {
    return this.#reportsOf(node).observe(() => listener());
  }

  /** Writes this node's report, unless the document has it already. @throws MeshError as `Collection.put` */
  async publish(key: string, { applied, failed }: NodeReport): Promise<void> {
    const report = {
      ...(applied && { applied: { version: applied.version, digest: applied.digest } }),
      ...(failed && { failed: { ...failed, problem: failed.problem.slice(0, MAX_PROBLEM_LENGTH) } }),
    };
    const own = this.#components.documents.own.collection(this.#definition);
    if (!isDeepStrictEqual(own.get(key), report)) await own.put(key, report);
  }

  #reportsOf(node: NodeId): Pick<Collection<NodeReport>, "get" | "observe"> {
    return this.#components.documents.node(node).collection(this.#definition);
  }
}

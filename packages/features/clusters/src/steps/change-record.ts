import type { WritableDocument } from "@pi-controller/document";
import { k3sVersionSchema } from "@pi-controller/hosts/contract";
import { type OperationPlan, StepFailure, stepAction } from "@pi-controller/operations";
import { ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { ClustersComponents } from "../ports.ts";
import {
  adoptedClustersCollection,
  type ClusterKey,
  type ClusterRecord,
  type ClusterTemplate,
  clusterKeySchema,
  clusterRecordSchema,
  clustersCollection,
  clusterTemplateSchema,
  findCluster,
} from "../records.ts";

type RecordComponents = Pick<ClustersComponents, "documents">;

export const ENTER = "clusters.enter";
export const enteringSchema = z.object({
  record: clusterRecordSchema,
  /** The `uid` of the record that a failed creation left under this name. */
  replaces: ulidSchema.exactOptional(),
  /** The record to put back when this step is undone. */
  former: clusterRecordSchema.exactOptional(),
});

/** The kind of the operation that creates a cluster. */
export const CREATE = "clusters.create";

/** The cluster that a creation plan creates; undefined if a newer version made the plan in another format. */
export function createdBy({ steps }: Pick<OperationPlan, "steps">): ClusterRecord | undefined {
  const entry = steps.find(({ action }) => action === ENTER);
  return enteringSchema.safeParse(entry?.input).data?.record;
}

/** Writes a new cluster's record, or deletes it when undone. Nothing else writes the record until then. */
export function enterCluster({ documents: { mesh } }: RecordComponents) {
  return stepAction({
    name: ENTER,
    input: enteringSchema,
    isDone: async ({ record }) => mesh.collection(clustersCollection).get(record.id)?.uid === record.uid,
    run: ({ record, replaces }) =>
      mesh.transact((transaction) => {
        const other = transaction.get(clustersCollection, record.id);
        if (other !== undefined && other.uid !== record.uid && other.uid !== replaces) {
          throw new StepFailure(`The name ${record.id} is already taken`, {
            advice: "Choose another name.",
          });
        }
        transaction.put(clustersCollection, record.id, record);
      }),
    undo: ({ former, record }) =>
      former === undefined
        ? deleteRecord(mesh, record)
        : mesh.transact((transaction) => {
            const present = transaction.get(clustersCollection, record.id);
            if (present?.uid === record.uid) transaction.put(clustersCollection, former.id, former);
          }),
  });
}

/** Deletes a cluster's record, but not that of a newer cluster with the same name. */
export function forgetCluster({ documents: { mesh } }: RecordComponents) {
  return stepAction({
    name: "clusters.forget",
    input: z.object({ cluster: clusterKeySchema }),
    isDone: async ({ cluster }) => findCluster(mesh, cluster) === undefined,
    run: ({ cluster }) => deleteRecord(mesh, cluster),
  });
}

function deleteRecord(mesh: WritableDocument, { id, uid }: ClusterKey): Promise<void> {
  return mesh.transact((transaction) => {
    for (const collection of [clustersCollection, adoptedClustersCollection]) {
      if (transaction.get(collection, id)?.uid === uid) transaction.delete(collection, id);
    }
  });
}

const changeSchema = z.object({
  cluster: clusterKeySchema,
  version: k3sVersionSchema.optional(),
  datastore: clusterRecordSchema.shape.datastore.optional(),
});

export function noteChange({ documents }: RecordComponents) {
  return stepAction({
    name: "clusters.note",
    input: changeSchema,
    run: ({ cluster, ...change }) =>
      documents.mesh.transact((transaction) => {
        const record = transaction.get(clustersCollection, cluster.id);
        if (record?.uid !== cluster.uid) return;
        const { version = record.version, datastore = record.datastore } = change;
        transaction.put(clustersCollection, cluster.id, { ...record, version, datastore });
      }),
  });
}

/** Records a cluster's template, from which nodes that join later get theirs. */
export function noteTemplate({ documents: { mesh } }: RecordComponents) {
  const replace = (cluster: ClusterKey, next: ClusterTemplate | undefined) =>
    mesh.transact((transaction) => {
      const stored = transaction.get(clustersCollection, cluster.id);
      if (stored?.uid !== cluster.uid) return;
      const { template: _, ...record } = stored;
      transaction.put(clustersCollection, cluster.id, { ...record, ...(next && { template: next }) });
    });
  return stepAction({
    name: "clusters.note-template",
    input: z.object({
      cluster: clusterKeySchema,
      /** Each is absent for no template. */
      from: clusterTemplateSchema.optional(),
      to: clusterTemplateSchema.optional(),
    }),
    run: ({ cluster, to }) => replace(cluster, to),
    async undo({ cluster, from, to }) {
      const current = mesh.collection(clustersCollection).get(cluster.id)?.template;
      if (current?.revision === to?.revision) await replace(cluster, from);
    },
  });
}

import type { WritableDocument } from "@pi-controller/document";
import type { BackupPart } from "@pi-controller/feature/backup";
import * as z from "zod";
import { type ClusterRecord, clusterRecordSchema, clustersCollection } from "./records.ts";

/** The records of all clusters. Their nodes are not saved, since each node records its own membership. */
export function clustersBackupPart(mesh: WritableDocument): BackupPart<readonly ClusterRecord[]> {
  return {
    name: "clusters",
    description: "Settings of clusters",
    schema: z.array(clusterRecordSchema),
    save: () => mesh.collection(clustersCollection).all(),
    restore: (records) =>
      mesh.transact((transaction) => {
        for (const record of records) transaction.put(clustersCollection, record.id, record);
      }),
  };
}

import type { WritableDocument } from "@pi-controller/document";
import type { FileStore } from "@pi-controller/files";
import type { UploadedFile } from "@pi-controller/procedures/upload";
import { MAX_CLUSTER_FILE_BYTES } from "../contract/index.ts";
import { ageHeader, MAX_HEADER_BYTES } from "../format/age.ts";
import type { BackupNodes } from "../ports.ts";
import type { ListedCluster } from "./cluster-directory.ts";
import { type ClusterBackupRecord, type ClusterFile, clusterBackupsCollection } from "./records.ts";

export interface StoreUploadComponents {
  readonly own: WritableDocument;
  readonly files: Pick<FileStore, "add" | "remove">;
  readonly nodes: Pick<BackupNodes, "self">;
  readonly newId: () => string;
  readonly now: () => number;
}

const UPLOADED =
  "This backup was uploaded, and cannot be verified until it is decrypted with its emergency kit's key";

/** Stores a cluster backup that a user uploads. @throws MeshError INVALID_ARGUMENT if the file is not a backup */
export async function storeUpload(
  { files, newId, nodes, now, own }: StoreUploadComponents,
  cluster: string,
  { bytes, content }: UploadedFile,
): Promise<ListedCluster> {
  const file = await storeWithHeader(files, content, {
    signal: new AbortController().signal,
    ...(bytes === undefined ? {} : { bytes }),
  });
  const at = new Date(now()).toISOString();
  const record: ClusterBackupRecord = {
    ...{ id: newId(), backup: null, cluster, record: null, datastore: null, madeAt: at },
    ...{ file, recipient: null, objects: null },
    trial: { state: "skipped", at, problem: UPLOADED },
  };
  await own.collection(clusterBackupsCollection).put(record.id, record);
  return { ...record, node: nodes.self };
}

/** Stores a binary age file from a stream, and extracts its header. Throws as `FileStore.add` and `ageHeader`. */
export async function storeWithHeader(
  files: Pick<FileStore, "add">,
  content: AsyncIterable<Uint8Array>,
  { bytes, signal }: { readonly bytes?: number; readonly signal: AbortSignal },
): Promise<ClusterFile> {
  let header: Uint8Array | undefined;
  const remembering = async function* () {
    let start = Buffer.alloc(0);
    for await (const chunk of content) {
      if (header === undefined) {
        start = Buffer.concat([start, chunk]);
        if (start.length >= MAX_HEADER_BYTES) header = ageHeader(start);
      }
      yield chunk;
    }
    header ??= ageHeader(start);
  };
  const expected = { maxBytes: MAX_CLUSTER_FILE_BYTES, ...(bytes === undefined ? {} : { bytes }) };
  const stored = await files.add(remembering(), expected, { signal });
  return { ...stored, header: Buffer.from(header ?? []).toString("base64") };
}

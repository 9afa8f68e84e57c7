import { encodeJson } from "@pi-controller/mesh";
import type { Logger } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import type { Replica } from "./commit/replica.ts";
import { type DocumentSet, meshReplica, type NodeReplica, nodeReplica } from "./document-set.ts";
import { versionSchema } from "./generations.ts";
import { generationOf, MESH_LOG, parseNodeLog } from "./names.ts";
import { type LogChange, STORAGE_LOG, type Store } from "./store/store.ts";

const storageSchema = z.object({
  /** Set while this node's document has not been compared with another node's copy since it was last written. */
  unchecked: z
    .object({
      /** The last version that other nodes may have been given. */
      own: versionSchema.optional(),
      /** Whether the store began empty, although other nodes may have this node's document. */
      wasEmpty: z.boolean().optional(),
    })
    .optional(),
});

/** The store's metadata. */
export type StorageState = z.infer<typeof storageSchema>;

export interface LoadedDocuments extends StorageState {
  /** `new`: the store was empty. `recovered`: it was damaged and has been moved aside. */
  readonly origin: "existing" | "new" | "recovered";
  readonly mesh: Replica;
  readonly nodes: readonly { readonly node: NodeId; readonly held: NodeReplica }[];
}

export function storageChange(state: StorageState): LogChange {
  return { kind: "replace", log: STORAGE_LOG, entry: encodeJson(state) };
}

/**
 * Opens the store and reads all documents.
 *
 * @param options `recover`: move a damaged store aside and start empty; `newState`: the metadata for an empty store;
 * `suffix`: names the moved store
 * @throws MeshError DATA_LOSS if the store is damaged and `recover` is off, and any error from the store
 */
export async function loadDocuments(
  { store, logger }: { store: Store; logger: Logger },
  options: { recover: boolean; newState: StorageState; suffix: () => string },
): Promise<LoadedDocuments> {
  const begin = async (origin: "new" | "recovered"): Promise<LoadedDocuments> => {
    const state = options.newState;
    await store.write([storageChange(state)]);
    return { ...state, origin, mesh: meshReplica(), nodes: [] };
  };
  try {
    await store.open();
    return (await readAll(store)) ?? (await begin("new"));
  } catch (error) {
    if (!(error instanceof MeshError) || error.code !== "DATA_LOSS") throw error;
    if (!options.recover) {
      throw new MeshError(
        "DATA_LOSS",
        `${error.message}. Start once with --recover to move it aside and restore the data from other nodes`,
        { ...error.details, cause: error },
      );
    }
    const movedTo = await store.setAside(options.suffix());
    logger.warn(
      { error, movedTo },
      "Moved the damaged document store aside; restoring its data from other nodes",
    );
    return await begin("recovered");
  }
}

/**
 * Installs the stored node documents. If a node has two generations, keeps the announced or else the newer
 * one.
 */
export async function takeNodes(
  { set, store }: { set: DocumentSet; store: Store },
  self: NodeId,
  { nodes }: LoadedDocuments,
): Promise<void> {
  const ascending = [...nodes].sort((a, b) => generationOf(a.held.guid) - generationOf(b.held.guid));
  const superfluous: string[] = [];
  for (const { node, held } of ascending) {
    const other = set.nodes.get(node);
    if (other !== undefined && other.guid === set.announced(node)?.guid) {
      superfluous.push(held.replica.log);
      continue;
    }
    if (other !== undefined) superfluous.push(other.replica.log);
    set.setNode(node, held);
  }
  // Iterate over a copy, because the loop removes nodes.
  for (const [node, { replica }] of Array.from(set.nodes)) {
    if (node === self || set.isAnnounced(node)) continue;
    superfluous.push(replica.log);
    set.setNode(node, undefined);
  }
  if (superfluous.length > 0) await store.write(superfluous.map((log) => ({ kind: "drop", log })));
}

async function readAll(store: Store): Promise<LoadedDocuments | undefined> {
  const mesh = meshReplica();
  const nodes: { node: NodeId; held: NodeReplica }[] = [];
  let state: StorageState | undefined;
  let isEmpty = true;
  for await (const { log, entries } of store.read()) {
    isEmpty = false;
    if (log === STORAGE_LOG) {
      state = readState(entries);
    } else if (log === MESH_LOG) {
      loadChecked(mesh, entries);
    } else {
      const name = parseNodeLog(log);
      if (name === undefined) throw new MeshError("DATA_LOSS", `The store contains an unknown log: ${log}`);
      const held = nodeReplica(name.id, name.guid);
      loadChecked(held.replica, entries);
      // At once, so that a large mesh never has all its Y.Docs in memory.
      held.replica.document.rest();
      nodes.push({ node: name.id, held });
    }
  }
  if (isEmpty) return undefined;
  if (state === undefined) throw new MeshError("DATA_LOSS", "The store's metadata is missing");
  return { ...state, origin: "existing", mesh, nodes };
}

function readState([entry]: readonly Uint8Array[]): StorageState {
  try {
    return storageSchema.parse(JSON.parse(new TextDecoder().decode(entry)));
  } catch (error) {
    throw new MeshError("DATA_LOSS", "The store's metadata cannot be read", { cause: error });
  }
}

function loadChecked(replica: Replica, entries: readonly Uint8Array[]): void {
  try {
    replica.load(entries);
  } catch (error) {
    throw new MeshError("DATA_LOSS", `The document ${replica.log} cannot be read`, { cause: error });
  }
  if (!replica.document.isComplete()) {
    throw new MeshError("DATA_LOSS", `The document ${replica.log} is incomplete`);
  }
}

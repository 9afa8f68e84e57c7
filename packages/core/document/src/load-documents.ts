import { encodeJson } from "@pi-controller/mesh";
import type { Logger } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { joined, type Unchecked, uncheckedSchema } from "./author.ts";
import type { Replica } from "./commit/replica.ts";
import { type DocumentSet, meshReplica, type NodeReplica, nodeReplica } from "./document-set.ts";
import { epochSchema, generationOf, MESH_LOG, parseNodeLog, STORAGE_LOG } from "./names.ts";
import type { LogChange, Store } from "./store/store.ts";

const storageSchema = z.object({
  epoch: epochSchema,
  /** The number of epochs this peer has had. Older versions do not store it. */
  ordinal: z.int().nonnegative().default(0),
  /** Cumulative: adds to the values in earlier entries. */
  unchecked: uncheckedSchema.optional(),
});

type StoreEpoch = z.infer<typeof storageSchema>;

export interface LoadedDocuments extends StoreEpoch {
  /** `new`: the store was empty. `recovered`: it was damaged and has been moved aside. */
  readonly origin: "existing" | "new" | "recovered";
  readonly mesh: Replica;
  readonly nodes: readonly { readonly node: NodeId; readonly held: NodeReplica }[];
}

export function epochChange(epoch: StoreEpoch): LogChange {
  return { kind: "replace", log: STORAGE_LOG, entry: encodeJson(epoch) };
}

/**
 * The store change that records more unchecked writes.
 *
 * @param epoch the store's epoch, unless the accompanying `changes` set a new one
 */
export function uncheckedChange(
  epoch: StoreEpoch,
  unchecked: Unchecked,
  changes: readonly LogChange[],
): LogChange {
  const changed = changes.findLast((change) => change.log === STORAGE_LOG && change.kind !== "drop");
  const { epoch: name, ordinal } =
    changed === undefined || changed.kind === "drop" ? epoch : readEpoch([changed.entry]);
  return { kind: "append", log: STORAGE_LOG, entry: encodeJson({ epoch: name, ordinal, unchecked }) };
}

/**
 * Opens the store and reads all documents. A new store is assigned an epoch.
 *
 * @param options `recover`: move a damaged store aside and start empty; `newEpoch` and `ordinal`: the epoch
 * for a new store; `suffix`: names the moved store
 * @throws MeshError DATA_LOSS if the store is damaged and `recover` is off, and any error from the store
 */
export async function loadDocuments(
  { store, logger }: { store: Store; logger: Logger },
  options: { recover: boolean; newEpoch: () => string; ordinal: number; suffix: () => string },
): Promise<LoadedDocuments> {
  const { ordinal } = options;
  const begin = async (origin: "new" | "recovered"): Promise<LoadedDocuments> => {
    // If this peer had an earlier epoch, others may still hold its writes.
    const unchecked = origin === "new" && ordinal <= 1 ? undefined : { meshKeys: [], ownKeys: [] };
    const epoch = { epoch: options.newEpoch(), ordinal, unchecked };
    await store.write([epochChange(epoch)]);
    return { ...epoch, origin, mesh: meshReplica(), nodes: [] };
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
  let epoch: StoreEpoch | undefined;
  let isEmpty = true;
  for await (const { log, entries } of store.read()) {
    isEmpty = false;
    if (log === STORAGE_LOG) {
      epoch = readEpoch(entries);
    } else if (log === MESH_LOG) {
      loadChecked(mesh, () => mesh.load(entries));
    } else {
      const name = parseNodeLog(log);
      if (name === undefined)
        throw new MeshError("DATA_LOSS", `The store has a log that no peer wrote: ${log}`);
      const held = nodeReplica(name.id, name.guid);
      loadChecked(held.replica, () => held.replica.loadResting(entries));
      nodes.push({ node: name.id, held });
    }
  }
  if (isEmpty) return undefined;
  if (epoch === undefined) throw new MeshError("DATA_LOSS", "The store has lost its epoch");
  return { ...epoch, origin: "existing", mesh, nodes };
}

function readEpoch(entries: readonly Uint8Array[]): StoreEpoch {
  try {
    const read = entries.map((entry) => storageSchema.parse(JSON.parse(new TextDecoder().decode(entry))));
    const { epoch, ordinal } = storageSchema.parse(read.at(-1));
    return { epoch, ordinal, unchecked: joined(read.map(({ unchecked }) => unchecked)) };
  } catch (error) {
    throw new MeshError("DATA_LOSS", "The store's epoch cannot be read", { cause: error });
  }
}

function loadChecked(replica: Replica, load: () => void): void {
  try {
    load();
  } catch (error) {
    throw new MeshError("DATA_LOSS", `The document ${replica.log} cannot be read`, { cause: error });
  }
  if (!replica.document.isComplete()) {
    throw new MeshError("DATA_LOSS", `The document ${replica.log} has lost a part`);
  }
}

// Collects the job directories of all nodes for a backup. One that cannot be saved is named, and never prevents the backup.
import type { MeshContext } from "@pi-controller/feature";
import { askPeer } from "@pi-controller/mesh";
import { whileAlive } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import { MAX_SAVED_DIRECTORIES_BYTES } from "../contract/file-limits.ts";
import {
  archiveMethod,
  nameOf,
  publishedDirectories,
  type SavedDirectory,
  usedMethod,
} from "./backup-part.ts";
import { partsOf } from "./job-directories.ts";
import type { OwnArchives } from "./own-archives.ts";

type Context = Pick<MeshContext, "clock" | "documents" | "logger" | "membership" | "network" | "nodes">;
type Own = Pick<OwnArchives, "pack" | "used">;

const ANSWER_WITHIN_MS = 15_000;
/** For a node that is not known to have any files, and so must not hold up the backup if it hangs. */
const BRIEFLY_MS = 2_000;
/** No further archive is requested after this time. */
const COLLECT_WITHIN_MS = 120_000;

export async function saveDirectories(context: Context, own: Own): Promise<SavedDirectory[] | undefined> {
  const { clock, logger, nodes } = context;
  const deadlineMs = clock.monotonic() + COLLECT_WITHIN_MS;
  const lists = await Promise.all(nodes.all().map((node) => listAt(context, own, node)));
  let saved = lists.flatMap(({ unread }) => unread);
  // One at a time, so that memory never holds much more than the limit.
  for (const { keys, node } of lists) {
    for (const key of keys) {
      const content = clock.monotonic() < deadlineMs ? await contentOf(context, own, { key, node }) : {};
      saved = withinLimit([...saved, { job: partsOf(key).name, nodeName: nodes.nameOf(node), ...content }]);
    }
  }
  const unsaved = saved.filter(({ files }) => files === undefined).map(nameOf);
  if (unsaved.length > 0) logger.warn({ directories: unsaved }, "The backup lacks the files of some jobs");
  return saved.length === 0 ? undefined : saved;
}

async function listAt(
  { documents, logger, membership, network, nodes }: Context,
  own: Own,
  node: NodeId,
): Promise<{ readonly node: NodeId; readonly keys: string[]; readonly unread: SavedDirectory[] }> {
  const published = publishedDirectories(documents, node, nodes.nameOf(node));
  const timeoutMs = published.length === 0 ? BRIEFLY_MS : ANSWER_WITHIN_MS;
  try {
    const keys = await (node === nodes.self
      ? own.used()
      : whileAlive(membership, node, (signal) =>
          askPeer(network, node, usedMethod, {}, { signal, timeoutMs }),
        ));
    return { node, keys, unread: [] };
  } catch (error) {
    logger.info({ error, node: nodes.nameOf(node) }, "Could not list a node's job directories");
    return { node, keys: [], unread: published };
  }
}

async function contentOf(
  { logger, membership, network, nodes }: Context,
  own: Own,
  { key, node }: { readonly key: string; readonly node: NodeId },
): Promise<Pick<SavedDirectory, "files" | "isTooLarge">> {
  try {
    const archive = await (node === nodes.self
      ? own.pack(key, node)
      : whileAlive(membership, node, (signal) =>
          askPeer(network, node, archiveMethod, { key }, { signal, timeoutMs: ANSWER_WITHIN_MS }),
        ));
    return archive === null ? { isTooLarge: true } : { files: { node, key, archive } };
  } catch (error) {
    logger.warn({ directory: key, error, node: nodes.nameOf(node) }, "Could not read a job's directory");
    return {};
  }
}

/** Leaves out the files of the largest directories. */
function withinLimit(all: readonly SavedDirectory[]): SavedDirectory[] {
  const bytesOf = ({ files }: SavedDirectory) => Buffer.byteLength(files?.archive.ciphertext ?? "", "base64");
  let leftBytes = MAX_SAVED_DIRECTORIES_BYTES;
  return all
    .toSorted((one, other) => bytesOf(one) - bytesOf(other))
    .map((each) => {
      leftBytes -= bytesOf(each);
      return leftBytes >= 0 ? each : { job: each.job, nodeName: each.nodeName, isTooLarge: true };
    });
}

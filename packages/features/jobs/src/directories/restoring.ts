// Sends the saved job directories to the nodes that take the place of theirs.
import { hash } from "node:crypto";
import type { Difference, PartComparison, PartRestoreRequest } from "@pi-controller/feature/backup";
import { openData } from "@pi-controller/feature/secrets";
import type { NodeId } from "@pi-controller/schema";
import { REPLACED_FILES } from "../root/archives.ts";
import { nameOf, restoreAtNode, type SavedDirectory, whyUnsaved } from "./backup-part.ts";

/** In base64, it still fits into a call. */
const PIECE_BYTES = 360 * 1024;
const CHANGE = `Restore its files. If it has others, move those into ${REPLACED_FILES}, and stop its run`;

/** Lists every saved directory, because only its node can compare the files. */
export function compareDirectories(
  saved: readonly SavedDirectory[],
  request: PartRestoreRequest,
): PartComparison {
  const { occasion } = request;
  // The machines still have their files.
  if (occasion === "new-keys" || occasion === "old-card") return { names: [], differences: [] };
  // Jobs of several users may have had the same name.
  const byName = Map.groupBy(saved, nameOf);
  const differences = [...byName].flatMap(
    ([name, namesakes]) => differenceOf(name, namesakes, request) ?? [],
  );
  return { names: [...byName.keys()], differences };
}

function differenceOf(
  name: string,
  namesakes: readonly SavedDirectory[],
  request: PartRestoreRequest,
): Difference | undefined {
  const [first] = namesakes;
  if (first === undefined) return undefined;
  const impossible = (problem: string): Difference => ({ name, change: CHANGE, problem });
  const saved = namesakes.flatMap(({ files }) => files ?? []);
  // A recovery names these in a remark instead.
  if (saved[0] === undefined)
    return request.occasion === undefined ? impossible(whyUnsaved(first)) : undefined;
  const node = request.successorOf(saved[0].node, first.nodeName);
  if (node === undefined)
    return impossible(
      `${first.nodeName} is no longer in the mesh. Give its name to the node that should get the files, and try again. You can change the name back afterwards`,
    );
  const opened = saved.flatMap(({ archive: sealed, key }) => {
    const archive = openData(request.secrets, sealed);
    return archive ? [{ archive, key, node }] : [];
  });
  if (opened.length < saved.length)
    return impossible("The backup lacks the key to its files. Try an earlier one");
  async function apply(): Promise<void> {
    for (const each of opened) await send(request, each);
  }
  return { name, change: CHANGE, apply };
}

async function send(
  { calls, context }: PartRestoreRequest,
  { archive, ...place }: { readonly archive: Buffer; readonly key: string; readonly node: NodeId },
): Promise<void> {
  for (let offset = 0; offset < archive.length; offset += PIECE_BYTES) {
    const end = offset + PIECE_BYTES;
    const sha256 = end < archive.length ? undefined : hash("sha256", archive);
    const piece = archive.toString("base64", offset, end);
    await calls.call(restoreAtNode, { ...place, offset, piece, sha256 }, context);
  }
}

// Sends an app's data while it runs, and the difference once it has stopped. It writes nothing, since the disk may be full.
import { dirname } from "node:path";
import { type Clock, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { BatchWriter } from "../../transfer/bulk-streams.ts";
import { requestTo } from "../../transfer/client.ts";
import { PASSES } from "../../transfer/relay.ts";
import type { Endpoint } from "../../transfer/transfers.ts";
import { type AppData, flush, type Part } from "../app-data.ts";
import { EXACT_COPY, responseTo, transferError } from "../transfer.ts";
import { encodeHead, type Send } from "./frames.ts";
import { LargeFiles } from "./large-files.ts";
import { changedPaths, ctimeOf, type Listing, list, pathIn } from "./listing.ts";
import { withProgram } from "./programs.ts";
import { filterArchive, type Member } from "./tar-filter.ts";

/** Longer than a step of the file system's clock. */
const TICK_MS = { fine: 30, coarse: 2_100 };

export interface SenderComponents {
  readonly clock: Clock;
  readonly data: AppData;
  /** Called between the passes. @throws MeshError if the app could start again */
  readonly requireHeld: () => Promise<void>;
}

interface SentPart {
  /** Those that the archive lacked have an empty stamp. */
  readonly entries: Listing["entries"];
  readonly large: LargeFiles;
}

/** @param endpoint a `twoPassRelay`. @throws MeshError */
export async function sendData(
  components: SenderComponents,
  endpoint: Endpoint,
  signal: AbortSignal,
): Promise<void> {
  const { data, requireHeld } = components;
  const sent = new Map<string, SentPart>();
  await sendPass(data, { endpoint, signal, path: PASSES.first }, async (send, part) => {
    sent.set(part.name, await sendAll(components, send, part));
  });
  await requireHeld();
  signal.throwIfAborted();
  await data.stop();
  await sendPass(data, { endpoint, signal, path: PASSES.last }, (send, part) =>
    sendDifference(send, part, sent.get(part.name) ?? { entries: new Map(), large: new LargeFiles() }),
  );
}

async function sendPass(
  data: AppData,
  {
    endpoint,
    ...options
  }: { readonly endpoint: Endpoint; readonly path: string; readonly signal: AbortSignal },
  sendPart: (send: Send, part: Part) => Promise<void>,
): Promise<void> {
  const [parts] = await Promise.all([data.parts("move"), data.requirePresent?.()]);
  const request = requestTo(endpoint, { ...options, method: "PUT" }).on("error", () => undefined);
  // The listener waits only a minute for headers, and listing a large folder takes longer.
  request.flushHeaders();
  const writer = new BatchWriter(request);
  const send: Send = async (message, body) => {
    await writer.write(encodeHead(message, body?.length ?? 0));
    if (body !== undefined) await writer.write(body);
  };
  const sendParts = async (): Promise<void> => {
    for (const part of parts) {
      await send({ kind: "part", name: part.name, excluded: [...(part.excluded ?? [])] });
      await sendPart(send, part);
    }
    // A disk that went missing meanwhile looks like an empty folder.
    await Promise.all([data.requirePresent?.(), requireNoWriters(data, parts)]);
    await send({ kind: "done" });
    writer.end();
  };
  try {
    await Promise.all([responseTo(request), sendParts()]);
  } catch (error) {
    throw transferError(error);
  } finally {
    request.destroy();
  }
}

/** The plan has checked this too, but that may be hours ago. */
async function requireNoWriters(data: AppData, parts: readonly Part[]): Promise<void> {
  const writers = (await data.writersOf?.(parts)) ?? [];
  if (writers.length === 0) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `Other containers can write to the app's data. Stop them for the move: ${writers.join(", ")}`,
  );
}

async function sendAll({ clock, data }: SenderComponents, send: Send, part: Part): Promise<SentPart> {
  const { entries, isCoarse } = await list(part, true);
  // From here on, every write changes a stamp. One through a memory map does so only if its page was clean.
  await sleep(clock, isCoarse ? TICK_MS.coarse : TICK_MS.fine);
  await flush(data.access, part.path);
  const sent = { entries, large: new LargeFiles() };
  const unsent = new Set<string>();
  for (const [path, entry] of entries) {
    if (entry.kind === "large") await sent.large.send(send, pathIn(part.path, path), entry);
    else unsent.add(path);
  }
  // The app may rename a folder, or replace it with a link. Then tar misses files whose stamps stay the same, or reads others.
  const isAsListed = ({ ctime, isFolder, path, target }: Member): boolean => {
    const entry = entries.get(path);
    if (entry === undefined || ctimeOf(entry) !== ctime || isFolder !== (entry.kind === "folder"))
      return false;
    return (target === undefined || !unsent.has(target)) && unsent.delete(path);
  };
  await sendArchive(send, { folder: part.path, isLive: true, isWanted: isAsListed }, [...unsent]);
  for (const [path, entry] of entries) if (unsent.has(path)) entries.set(path, { ...entry, stamp: "" });
  await send({ kind: "end" });
  return sent;
}

/** The receiver builds a new tree from the changed entries, and moves the others into it. So deletions need no message. */
async function sendDifference(send: Send, part: Part, { entries: before, large }: SentPart): Promise<void> {
  const { digest, entries } = await list(part);
  for (const [path, entry] of entries)
    if (entry.kind === "large") await large.send(send, pathIn(part.path, path), entry);
  const changed = changedPaths(before, entries);
  // Files keep their stamps when a folder around them is renamed.
  const byStamp = new Map<string, string>();
  for (const [path, { kind, stamp }] of before) if (kind === "other") byStamp.set(stamp, path);
  const archived: string[] = [];
  const reused: { from: number | string; to: string; isLinked: boolean }[] = [];
  for (const [to, entry] of entries) {
    if (!changed.has(dirname(to))) continue;
    const from = changed.has(to) ? (large.idOf(entry) ?? byStamp.get(entry.stamp)) : to;
    if (from === undefined) archived.push(to);
    else reused.push({ from, to, isLinked: entry.isLinked });
  }
  await sendArchive(send, { folder: part.path, isLive: false, isWanted: () => true }, archived);
  // Hard links come first, while the folders with their other names are still in the old tree.
  for (const each of reused.toSorted((one, other) => Number(other.isLinked) - Number(one.isLinked)))
    await send({ kind: "reuse", ...each });
  await send({ kind: "end", digest });
}

interface Archive {
  readonly folder: string;
  readonly isLive: boolean;
  readonly isWanted: (member: Member) => boolean;
}

async function sendArchive(
  send: Send,
  { isWanted, ...source }: Archive,
  paths: readonly string[],
): Promise<void> {
  const flags = [
    "--create",
    "--format=posix",
    "--sparse",
    "--no-recursion",
    "--null",
    "--no-unquote",
    "--files-from=-",
  ];
  await withProgram({ ...source, command: ["tar", ...EXACT_COPY, ...flags] }, async ({ stdin, stdout }) => {
    stdin.end(paths.map((path) => (path === "." ? ".\0" : `./${path}\0`)).join(""), "latin1");
    for await (const chunk of filterArchive(stdout, isWanted)) await send({ kind: "tar" }, chunk);
  });
  await send({ kind: "tar" });
}

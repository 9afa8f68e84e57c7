// Sends an app's data while it runs, and the difference once it has stopped. It writes nothing, since the disk may be full.
import { once } from "node:events";
import { dirname } from "node:path";
import { type Clock, sleep } from "@pi-controller/runtime";
import { requestTo } from "../../transfer/client.ts";
import { PASSES } from "../../transfer/relay.ts";
import type { Endpoint } from "../../transfer/transfers.ts";
import { type AppData, flush, type Part } from "../app-data.ts";
import { EXACT_COPY, responseTo, transferError } from "../archive.ts";
import { encodeFrame, type Send } from "./frames.ts";
import { LargeFiles } from "./large-files.ts";
import { changedPaths, type Listing, list, pathIn } from "./listing.ts";
import { withProgram } from "./programs.ts";

/** Longer than a step of the file system's clock. */
const TICK_MS = { fine: 30, coarse: 2_100 };

export interface SenderComponents {
  readonly clock: Clock;
  readonly data: AppData;
  /** Called between the passes. @throws MeshError if the app could start again */
  readonly requireHeld: () => Promise<void>;
}

interface SentPart {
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
  await data.requirePresent?.();
  const parts = await data.parts("move");
  const closed = new AbortController();
  const request = requestTo(endpoint, { ...options, method: "PUT" })
    .on("error", () => undefined)
    .on("close", () => closed.abort());
  const send: Send = async (message, body) => {
    closed.signal.throwIfAborted();
    if (request.writableNeedDrain) await once(request, "drain", { signal: closed.signal });
    request.write(encodeFrame(message, body));
  };
  const sendParts = async (): Promise<void> => {
    for (const part of parts) {
      await send({ kind: "part", name: part.name, excluded: [...(part.excluded ?? [])] });
      await sendPart(send, part);
    }
    // A disk that went missing meanwhile looks like an empty folder.
    await data.requirePresent?.();
    request.end(encodeFrame({ kind: "done" }));
  };
  try {
    await Promise.all([responseTo(request), sendParts()]);
  } catch (error) {
    throw transferError(error);
  } finally {
    request.destroy();
  }
}

async function sendAll({ clock, data }: SenderComponents, send: Send, part: Part): Promise<SentPart> {
  const { entries, isCoarse } = await list(part, true);
  // From here on, every write changes a stamp. One through a memory map does so only if its page was clean.
  await sleep(clock, isCoarse ? TICK_MS.coarse : TICK_MS.fine);
  await flush(data.access, part.path);
  const sent = { entries, large: new LargeFiles() };
  await sendLarge(send, part, sent);
  const paths = [...entries.keys()].filter((path) => entries.get(path)?.kind !== "large");
  await sendArchive(send, { folder: part.path, isLive: true }, paths);
  await send({ kind: "end" });
  return sent;
}

/** The receiver builds a new tree from the changed entries, and moves the others into it. So deletions need no message. */
async function sendDifference(send: Send, part: Part, { entries: before, large }: SentPart): Promise<void> {
  const { digest, entries } = await list(part);
  await sendLarge(send, part, { entries, large });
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
  await sendArchive(send, { folder: part.path, isLive: false }, archived);
  // Hard links come first, while the folders with their other names are still in the old tree.
  for (const each of reused.toSorted((one, other) => Number(other.isLinked) - Number(one.isLinked)))
    await send({ kind: "reuse", ...each });
  await send({ kind: "end", digest });
}

async function sendLarge(send: Send, part: Part, { entries, large }: SentPart): Promise<void> {
  for (const [path, entry] of entries)
    if (entry.kind === "large") await large.send(send, pathIn(part.path, path), entry);
}

async function sendArchive(
  send: Send,
  source: { readonly folder: string; readonly isLive: boolean },
  paths: readonly string[],
): Promise<void> {
  const flags = ["--create", "--sparse", "--no-recursion", "--null", "--no-unquote", "--files-from=-"];
  await withProgram({ ...source, command: ["tar", ...EXACT_COPY, ...flags] }, async ({ stdin, stdout }) => {
    stdin.end(paths.map((path) => (path === "." ? ".\0" : `./${path}\0`)).join(""), "latin1");
    for await (const chunk of stdout as AsyncIterable<Buffer>) await send({ kind: "tar" }, chunk);
  });
  await send({ kind: "tar" });
}

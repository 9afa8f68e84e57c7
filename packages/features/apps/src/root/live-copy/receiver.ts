// Receives both passes of a move. The sender is not trusted, so each archive goes into an empty folder, and no link is followed.
import type { Stats } from "node:fs";
import { constants, link, lstat, lutimes, mkdir, mkdtemp, open, realpath, rename } from "node:fs/promises";
import { dirname } from "node:path";
import { pipeline } from "node:stream/promises";
import { runChecked } from "@pi-controller/hosts";
import { writeAndWait } from "../../transfer/bulk-streams.ts";
import { requestTo } from "../../transfer/client.ts";
import { PASSES } from "../../transfer/relay.ts";
import type { Endpoint } from "../../transfer/transfers.ts";
import { type AppData, flush, type Part } from "../app-data.ts";
import { type KeptLabel, type KeptSummary, keep, withScratch } from "../kept.ts";
import { scratchFor } from "../stores.ts";
import { EXACT_COPY, responseTo, transferError } from "../transfer.ts";
import { type Frame, FrameReader } from "./frames.ts";
import { list, pathIn } from "./listing.ts";
import { withProgram } from "./programs.ts";

const EXTRACT = [
  "tar",
  ...EXACT_COPY,
  "--extract",
  "--same-permissions",
  "--ignore-zeros",
  "--warning=none",
] as const;

/**
 * Receives an app's data as kept data, each part on its own disk. A transfer that breaks off leaves nothing behind.
 *
 * @throws MeshError
 */
export function receiveData(
  data: AppData,
  endpoint: Endpoint,
  label: KeptLabel,
  signal: AbortSignal,
): Promise<KeptSummary> {
  const folders = new Map<string, string>();
  const receivePass = async (pass: keyof typeof PASSES): Promise<Part[]> => {
    const request = requestTo(endpoint, { method: "GET", path: PASSES[pass], signal }).on(
      "error",
      () => undefined,
    );
    try {
      const frames = new FrameReader(await responseTo(request.end()));
      const parts: Part[] = [];
      let next = await frames.read("part", "done");
      for (; next.kind === "part"; next = await frames.read("part", "done")) {
        const { excluded, name } = next;
        const folder = folders.get(name) ?? (await scratchFor(data, name));
        folders.set(name, folder);
        await receivePart({ data, frames, folder: await realpath(folder) }, name, pass);
        parts.push({ name, excluded, path: `${folder}/${pass}` });
      }
      await frames.finish();
      return parts;
    } catch (error) {
      throw transferError(error);
    } finally {
      request.destroy();
    }
  };
  return withScratch(data, async () => {
    await receivePass("first");
    // Otherwise the disk would catch up while the app is down.
    await flush(data.access, ...folders.values());
    return keep(data, await receivePass("last"), label);
  });
}

interface Arrival {
  readonly data: AppData;
  readonly frames: FrameReader;
  /** The real path of the part's scratch folder. It has a tree for each pass, and the large files by id. */
  readonly folder: string;
}

async function receivePart(arrival: Arrival, name: string, pass: keyof typeof PASSES): Promise<void> {
  const { folder, frames } = arrival;
  const path = `${folder}/${pass}`;
  await mkdir(path);
  let frame = await frames.read("large", "tar");
  for (; frame.kind === "large"; frame = await frames.read("large", "tar"))
    await receiveLarge(arrival, frame);
  const start = frame;
  await withProgram({ command: EXTRACT, folder: path }, async ({ stdin }) => {
    for (let piece = start; piece.body.length > 0; piece = await frames.read("tar"))
      await writeAndWait(stdin, piece.body);
    stdin.end();
  });
  if (pass === "first") await frames.read("end");
  else if ((await reuseEntries(arrival)) !== (await list({ name, path })).digest)
    throw new Error(`the copy of ${name} differs from the original`);
}

async function receiveLarge(
  { data, folder, frames }: Arrival,
  { id, size }: Extract<Frame, { kind: "large" }>,
): Promise<void> {
  const path = `${folder}/${id}`;
  const file = await open(path, constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW, 0o600);
  let header: Buffer | undefined;
  try {
    await file.truncate(size);
    while (header === undefined) {
      const frame = await frames.read("block", "header");
      const { body } = frame;
      if (frame.kind === "header") header = body;
      else
        for (let done = 0; done < body.length;)
          done += (await file.write(body, done, body.length - done, frame.offset + done)).bytesWritten;
    }
  } finally {
    await file.close();
  }
  // The header becomes an empty file, whose attributes cp can copy.
  const model = await mkdtemp(`${folder}/model-`);
  await withProgram({ command: [...EXTRACT, "--pax-option=size:=0"], folder: model }, ({ stdin }) =>
    pipeline([header], stdin),
  );
  if (!(await lstat(`${model}/file`)).isFile()) throw new Error("a file's header is invalid");
  await runChecked(data.access, "cp", ["--attributes-only", "--preserve=all", "--", `${model}/file`, path]);
}

/** Completes the last tree with entries that have arrived earlier. @returns the sender's digest */
async function reuseEntries({ folder, frames }: Arrival): Promise<string | undefined> {
  const parents = new Map<string, Stats>();
  // One check is enough, because renaming cannot put a link in the place of a folder.
  const checked = new Set<string>();
  const resolve = async (path: string): Promise<Buffer> => {
    const parent = pathIn(folder, dirname(path));
    if (!checked.has(dirname(path)) && !parent.equals(await realpath(parent, "buffer")))
      throw new Error("a path leads through a link");
    checked.add(dirname(path));
    return pathIn(folder, path);
  };
  let frame = await frames.read("reuse", "end");
  for (; frame.kind === "reuse"; frame = await frames.read("reuse", "end")) {
    const from = await resolve(typeof frame.from === "number" ? String(frame.from) : `first/${frame.from}`);
    const to = await resolve(`last/${frame.to}`);
    const parent = dirname(`last/${frame.to}`);
    if (!parents.has(parent)) parents.set(parent, await lstat(pathIn(folder, parent)));
    await (frame.isLinked ? link : rename)(from, to);
  }
  for (const [path, { atimeMs, mtimeMs }] of parents)
    await lutimes(await resolve(path), atimeMs / 1_000, mtimeMs / 1_000);
  return frame.digest;
}

// Output files stay on the node that ran the job. Any other node streams them from there, one chunk per call.
import { constants, open } from "node:fs/promises";
import type { Feature, MeshContext } from "@pi-controller/feature";
import { type CallContext, implement } from "@pi-controller/procedures";
import { procedure } from "@pi-controller/procedures/contract";
import { implementDownload } from "@pi-controller/procedures/download";
import { readAt } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { downloadOutputFile, listOutputFiles } from "../contract/attachments.ts";
import type { Runner } from "../runner/runner.ts";

export interface OutputFilesComponents extends Pick<MeshContext, "calls"> {
  readonly outputFiles: Runner["outputFiles"];
}

const CHUNK_BYTES = 384 * 1024;
const CHUNK_TIMEOUT_MS = 30_000;

const readChunk = procedure({
  name: "job-files.read",
  summary: "Read part of an output file",
  input: downloadOutputFile.input.extend({ offset: z.int().min(0) }),
  output: z.object({ data: z.base64().max((CHUNK_BYTES / 3) * 4) }),
  right: downloadOutputFile.right,
  isPart: true,
  at: ({ node }) => node,
});

type FileReference = z.infer<typeof downloadOutputFile.input>;

/** The procedures that list and download output files. */
export function outputFileProcedures({
  calls,
  outputFiles,
}: OutputFilesComponents): Required<Pick<Feature, "downloads" | "procedures">> {
  async function* chunksOf(file: FileReference, bytes: number, call: CallContext): AsyncIterable<Uint8Array> {
    for (let offset = 0; offset < bytes; offset += CHUNK_BYTES) {
      const { data } = await calls.call(
        readChunk,
        { ...file, offset },
        { ...call, timeoutMs: CHUNK_TIMEOUT_MS },
      );
      const chunk = Buffer.from(data, "base64");
      if (chunk.byteLength !== Math.min(CHUNK_BYTES, bytes - offset)) {
        throw new MeshError("DATA_LOSS", `The output file ${file.name} changed during the download`);
      }
      yield chunk;
    }
  }

  return {
    procedures: [
      implement(listOutputFiles, async ({ run }) => ({
        items: (await outputFiles(run)).map(({ name, bytes }) => ({ name, bytes })),
      })),
      implement(readChunk, async ({ name, offset, run }) => {
        const { path } = fileNamed(name, await outputFiles(run));
        // The runner keeps only regular files. Even so, a link must never lead the peer to its own keys.
        await using file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
        return { data: (await readAt(file, offset, CHUNK_BYTES)).toString("base64") };
      }),
    ],
    downloads: [
      implementDownload(downloadOutputFile, async (file, call) => {
        const { items } = await calls.call(listOutputFiles, { node: file.node, run: file.run }, call);
        const { bytes } = fileNamed(file.name, items);
        return { fileName: file.name, bytes, content: chunksOf(file, bytes, call) };
      }),
    ],
  };
}

function fileNamed<File extends { readonly name: string }>(name: string, files: readonly File[]): File {
  const file = files.find((each) => each.name === name);
  if (file === undefined) throw new MeshError("NOT_FOUND", `The run has no output file ${name}`);
  return file;
}

import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { promisify } from "node:util";
import { brotliCompress, constants, gzip } from "node:zlib";

const COMPRESSORS: Readonly<Record<string, (source: Buffer) => Promise<Buffer>>> = {
  ".br": (source) =>
    promisify(brotliCompress)(source, { params: { [constants.BROTLI_PARAM_SIZE_HINT]: source.length } }),
  ".gz": (source) => promisify(gzip)(source, { level: 9 }),
};
/** Brotli needs tens of megabytes for each file that it is working on. */
const FILES_AT_ONCE = 2;

/**
 * Writes a `.br` and a `.gz` beside each file that lacks them. The peer serves those to browsers that accept them, so that
 * a Pi Zero does not have to compress the same file for every request.
 */
export async function precompress(files: readonly string[]): Promise<void> {
  const queue = files.values();
  const work = async (): Promise<void> => {
    for (const file of queue) await compressFile(file);
  };
  await Promise.all(Array.from({ length: FILES_AT_ONCE }, work));
}

async function compressFile(file: string): Promise<void> {
  for (const [suffix, compress] of Object.entries(COMPRESSORS)) {
    const target = file + suffix;
    if (existsSync(target)) continue;
    writeFileSync(`${target}.unfinished`, await compress(readFileSync(file)));
    renameSync(`${target}.unfinished`, target);
  }
}

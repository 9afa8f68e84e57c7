import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";
import { MeshError } from "@pi-controller/schema";

/** Guards against decompression bombs, and so also limits what may be packed. */
const MAX_UNPACKED_BYTES = 64 * 1024 ** 2;

/** Packs files into a compressed tar. @param files by name. @throws MeshError RESOURCE_EXHAUSTED when `unpack` would refuse it */
export async function pack(
  files: Readonly<Record<string, string | Uint8Array>>,
  madeAtMs: number,
): Promise<Uint8Array> {
  const { packTar } = await import("modern-tar");
  const mtime = new Date(madeAtMs);
  const entries = Object.entries(files).map(([name, content]) => {
    const body = typeof content === "string" ? Buffer.from(content) : content;
    return { header: { name, size: body.byteLength, type: "file" as const, mode: 0o600, mtime }, body };
  });
  const tar = await packTar(entries);
  if (tar.byteLength > MAX_UNPACKED_BYTES) throw tooLarge();
  return promisify(gzip)(tar);
}

export function tooLarge(): MeshError {
  return new MeshError(
    "RESOURCE_EXHAUSTED",
    "The mesh is too large to back up: the backup would exceed the size limit for a restore",
  );
}

/**
 * @returns the files of an archive, by name
 * @throws an error from zlib or the tar parser if it is not an archive
 */
export async function unpack(archive: Uint8Array): Promise<ReadonlyMap<string, string>> {
  const { unpackTar } = await import("modern-tar");
  const tar = await promisify(gunzip)(archive, { maxOutputLength: MAX_UNPACKED_BYTES });
  const entries = await unpackTar(tar);
  return new Map(entries.map(({ header, data }) => [header.name, Buffer.from(data ?? []).toString("utf8")]));
}

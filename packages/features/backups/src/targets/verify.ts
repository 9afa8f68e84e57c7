import { hash, randomBytes } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MeshError } from "@pi-controller/schema";
import { type CopyTarget, type LargeFile, PART_BYTES } from "./copy-target.ts";

/** Large enough for a multipart upload with a full part, which is the largest request that a real copy makes. */
const TEST_FILE_BYTES = PART_BYTES + 1024;

/**
 * Copies a file to a target and verifies it. A copy that differs is removed.
 *
 * @throws MeshError DATA_LOSS if it differs, and as `CopyTarget`
 */
export async function copyVerified(
  target: CopyTarget,
  name: string,
  { bytes, path, sha256 }: LargeFile & { readonly sha256: string },
): Promise<void> {
  await target.writeFile(name, { bytes, path });
  if ((await target.hashOf(name, bytes)) === sha256) return;
  await target.remove(name);
  throw corrupted();
}

/**
 * Tests every operation that backups will need on a target, and leaves no file behind.
 *
 * @param name of a file that does not exist there
 * @throws MeshError as `copyVerified`
 */
export async function testTarget(target: CopyTarget, name: string): Promise<void> {
  // A small file first, so that wrong credentials are reported at once, even on a slow line.
  const text = Buffer.from("Pi-Controller is testing this backup target.\n");
  await target.write(name, text);
  try {
    if (!text.equals(await target.read(name))) throw corrupted();
    await copyRandomFile(target, name);
    if ((await target.sizeOf(name)) !== TEST_FILE_BYTES) throw corrupted();
  } catch (error) {
    // If this fails too, the first error matters more.
    await target.remove(name).catch(() => undefined);
    throw error;
  }
  await target.remove(name);
}

async function copyRandomFile(target: CopyTarget, name: string): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "pi-controller-target-"));
  try {
    const content = randomBytes(TEST_FILE_BYTES);
    const path = join(directory, name);
    await writeFile(path, content);
    await copyVerified(target, name, { path, bytes: content.length, sha256: hash("sha256", content) });
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

function corrupted(): MeshError {
  return new MeshError(
    "DATA_LOSS",
    "The file that was read back from the target differs from the one that was written",
  );
}

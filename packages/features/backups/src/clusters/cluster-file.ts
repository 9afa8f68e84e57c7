import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { createGunzip, createGzip } from "node:zlib";
import { k3sDatastoreSchema, k3sVersionSchema } from "@pi-controller/hosts/contract";
import { MeshError, nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { MAX_CLUSTER_BYTES } from "../contract/cluster-backup.ts";
import { badBackup, type FileKey, openStream, sealStream } from "../format/age.ts";

/** The domain separator for the node's signature. */
const DOMAIN = "pi-controller cluster backup v1\0";
const MAX_TEXT_BYTES = 1_048_576;
const ABOUT = "about.json";
const SIGNATURE = "about.signature";
const TOKEN = "token";

const README = `The data of a Kubernetes cluster (K3s), backed up by Pi-Controller.

state.db    the SQLite database of a single-server cluster, or
snapshot    the etcd snapshot
token       the server token that K3s needs to restore it
about.json  when and where it was made

To restore it, upload the encrypted file on the "Backups" page, or follow "Backup and Restore" in the K3s manual.
`;

const aboutSchema = z.object({
  format: z.literal(1),
  /** The version of the program that made the backup. */
  version: z.string().max(64),
  madeAt: timestampSchema,
  node: nodeIdSchema,
  cluster: z.object({ id: z.string(), uid: z.string(), version: k3sVersionSchema }),
  datastore: k3sDatastoreSchema,
  bytes: z.int().positive(),
  /** The hashes of the data and of the token. */
  sha256: z.string(),
  tokenSha256: z.string(),
});
export type ClusterFileAbout = z.infer<typeof aboutSchema>;

export interface ClusterData {
  readonly datastore: ClusterFileAbout["datastore"];
  readonly bytes: number;
  /** The server token, which lets a server join and decrypts the data. */
  readonly token: string;
  readonly content: AsyncIterable<Uint8Array>;
}

/** Streams a cluster's backup file: a compressed tar archive, encrypted with age. @param sign signs with this node's key */
export async function sealClusterFile(
  about: Pick<ClusterFileAbout, "version" | "madeAt" | "node" | "cluster">,
  data: ClusterData,
  {
    recipients,
    sign,
  }: { readonly recipients: readonly string[]; readonly sign: (bytes: Uint8Array) => Uint8Array },
): Promise<AsyncIterable<Uint8Array>> {
  const { createTarPacker } = await import("modern-tar");
  const { controller, readable } = createTarPacker();
  const mtime = new Date(about.madeAt);
  const add = async (name: string, size: number, content: AsyncIterable<Uint8Array>) => {
    const hash = createHash("sha256");
    const writer = controller.add({ name, size, type: "file", mode: 0o600, mtime }).getWriter();
    for await (const chunk of content) {
      hash.update(chunk);
      await writer.write(chunk);
    }
    await writer.close();
    return hash.digest("hex");
  };
  const addText = (name: string, text: string) => {
    const bytes = Buffer.from(text);
    return add(name, bytes.byteLength, Readable.from([bytes]));
  };
  const { bytes, content, datastore, token } = data;
  const pack = async () => {
    await addText("README.txt", README);
    const tokenSha256 = await addText(TOKEN, token);
    const sha256 = await add(datastore === "sqlite" ? "state.db" : "snapshot", bytes, content);
    const all = { format: 1, ...about, datastore, bytes, sha256, tokenSha256 } satisfies ClusterFileAbout;
    const text = `${JSON.stringify(all, null, 1)}\n`;
    await addText(ABOUT, text);
    await addText(SIGNATURE, `${Buffer.from(sign(Buffer.from(DOMAIN + text))).toString("base64")}\n`);
    controller.finalize();
  };
  // Errors reach the reader through the stream.
  pack().catch((error: unknown) => controller.error(error));
  const gzip = createGzip({ level: 3 });
  pipeline(Readable.from(readable), gzip).catch(() => undefined);
  return sealStream(gzip, recipients);
}

export interface OpenedClusterFile {
  readonly about: ClusterFileAbout;
  readonly token: string;
}

/**
 * Decrypts and verifies a cluster's backup file, and writes its data to `target`.
 *
 * @param isGenuine whether a trusted node made the signature
 * @throws MeshError INVALID_ARGUMENT naming `kitKey` or `backup`; RESOURCE_EXHAUSTED; CANCELLED
 */
export async function openClusterFile(
  path: string,
  key: FileKey,
  {
    isGenuine,
    signal,
    target,
  }: {
    readonly isGenuine: (node: string, signed: Uint8Array, signature: Uint8Array) => boolean;
    readonly signal: AbortSignal;
    readonly target: string;
  },
): Promise<OpenedClusterFile> {
  const found = new Map<string, string>();
  try {
    const { createTarDecoder } = await import("modern-tar");
    const { readable, writable } = createTarDecoder({ strict: true });
    const gunzip = createGunzip();
    const unpacked = pipeline(await openStream(createReadStream(path), key), gunzip, { signal });
    const decoded = (Readable.toWeb(gunzip) as ReadableStream<Uint8Array>).pipeTo(writable, { signal });
    // The reader of the entries gets the error.
    for (const work of [unpacked, decoded]) work.catch(() => undefined);
    for await (const { body, header } of readable) {
      const isData = header.name === "state.db" || header.name === "snapshot";
      if (isData) found.set("data", await writeData(target, body));
      else found.set(header.name, await textOf(body));
    }
    await Promise.all([unpacked, decoded]);
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof MeshError) throw error;
    if ((error as NodeJS.ErrnoException).code === "ENOSPC") {
      throw new MeshError(
        "RESOURCE_EXHAUSTED",
        "This node does not have enough disk space for the cluster's data",
        { reason: "DISK_FULL" },
      );
    }
    throw badBackup("is incomplete or damaged", error);
  }
  const text = found.get(ABOUT) ?? "";
  const about = aboutOf(text);
  const token = found.get(TOKEN) ?? "";
  if (found.get("data") !== about.sha256 || sha256Of(token) !== about.tokenSha256)
    throw badBackup("is damaged");
  const signature = Buffer.from(found.get(SIGNATURE) ?? "", "base64");
  if (isGenuine(about.node, Buffer.from(DOMAIN + text), signature)) return { about, token };
  throw badBackup("is not signed by a node of this mesh, or of the mesh that it was restored from");
}

function aboutOf(text: string): ClusterFileAbout {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    json = undefined;
  }
  const about = aboutSchema.safeParse(json);
  if (about.success) return about.data;
  const newer = z.looseObject({ format: z.int().min(2), version: z.string().max(64) }).safeParse(json);
  if (newer.success)
    throw badBackup(`was made by a newer version (${newer.data.version}): install that version first`);
  throw badBackup("contains no cluster data", about.error);
}

/** @returns the SHA-256 of the written data */
async function writeData(path: string, body: AsyncIterable<Uint8Array>): Promise<string> {
  await using file: FileHandle = await open(path, "wx", 0o600);
  const hash = createHash("sha256");
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.byteLength;
    if (bytes > MAX_CLUSTER_BYTES) throw badBackup("is larger than 2 GB when unpacked");
    hash.update(chunk);
    await file.writeFile(chunk);
  }
  return hash.digest("hex");
}

async function textOf(body: AsyncIterable<Uint8Array>): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.byteLength;
    if (bytes > MAX_TEXT_BYTES) throw badBackup("contains no cluster data");
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

function sha256Of(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

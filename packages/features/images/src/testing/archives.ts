// Small image archives in the formats that real tools write.
import { hash } from "node:crypto";
import { buffer } from "node:stream/consumers";
import { entryOf, packTar } from "../archive/tar.ts";

/** File contents by path. */
export type Files = Record<string, Buffer>;

export interface TestImage {
  readonly names?: readonly string[];
  readonly architecture?: string;
  /** The content of its only layer. */
  readonly layer?: string;
  /** Such as `80/tcp`. */
  readonly exposes?: readonly string[];
}

export const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
export const digestOf = (content: Buffer | string): string => `sha256:${hash("sha256", content)}`;

export async function tarOf(files: Files): Promise<Buffer> {
  const entries = new Map(Object.entries(files).map(([path, content]) => [path, entryOf(content)]));
  return await buffer(packTar(entries).read());
}

function configOf({ architecture = "arm64", exposes, layer = "layer" }: TestImage): Buffer {
  const config = exposes && { ExposedPorts: Object.fromEntries(exposes.map((port) => [port, {}])) };
  return json({ os: "linux", architecture, config, rootfs: { type: "layers", diff_ids: [digestOf(layer)] } });
}

/** As `docker save` wrote them before version 25. */
export function dockerFiles(...images: readonly TestImage[]): Files {
  const files: Files = {};
  const manifest = images.map((image, index) => {
    const config = `${hash("sha256", configOf(image))}.json`;
    files[config] = configOf(image);
    files[`${index}/layer.tar`] = Buffer.from(image.layer ?? "layer");
    return { Config: config, RepoTags: image.names ?? null, Layers: [`${index}/layer.tar`] };
  });
  return { ...files, "manifest.json": json(manifest) };
}

/** An OCI layout with one multi-platform image, as `docker buildx build --output type=oci` writes it. */
export function ociFiles(
  annotations: Record<string, string>,
  architectures: readonly string[],
  sharedLayers: readonly string[] = [],
): Files {
  const files: Files = { "oci-layout": json({ imageLayoutVersion: "1.0.0" }) };
  const add = (type: string, content: Buffer) => {
    files[`blobs/sha256/${hash("sha256", content)}`] = content;
    return {
      mediaType: `application/vnd.oci.image.${type}`,
      digest: digestOf(content),
      size: content.length,
    };
  };
  const manifests = architectures.map((architecture) => {
    const layer = `layer for ${architecture}`;
    const config = add("config.v1+json", configOf({ architecture, layer }));
    const layers = [layer, ...sharedLayers].map((content) => add("layer.v1.tar", Buffer.from(content)));
    const manifest = json({ schemaVersion: 2, config, layers });
    return { ...add("manifest.v1+json", manifest), platform: { os: "linux", architecture } };
  });
  const index = add("index.v1+json", json({ schemaVersion: 2, manifests }));
  return { ...files, "index.json": json({ schemaVersion: 2, manifests: [{ ...index, annotations }] }) };
}

// What a repository's manifests say about an image.
import { hash } from "node:crypto";
import * as z from "zod";
import { exposedTcpPorts } from "../images.ts";
import type { RemoteImage } from "../results.ts";
import type { RepositoryClient } from "./repository-client.ts";

export type ImageDetails = Omit<Extract<RemoteImage, { readonly state: "available" }>, "reference" | "state">;

const ALIASES: Readonly<Record<string, string>> = { aarch64: "arm64", x86_64: "amd64", x64: "amd64" };

const digestSchema = z.string().regex(/^sha256:[0-9a-f]{64}$/);
const word = z.string().max(32);
const platformSchema = z.object({ os: word, architecture: word, variant: word.optional() });
const blobSchema = z.object({ digest: digestSchema, size: z.int().min(0) });
const indexSchema = z.object({
  manifests: z.array(z.object({ digest: digestSchema, platform: platformSchema.optional() })).max(256),
});
const manifestSchema = z.object({ config: blobSchema, layers: z.array(blobSchema) });
const configSchema = platformSchema.extend({
  config: z.object({ ExposedPorts: z.looseObject({}).nullish() }).nullish(),
});

/** Asks which manifest a tag or digest points to. Docker Hub does not count this against its rate limit. */
export async function findDigest(
  client: RepositoryClient,
  version: string,
  signal: AbortSignal,
): Promise<string> {
  const path = `manifests/${version}`;
  const { headers } = await client.read("HEAD", path, signal);
  // The header is optional.
  const stated = digestSchema.safeParse(headers["docker-content-digest"]).data;
  return stated ?? `sha256:${hash("sha256", (await client.read("GET", path, signal)).body)}`;
}

/** @param platform the one whose size and ports are wanted, as Compose writes it; this node's by default */
export async function readDetails(
  client: RepositoryClient,
  { digest, platform = process.arch }: { readonly digest: string; readonly platform: string | undefined },
  signal: AbortSignal,
): Promise<ImageDetails> {
  const read = async (path: string): Promise<unknown> =>
    JSON.parse((await client.read("GET", path, signal)).body.toString());
  const describe = async (manifest: unknown): Promise<ImageDetails> => {
    const { config, layers } = manifestSchema.parse(manifest);
    const image = configSchema.parse(await read(`blobs/${config.digest}`));
    return {
      digest,
      platforms: [nameOf(image)],
      downloadBytes: layers.reduce((sum, { size }) => sum + size, config.size),
      exposedPorts: exposedTcpPorts(image.config?.ExposedPorts),
    };
  };
  const top = await read(`manifests/${digest}`);
  const index = indexSchema.safeParse(top).data;
  if (index === undefined) return describe(top);
  // Attestations have the platform unknown/unknown.
  const images = index.manifests.flatMap((entry) =>
    entry.platform === undefined || entry.platform.os === "unknown" ? [] : { ...entry.platform, ...entry },
  );
  const [architecture = "", variant] = platform.replace(/^linux\//, "").split("/");
  const fitting = images.filter(
    (image) => image.os === "linux" && image.architecture === (ALIASES[architecture] ?? architecture),
  );
  const own = fitting.find((image) => image.variant === variant) ?? fitting.at(-1);
  const details = own && (await describe(await read(`manifests/${own.digest}`)));
  return { ...details, digest, platforms: [...new Set(images.map(nameOf))] };
}

function nameOf({ architecture, os, variant }: z.infer<typeof platformSchema>): string {
  return [os, architecture, ...(variant ? [variant] : [])].join("/");
}

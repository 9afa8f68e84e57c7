import { createHash } from "node:crypto";
import { createReadStream, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { zstdCompressSync } from "node:zlib";
import { buildK3sStandIn } from "./build.ts";

export interface K3sMirror {
  /** Flags that make a peer download K3s only from this mirror. */
  readonly flags: readonly string[];
  /** Builds a release now, unless that is done. On a slow machine, a peer would not wait for it. */
  prepare(version: string): Promise<void>;
  /** Withholds the program and images until the returned function is called. */
  hold(): () => void;
  stop(): void;
}

/** A release's files for each architecture; the stand-in runs on both. */
const releases = [
  { program: "k3s", images: "k3s-airgap-images-amd64.tar.zst", checksums: "sha256sum-amd64.txt" },
  { program: "k3s-arm64", images: "k3s-airgap-images-arm64.tar.zst", checksums: "sha256sum-arm64.txt" },
] as const;

/**
 * Serves a fake K3s release site on loopback, with the stand-in as each version's program.
 *
 * @param directory for the files
 * @param versions newest first
 * @param options.onDemand builds each release at its first download, and not before serving
 */
export async function startK3sMirror(
  directory: string,
  versions: readonly string[],
  options: { readonly onDemand?: boolean } = {},
): Promise<K3sMirror> {
  const written = new Map<string, Promise<void>>();
  const writeOnce = (version: string): Promise<void> => {
    const writing = written.get(version) ?? writeRelease(join(directory, version), version);
    written.set(version, writing);
    return writing;
  };
  if (options.onDemand !== true) for (const version of versions) await writeOnce(version);
  const channels = JSON.stringify({
    data: versions.map((latest, index) => ({ id: index === 0 ? "stable" : `older-${index}`, latest })),
  });
  let held = Promise.withResolvers<void>();
  held.resolve();
  const server = createServer((request, response) => {
    const path = decodeURIComponent(new URL(request.url ?? "/", "http://mirror").pathname);
    if (path === "/channels") return response.end(channels);
    const [, version = "", name = ""] = /^\/([^/]+)\/([^/]+)$/.exec(path) ?? [];
    const known =
      versions.includes(version) && releases.some((files) => Object.values<string>(files).includes(name));
    if (!known) return response.writeHead(404).end();
    const give = (): void => {
      const file = join(directory, version, name);
      response.writeHead(200, { "content-length": statSync(file).size });
      createReadStream(file).pipe(response);
    };
    const released = name.startsWith("sha256sum") ? Promise.resolve() : held.promise;
    void Promise.all([writeOnce(version), released]).then(give, (error: unknown) =>
      response.writeHead(500).end(String(error)),
    );
    return undefined;
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  server.unref();
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    flags: ["--k3s-download-url", url, "--k3s-channels-url", `${url}/channels`],
    prepare: writeOnce,
    hold: () => {
      held = Promise.withResolvers();
      return held.resolve;
    },
    stop: () => void server.close(),
  };
}

/**
 * Writes the files of a release to a directory, as K3s publishes them.
 *
 * @param options.images path of a tar archive of container images; without one, the release has none
 */
export async function writeRelease(
  directory: string,
  version: string,
  options: { readonly images?: string } = {},
): Promise<void> {
  mkdirSync(directory, { recursive: true });
  const archive =
    options.images === undefined ? `K3s ${version} has no images.\n` : readFileSync(options.images);
  const images = zstdCompressSync(archive);
  for (const files of releases) {
    await buildK3sStandIn({ file: join(directory, files.program), version });
    writeFileSync(join(directory, files.images), images);
    const sums = [files.program, files.images].map((name) => {
      const hash = createHash("sha256").update(readFileSync(join(directory, name)));
      return `${hash.digest("hex")}  ${name}\n`;
    });
    writeFileSync(join(directory, files.checksums), sums.join(""));
  }
}

import { spawn } from "node:child_process";
import { join } from "node:path";
import { signFolder } from "../../scripts/release/sign-folder.ts";
import { type ReleaseOptions, writeRelease } from "../../scripts/release/write-release.ts";
import type { Host } from "./namespaces.ts";
import type { Cleanup } from "./peer-process.ts";
import { type CertifiedKey, certify, newKey } from "./publisher.ts";
import { waitFor } from "./wait.ts";

export interface ReleaseFolderOptions extends Pick<ReleaseOptions, "address" | "image" | "previous"> {
  readonly key: CertifiedKey;
  /** Any package of Pi-Controller. It decides the release's version and its only architecture, which must be arm64 for `image`. */
  readonly packageFile: string;
}

export interface ReleaseServer {
  readonly address: string;
  /** Does not exist until a release is built in it. */
  readonly directory: string;
}

/** Generates the keys of a new publisher. */
export async function releaseKey(cleanup: Cleanup): Promise<CertifiedKey> {
  return certify(...(await Promise.all([newKey(cleanup), newKey(cleanup)])));
}

/** Builds and signs a release as the maintainers' commands do, without container images, npm packages and the manual. */
export async function buildReleaseFolder(
  directory: string,
  { key, packageFile, ...options }: ReleaseFolderOptions,
): Promise<void> {
  const { chain } = key;
  await writeRelease(directory, { ...options, chain, packageFiles: [packageFile] });
  await signFolder(directory, { to: directory, chain, signer: key });
}

/** Starts an ordinary static web server in the host's network namespace, or on loopback. The release is below a path, as on most hosts. */
export async function releaseServer(cleanup: Cleanup, host?: Host): Promise<ReleaseServer> {
  const root = cleanup.temporaryDirectory();
  const ip = host?.address ?? "127.0.0.1";
  const python = ["python3", "-u", "-m", "http.server", "--bind", ip, "0"];
  const [program = "", ...args] = [...(host?.wrapper ?? []), ...python];
  const server = spawn(program, args, { cwd: root, stdio: ["ignore", "pipe", "ignore"] });
  cleanup.add(() => server.kill());
  let output = "";
  server.stdout.on("data", (chunk: Buffer) => {
    output += chunk.toString();
  });
  const port = await waitFor("the web server listens", () => / port (\d+) /.exec(output)?.[1]);
  return { address: `http://${ip}:${port}/pi-controller`, directory: join(root, "pi-controller") };
}

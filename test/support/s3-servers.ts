// Real S3 servers on loopback. Both check signatures.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { freePort } from "./free-ports.ts";
import type { Cleanup } from "./peer-process.ts";
import { waitFor } from "./wait.ts";

export const S3_BUCKET = "pis";
export const S3_KEYS = { userName: "backup-key", targetPassword: "a/long+secret=key" } as const;
export const MINIO_REGION = "eu-central-1";

export interface S3Server {
  /** As in `127.0.0.1:9000`. */
  readonly host: string;
  /** The directory in which the server stores the bucket, with one entry for each object. */
  readonly bucketDirectory: string;
}

/** Starts `rclone serve s3` with one empty bucket. */
export async function startRclone(cleanup: Cleanup, flags: readonly string[] = []): Promise<S3Server> {
  const directory = cleanup.temporaryDirectory();
  const bucketDirectory = join(directory, "data", S3_BUCKET);
  mkdirSync(bucketDirectory, { recursive: true });
  const host = await serve(cleanup, (address) => [
    ...["rclone", "serve", "s3", "--config", "/dev/null", "--cache-dir", join(directory, "cache"), ...flags],
    ...[
      "--addr",
      address,
      "--auth-key",
      `${S3_KEYS.userName},${S3_KEYS.targetPassword}`,
      join(directory, "data"),
    ],
  ]);
  return { host, bucketDirectory };
}

/** Starts MinIO with one empty bucket. It accepts only signatures for `MINIO_REGION`. */
export async function startMinio(cleanup: Cleanup): Promise<S3Server> {
  const directory = cleanup.temporaryDirectory();
  const data = join(directory, "data");
  const host = await serve(cleanup, (address) => ["minio", "server", "--quiet", "--address", address, data], {
    HOME: directory,
    MINIO_ROOT_USER: S3_KEYS.userName,
    MINIO_ROOT_PASSWORD: S3_KEYS.targetPassword,
    MINIO_SITE_REGION: MINIO_REGION,
    MINIO_BROWSER: "off",
    MINIO_UPDATE: "off",
    // Without this, it refuses a directory on the root file system.
    MINIO_CI_CD: "on",
  });
  const isReady = async () => (await fetch(`http://${host}/minio/health/cluster`)).ok;
  await waitFor("MinIO is ready", isReady);
  const bucketDirectory = join(data, S3_BUCKET);
  mkdirSync(bucketDirectory);
  return { host, bucketDirectory };
}

/** Starts nginx with these directives in its only server block. @returns its host and port */
export function startProxy(cleanup: Cleanup, directives: string): Promise<string> {
  const directory = cleanup.temporaryDirectory();
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
    (kind) => `${kind}_temp_path ${kind};`,
  );
  return serve(cleanup, (address) => {
    const server = `server { listen ${address}; ${directives} }`;
    writeFileSync(
      join(directory, "nginx.conf"),
      `daemon off; master_process off; pid pid; events {} http { access_log off; ${temporary.join(" ")} ${server} }`,
    );
    return ["nginx", "-p", directory, "-e", "stderr", "-c", "nginx.conf"];
  });
}

/** Creates a self-signed certificate for 127.0.0.1. @returns the paths of its files */
export function createCertificate(cleanup: Cleanup): { readonly certificate: string; readonly key: string } {
  const directory = cleanup.temporaryDirectory();
  const [certificate, key] = [join(directory, "certificate.pem"), join(directory, "key.pem")];
  const request =
    "req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=nas -addext subjectAltName=IP:127.0.0.1";
  execFileSync("openssl", [...request.split(" "), "-keyout", key, "-out", certificate], { stdio: "pipe" });
  return { certificate, key };
}

/** Runs a server on a free port until the cleanup. @returns its host and port, once it accepts connections */
export async function serve(
  cleanup: Cleanup,
  command: (address: string) => readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  const port = await freePort();
  const address = `127.0.0.1:${port}`;
  const [program = "", ...args] = command(address);
  const server = spawn(program, args, {
    stdio: ["ignore", "ignore", "pipe"],
    env: { PATH: process.env.PATH, ...env },
  });
  let log = "";
  server.stderr.on("data", (chunk: Buffer) => {
    log = (log + chunk.toString()).slice(-2_000);
  });
  // A test would otherwise show only that its connections were refused.
  server.on("close", (code, signal) => {
    if (!server.killed)
      process.stderr.write(`${program} on ${address} ended early (${code ?? signal})\n${log}\n`);
  });
  const exited = once(server, "exit");
  cleanup.add(async () => {
    server.kill("SIGKILL");
    await exited;
  });
  const accepts = async () => {
    const socket = connect(port, "127.0.0.1");
    await once(socket, "connect");
    return socket.destroy();
  };
  await waitFor(`${program} listens`, accepts);
  return address;
}

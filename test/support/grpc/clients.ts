// Drives grpcurl and Python's grpcio through one interface, so that one scenario tests both.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, globSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { repositoryRoot } from "../../../scripts/processes.ts";
import type { Cleanup, PeerProcess } from "../peer-process.ts";
import { PYTHON } from "../python.ts";

/** A message in the JSON form of Protocol Buffers. */
export type Message = Readonly<Record<string, unknown>>;

export interface StreamOptions {
  /** Cancel the stream after this many messages. */
  readonly count?: number;
  /** Runs when the first message has arrived. */
  readonly onFirst?: () => Promise<unknown>;
}

/** @param method such as `grpc.health.v1.Health/Check` @throws Error with the status code as `code` */
export type GrpcClient = (method: string, request: Message, options?: StreamOptions) => Promise<Message[]>;

export interface Target {
  readonly peer: PeerProcess;
  /** Holds root.pem, client.pem and client.key. */
  readonly directory: string;
  readonly login: "token" | "certificate" | "none";
  /** Where to connect, if not to the peer directly. */
  readonly address?: string;
}

const run = promisify(execFile);
/** grpcurl exits with this plus the status code. */
const GRPCURL_STATUS_OFFSET = 64;

const addressOf = ({ address, peer }: Target) => address ?? new URL(peer.url).host;
const optionsOf = ({ directory, peer }: Target) => ({
  cwd: directory,
  env: { PATH: process.env.PATH, TOKEN: peer.access.apiToken },
});

function grpcurlFlags({ login }: Target): readonly string[] {
  const token = ["-expand-headers", "-H", "authorization: Bearer ${TOKEN}"];
  const certificate = ["-cert", "client.pem", "-key", "client.key"];
  return ["-cacert", "root.pem", "-connect-timeout", "60", ...{ token, certificate, none: [] }[login]];
}

/** Lists all methods by reflection, as `service/method`. */
export async function listMethods(target: Target): Promise<readonly string[]> {
  const list = async (...symbol: string[]) => {
    const args = [...grpcurlFlags(target), addressOf(target), "list", ...symbol];
    return (await run("grpcurl", args, optionsOf(target))).stdout.trim().split("\n");
  };
  const methods = await Promise.all((await list()).map((service) => list(service)));
  return methods.flat().map((name) => name.replace(/\.(\w+)$/, "/$1"));
}

/** grpcurl, which knows the API only by reflection. */
export function grpcurlClient(target: Target): GrpcClient {
  return async (method, request, { count, onFirst } = {}) => {
    const args = [...grpcurlFlags(target), "-max-time", "60", "-d", JSON.stringify(request)];
    const child = spawn("grpcurl", [...args, addressOf(target), method], optionsOf(target));
    const [closed, stderr] = [once(child, "close"), text(child.stderr)];
    const messages: Message[] = [];
    let json = "";
    try {
      for await (const line of createInterface(child.stdout)) {
        json += line;
        // Only the last line of a message ends with a brace and is not indented.
        if (!/^\{?\}$/.test(line)) continue;
        messages.push(JSON.parse(json) as Message);
        json = "";
        if (messages.length === 1) await onFirst?.();
        if (messages.length === count) return messages;
      }
      const [exitCode] = (await closed) as [number];
      if (exitCode === 0) return messages;
      throw Object.assign(new Error(await stderr), { code: exitCode - GRPCURL_STATUS_OFFSET });
    } finally {
      child.kill();
    }
  };
}

/** Downloads the peer's .proto files, and generates Python's stubs from them and from those of health and reflection. */
export async function generatePython({ directory, peer }: Omit<Target, "login">): Promise<void> {
  const get = (path: string) =>
    fetch(`${peer.url}/api/v2/protos${path}`, {
      headers: { authorization: `Bearer ${peer.access.apiToken}` },
    });
  const { items } = (await (await get("")).json()) as { items: string[] };
  mkdirSync(join(directory, "pi_controller/v1"), { recursive: true });
  for (const name of items)
    writeFileSync(join(directory, "pi_controller/v1", name), await (await get(`/${name}`)).text());
  const standard = join(repositoryRoot, "packages/edges/grpc/third-party/grpc");
  // Flat names, because a Python package named grpc would hide the library.
  for (const path of globSync("**/*.proto", { cwd: standard })) {
    copyFileSync(join(standard, path), join(directory, path.replaceAll("/", "_")));
  }
  const files = globSync("**/*.proto", { cwd: directory });
  const flags = ["-I.", "--python_out=.", "--grpc_python_out=."];
  await run(PYTHON, ["-m", "grpc_tools.protoc", ...flags, ...files], { cwd: directory });
}

/** One Python process with one channel, which compresses its requests. It takes one call at a time. */
export function pythonClient(cleanup: Cleanup, target: Target): GrpcClient {
  const program = join(repositoryRoot, "test/support/grpc/client.py");
  // PyPI's grpcio can verify a node only by name, so an address needs the manual's option.
  const { address, login, peer } = target;
  const args =
    address === undefined
      ? [`localhost:${new URL(peer.url).port}`, login]
      : [address, login, `${peer.name}.local`];
  const child = spawn(PYTHON, [program, ...args], optionsOf(target));
  cleanup.add(() => child.kill());
  const stderr = text(child.stderr);
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return async (method, request, { count, onFirst } = {}) => {
    child.stdin.write(`${JSON.stringify({ method, request, count: count ?? null })}\n`);
    const messages: Message[] = [];
    for (;;) {
      const line = await lines.next();
      if (line.done === true) throw new Error(`Python has ended: ${await stderr}`);
      const { code, error, message } = JSON.parse(line.value) as {
        code?: number;
        error?: string;
        message?: Message;
      };
      if (code === 0) return messages;
      if (message === undefined) throw Object.assign(new Error(error), { code });
      if (messages.push(message) === 1) await onFirst?.();
    }
  };
}

import { access, constants, rename, rm, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { NotLoggedInError, readTextFile, UsageError, unreadableFile } from "@pi-controller/cli-kit";
import { decodeTyped, errorCode, makeDirectory, readLimitedFileSync } from "@pi-controller/runtime";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";

/** A saved login to a mesh. */
const contextSchema = z.object({
  /** URLs of its nodes, such as `https://pi-a.local:8080`, starting with the one used to log in. */
  urls: z.array(z.url()).min(1),
  /** Root certificate of the mesh in PEM, and the old one during a replacement. If it is null, the system's roots verify all nodes, or there is no TLS. */
  rootCertificate: z.string().nullable(),
  /** The one host name that the system's roots verify instead: that of a node's own certificate, or of a proxy. */
  systemTrustHost: z.string().optional(),
  /** The names to look for by mDNS. */
  nodeNames: z.array(z.string()).optional(),
  /** The keys with which the current members sign their certificates, as SPKI in base64. Such a certificate counts at any IP address. */
  issuerKeys: z.array(z.string()).optional(),
  /** The URL to try first, because no node has the login's address any more. */
  movedTo: z.url().optional(),
  /** When the first node last reported its status, and a digest of its certificates at that time. */
  lastCheck: z.object({ atMs: z.number(), chain: z.string() }).optional(),
  userName: z.string(),
  token: z.string(),
  tokenExpiresAt: z.string(),
});
export type Context = z.infer<typeof contextSchema>;

/** How the certificates of a mesh's nodes are verified. */
export type ServerTrust = Pick<Context, "issuerKeys" | "rootCertificate" | "systemTrustHost"> &
  Partial<Pick<Context, "urls">>;

export interface Connection
  extends Omit<ServerTrust, "urls">,
    Pick<Context, "lastCheck" | "movedTo" | "nodeNames" | "urls" | "userName"> {
  /** Null on the Unix socket, which needs no token. */
  readonly token: string | null;
  /** Known only for a saved login. */
  readonly tokenExpiresAt?: string;
  /** The Unix socket of this machine's node, used instead of its port. */
  readonly socketPath?: string;
  /** The token is from `PICTL_TOKEN`, so logging in would not replace it. */
  readonly isFromEnvironment?: true;
  /** No node answered when the command started. */
  readonly isUnreachable?: true;
}

const settingsSchema = z.object({
  current: z.string().nullable(),
  contexts: z.record(z.string(), contextSchema),
});
export type Settings = z.infer<typeof settingsSchema>;

/** The path of the file with the saved logins, which only its owner can read. */
export function settingsFile(env: NodeJS.ProcessEnv): string {
  const directory = env["XDG_CONFIG_HOME"] ?? join(homedir(), ".config");
  return env["PICTL_CONFIG"] ?? join(directory, "pictl", "config.json");
}

/** @throws UsageError if the file is unreadable or damaged */
export async function readSettings(file: string): Promise<Settings> {
  let text: string;
  try {
    // A stream would load a dozen of Node's modules, and start its threads.
    text = decodeTyped(readLimitedFileSync(file));
  } catch (error) {
    if (errorCode(error) === "ENOENT") return { current: null, contexts: {} };
    throw unreadableFile(file, error);
  }
  const parsed = settingsSchema.safeParse(parseJson(text));
  if (parsed.success) return parsed.data;
  throw new UsageError(`${file} is damaged: delete it, and log in again`);
}

/** @throws UsageError */
export async function writeSettings(file: string, settings: Settings): Promise<void> {
  const next = `${file}.${process.pid}`;
  try {
    makeDirectory(dirname(file), 0o700);
    await writeFile(next, `${JSON.stringify(settings, null, 2)}\n`, { mode: 0o600 });
    await rename(next, file);
  } catch (error) {
    await rm(next, { force: true }).catch(() => {});
    throw new UsageError(`Cannot write ${file}: ${(error as Error).message}`, { cause: error });
  }
}

/**
 * The connection that commands use: the one that `PICTL_URL` and `PICTL_TOKEN` describe, a saved login, or else the Unix socket of this machine's node.
 *
 * @param wanted name of a context; the current one when left out
 * @throws NotLoggedInError when there is none; UsageError for an unknown name
 */
export async function connectionOf(env: NodeJS.ProcessEnv, wanted: string | undefined): Promise<Connection> {
  if (wanted === undefined && (env["PICTL_URL"] || env["PICTL_TOKEN"])) return environmentConnection(env);
  const settings = await readSettings(settingsFile(env));
  const own = wanted === undefined && settings.current === null ? await ownNode(env) : undefined;
  return own ?? chosenContext(settings, wanted);
}

async function environmentConnection(env: NodeJS.ProcessEnv): Promise<Connection> {
  const { PICTL_CA_FILE: caFile, PICTL_TOKEN: token, PICTL_URL: url } = env;
  if (!url || !token) throw new UsageError("Set both PICTL_URL and PICTL_TOKEN, or neither");
  if (!/^https?:\/\//i.test(url) || !URL.canParse(url))
    throw new UsageError("PICTL_URL must be a URL such as https://pi-a.local:8080");
  const rootCertificate = caFile ? await readTextFile(caFile) : null;
  return { urls: [url], rootCertificate, userName: "", token: token.trim(), isFromEnvironment: true };
}

function chosenContext({ contexts, current }: Settings, wanted: string | undefined): Context {
  const name = wanted ?? current;
  const context = name === null ? undefined : contexts[name];
  if (context !== undefined) return context;
  if (wanted === undefined)
    throw new NotLoggedInError("You are not logged in: pictl login https://NODE.local:8080");
  const known = Object.keys(contexts).join(", ") || "none";
  throw new UsageError(`There is no context “${wanted}”. Known contexts: ${known}`);
}

/** The socket on which an installed peer listens for members of the Unix group `pi-controller-admin`. */
const SOCKET = "/run/pi-controller/pictl.sock";

/** This machine's node, which accepts the Unix user as a login. Undefined if there is none, or this user has no access. */
export async function ownNode({
  PICTL_SOCKET: path = SOCKET,
}: NodeJS.ProcessEnv): Promise<Connection | undefined> {
  const isOpen = await access(path, constants.W_OK).then(
    () => true,
    () => false,
  );
  if (!isOpen) return undefined;
  return { urls: ["http://localhost"], rootCertificate: null, userName: "", token: null, socketPath: path };
}

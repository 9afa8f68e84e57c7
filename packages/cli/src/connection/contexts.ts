import { access, constants, readFile, rename, rm, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { UsageError } from "@pi-controller/cli-kit";
import { errorCode, makeDirectory } from "@pi-controller/runtime";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";

/** A mesh that somebody has logged in to. */
const contextSchema = z.object({
  /** Where its nodes answer, as `https://pi-a.local:8080`; the one that was named at the login first. */
  urls: z.array(z.url()).min(1),
  /** Root certificate of the mesh in PEM; null where the system trusts its pages, or there is no TLS. */
  rootCertificate: z.string().nullable(),
  userName: z.string(),
  token: z.string(),
  tokenExpiresAt: z.string(),
});
export type Context = z.infer<typeof contextSchema>;

export interface Connection extends Pick<Context, "urls" | "rootCertificate" | "userName"> {
  /** Null where the node knows without one who asks. */
  readonly token: string | null;
  /** Of this machine's own node, instead of its port. */
  readonly socketPath?: string;
}

const settingsSchema = z.object({
  current: z.string().nullable(),
  contexts: z.record(z.string(), contextSchema),
});
export type Settings = z.infer<typeof settingsSchema>;

/** Where tokens are kept: for their user alone. */
export function settingsFile(env: NodeJS.ProcessEnv): string {
  const directory = env["XDG_CONFIG_HOME"] ?? join(homedir(), ".config");
  return env["PICTL_CONFIG"] ?? join(directory, "pictl", "config.json");
}

/** @throws UsageError for a file that is damaged */
export async function readSettings(file: string): Promise<Settings> {
  let text: string;
  try {
    text = await readFile(file, "utf8");
  } catch (error) {
    if (errorCode(error) === "ENOENT") return { current: null, contexts: {} };
    throw new UsageError(`Cannot read ${file}: ${(error as Error).message}`, { cause: error });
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
 * What commands are for: the mesh that somebody has logged in to, or else this machine's own node where its Unix users
 * need no login.
 *
 * @param wanted name of a context; the current one when left out
 * @throws UsageError when there is none, or none of that name
 */
export async function connectionOf(env: NodeJS.ProcessEnv, wanted: string | undefined): Promise<Connection> {
  const settings = await readSettings(settingsFile(env));
  const own = wanted === undefined && settings.current === null ? await ownNode(env) : undefined;
  return own ?? chosenContext(settings, wanted);
}

function chosenContext({ contexts, current }: Settings, wanted: string | undefined): Context {
  const name = wanted ?? current;
  const context = name === null ? undefined : contexts[name];
  if (context !== undefined) return context;
  if (wanted === undefined)
    throw new UsageError("You are not logged in: pictl login https://NODE.local:8080");
  const known = Object.keys(contexts).join(", ") || "none";
  throw new UsageError(`There is no context “${wanted}”. There are: ${known}`);
}

/** Where the Debian package has the peer listen for members of the Unix group `pi-controller-admin`. */
const SOCKET = "/run/pi-controller/pictl.sock";

/** This machine's own node, which takes the Unix user for a login; undefined where there is none, or this user may not. */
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

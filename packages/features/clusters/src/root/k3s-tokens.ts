// K3s starts only with the token that its data is encrypted with, and cannot change that data and the configuration of all
// servers at once. So each server keeps the old and new tokens until all have switched, and tries another if K3s refuses one.
import { randomBytes } from "node:crypto";
import { type RootAccess, runChecked } from "@pi-controller/hosts";
import {
  configuredToken,
  DATA_FOLDER,
  k3sState,
  PROGRAM,
  SETTINGS,
  SETTINGS_FOLDER,
} from "@pi-controller/hosts/k3s";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { isTokenRefused, passwordOf } from "../tokens/server-token.ts";
import { readSecret } from "./k3s-secrets.ts";
import { startK3s, stopK3s } from "./k3s-unit.ts";

const STAGED = `${SETTINGS_FOLDER}/pi-controller-tokens.json`;
const ROTATE_WITHIN_MS = 120_000;

const stagedSchema = z.object({
  operation: z.string(),
  token: z.string(),
  /** Includes those of rotations that were never finished. */
  earlier: z.array(z.string()),
});
type Staged = z.infer<typeof stagedSchema>;

export async function stageToken(
  access: RootAccess,
  { operation, password }: { readonly operation: string; readonly password?: string | undefined },
): Promise<string> {
  const current = await readSecret(access, "server token");
  const before = await findStaged(access);
  if (before?.operation === operation) return passwordOf(before.token);
  // The prefix pins the cluster's certificate authority.
  const token = current.slice(0, -passwordOf(current).length) + (password ?? randomBytes(16).toString("hex"));
  const known = [current, await configuredToken(access), before?.token ?? "", ...(before?.earlier ?? [])];
  const staged: Staged = { operation, token, earlier: [...new Set(known)].filter((it) => it !== "") };
  await access.write(STAGED, JSON.stringify(staged), 0o600);
  return passwordOf(token);
}

export async function rotateToken(access: RootAccess): Promise<void> {
  const { token } = await requireStaged(access);
  // K3s stores the argument as the password without checking it (k3s-io/k3s issue 12982), and hides it from the process list.
  const args = ["token", "rotate", "--new-token", passwordOf(token)];
  if ((await readSecret(access, "server token")) !== token)
    await runChecked(access, PROGRAM, args, { timeoutMs: ROTATE_WITHIN_MS });
  await configureToken(access, token);
}

export async function restartWithToken(access: RootAccess, which: "same" | "new" | "another"): Promise<void> {
  const { token } = await requireStaged(access);
  if (which === "new") await configureToken(access, token);
  if (which === "another") {
    // A step and the upkeep may both have seen the same failure.
    if (!isTokenRefused(await k3sState(access))) return;
    await configureNextToken(access);
  }
  await stopK3s(access);
  await startK3s(access);
}

/** The number of tokens that K3s' data may be encrypted with; 0 outside a rotation. */
export async function countStagedTokens(access: RootAccess): Promise<number> {
  const staged = await findStaged(access);
  return staged === undefined ? 0 : staged.earlier.length + 1;
}

export async function configureNextToken(access: RootAccess): Promise<void> {
  const { earlier, token } = await requireStaged(access);
  const all = [token, ...earlier];
  await configureToken(access, all[all.indexOf(await configuredToken(access)) + 1] ?? token);
  // A rotation changes this file before the datastore. K3s then refuses it, and restores it only if it is missing.
  await access.remove(`${DATA_FOLDER}/server/cred/passwd`);
}

export function discardTokens(access: RootAccess): Promise<void> {
  return access.remove(STAGED);
}

async function configureToken(access: RootAccess, token: string): Promise<void> {
  const lines = ((await access.read(SETTINGS)) ?? "").trimEnd().split("\n");
  const others = lines.filter((line) => !line.startsWith("token:"));
  await access.write(SETTINGS, `${others.join("\n")}\ntoken: ${JSON.stringify(token)}\n`, 0o600);
}

async function findStaged(access: RootAccess): Promise<Staged | undefined> {
  const text = await access.read(STAGED);
  try {
    return text === undefined ? undefined : stagedSchema.parse(JSON.parse(text));
  } catch {
    // The parser's error would quote a token, and the next rotation replaces a damaged file.
    return undefined;
  }
}

async function requireStaged(access: RootAccess): Promise<Staged> {
  const staged = await findStaged(access);
  if (staged !== undefined) return staged;
  throw new MeshError("FAILED_PRECONDITION", "This server has not received a new token");
}

// `pi-controller status`: asks the peer of this machine, systemd and the files below /run.

import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { readMachineNames } from "@pi-controller/hardware/names";
import { errorCode, urlHost } from "@pi-controller/runtime";
import { healthSchema, type SessionStatus, sessionStatusSchema } from "@pi-controller/schema";
import type * as z from "zod";
import type { Config } from "../config/config.ts";
import { pageUrls } from "../network/reachable-names.ts";
import { productVersion } from "../version.ts";
import { RUNTIME_DIRECTORY, SETUP_CODE_FILE } from "./setup-files.ts";
import { type PeerStatus, statusText } from "./status-text.ts";

const UNIT = "pi-controller.service";
const ANSWER_WITHIN_MS = 5_000;
/** The exit code for "not running" in systemctl(1) and init scripts. */
const EXIT_NOT_RUNNING = 3;

/** Prints the status of this machine's peer. @returns the exit code */
export async function printStatus(config: Config): Promise<number> {
  const status = await findStatus(config);
  process.stdout.write(statusText(status));
  return status.session === undefined ? EXIT_NOT_RUNNING : 0;
}

async function findStatus(config: Config): Promise<PeerStatus> {
  const [session, health, unitState] = await Promise.all([
    askSession(config),
    ask(config, "/readyz", healthSchema),
    stateOfUnit(),
  ]);
  return {
    version: productVersion(),
    urls: pageUrls(config, await readMachineNames()),
    session,
    health,
    setupCode: session?.state === "unclaimed" ? readSetupCode() : undefined,
    unitState,
    certificateFingerprint: session === undefined ? undefined : await certificateFingerprint(config),
    lastError: session === undefined && unitState !== undefined ? await lastError() : undefined,
  };
}

/** @returns undefined if no peer answers on this machine */
export function askSession(config: Config): Promise<SessionStatus | undefined> {
  return ask(config, "/api/v2/session", sessionStatusSchema);
}

function ownHost({ listen: [address = ""] }: Config): string {
  return address === "0.0.0.0" || address === "::" ? "127.0.0.1" : address;
}

/** The SHA-256 fingerprint of the served certificate, as browsers show it. */
function certificateFingerprint(config: Config): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host: ownHost(config), port: config.port, rejectUnauthorized: false }, () => {
      resolve(socket.getPeerX509Certificate()?.fingerprint256);
      socket.destroy();
    });
    socket.setTimeout(ANSWER_WITHIN_MS, () => socket.destroy());
    socket.on("error", () => {}).on("close", () => resolve(undefined));
  });
}

/** Queries the peer without a login. @returns undefined if there is no valid answer */
async function ask<Answer>(
  config: Config,
  path: string,
  schema: z.ZodType<Answer>,
): Promise<Answer | undefined> {
  try {
    const url = `http://${urlHost(ownHost(config))}:${config.port}${path}`;
    const answer = await fetch(url, { signal: AbortSignal.timeout(ANSWER_WITHIN_MS) });
    return schema.safeParse(await answer.json()).data;
  } catch {
    // Nothing listens, or another program does; systemd's state will say more.
    return undefined;
  }
}

function readSetupCode(): PeerStatus["setupCode"] {
  try {
    return readFileSync(join(RUNTIME_DIRECTORY, SETUP_CODE_FILE), "utf8").trim();
  } catch (error) {
    const isForbidden = errorCode(error) === "EACCES";
    return isForbidden ? null : undefined;
  }
}

async function stateOfUnit(): Promise<string | undefined> {
  const shown = await output("systemctl", ["show", UNIT, "--property=LoadState,ActiveState"]);
  if (!shown.includes("LoadState=loaded")) return undefined;
  return /ActiveState=(\S+)/.exec(shown)?.[1];
}

/** The last error in the peer's log; undefined if this user may not read the log. */
async function lastError(): Promise<string | undefined> {
  const log = await output("journalctl", ["--unit", UNIT, "--output=cat", "--lines=50", "--quiet"]);
  const lines = log.trim().split("\n");
  const errorAt = lines.findLastIndex((line) => line.includes('"level":"error"'));
  // Invalid settings are reported before the log exists, one per line.
  const refusalAt = lines.findLastIndex((line) => line.startsWith("The configuration is not valid"));
  if (refusalAt > errorAt) {
    const rest = lines.slice(refusalAt + 1);
    const end = rest.findIndex((line) => !line.startsWith("  "));
    return [lines[refusalAt], ...rest.slice(0, end < 0 ? undefined : end)].join("\n  ");
  }
  const [, message] = /"msg":("(?:[^"\\]|\\.)*")/.exec(lines[errorAt] ?? "") ?? [];
  return message === undefined ? undefined : (JSON.parse(message) as string);
}

/** A program's output; empty if it is missing or fails. */
function output(program: string, args: readonly string[]): Promise<string> {
  return new Promise((resolve) => {
    execFile(program, args, { timeout: ANSWER_WITHIN_MS }, (_error, stdout) => resolve(stdout));
  });
}

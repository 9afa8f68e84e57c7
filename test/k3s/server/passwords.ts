import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { tokenOf } from "../cli/node-options.ts";
import type { Options } from "../cli/options.ts";
import { parseToken } from "../cluster-token.ts";
import { FatalError, messageOf } from "../log.ts";
import type { Machine } from "../machine.ts";
import type { ClusterFiles } from "../pki/cluster-files.ts";

export interface Passwords {
  readonly server: string;
  /** Agents may use the server's password too. */
  readonly agent: string | undefined;
}

/** The cluster's passwords: the configured ones, those from an earlier start, or new ones. */
export function passwordsOf(options: Options, machine: Machine, files: ClusterFiles): Passwords {
  const kept = existsSync(files.path("token")) ? files.read("token").trim() : undefined;
  const given = tokenOf(options, machine) ?? kept;
  const agent = options.text("agent-token");
  if (given === undefined) return { server: randomBytes(16).toString("hex"), agent };
  try {
    return { server: parseToken(given).password, agent };
  } catch (error) {
    throw new FatalError(`invalid token: ${messageOf(error)}`);
  }
}

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { socketUser } from "@pi-controller/hardware";
import type { ApiOptions } from "@pi-controller/http";
import type { Logger } from "@pi-controller/runtime";

/** In the directory that systemd makes for the peer; `pictl` looks for it there. */
const SOCKET_FILE = "pictl.sock";
const NO_GROUP = "none";

/**
 * Where members of a Unix group use `pictl` without a login.
 *
 * @param directory undefined where systemd has none for this process
 * @param groupsFile as group(5) has it
 * @returns undefined when that is off, or there is no such group
 */
export function userSocketOf(
  { loginGroup }: { readonly loginGroup: string },
  directory: string | undefined,
  logger: Pick<Logger, "warn">,
  groupsFile = "/etc/group",
): ApiOptions["userSocket"] {
  if (loginGroup === NO_GROUP || directory === undefined) return undefined;
  // A container can be without.
  const groups = existsSync(groupsFile) ? readFileSync(groupsFile, "utf8").split("\n") : [];
  const groupId = groups.find((line) => line.startsWith(`${loginGroup}:`))?.split(":")[2];
  if (groupId !== undefined) {
    return { path: join(directory, SOCKET_FILE), groupId: Number(groupId), userOf: socketUser };
  }
  logger.warn({ group: loginGroup }, "There is no Unix group of the name in `login-group`: nobody is in it");
  return undefined;
}

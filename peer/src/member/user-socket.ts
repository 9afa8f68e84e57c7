import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { socketUser } from "@pi-controller/hardware";
import type { ApiOptions } from "@pi-controller/http";
import type { Logger } from "@pi-controller/runtime";

/** In the peer's runtime directory, where `pictl` looks for it. */
const SOCKET_FILE = "pictl.sock";
const NO_GROUP = "none";

/**
 * The options of the socket through which members of a Unix group use `pictl` without a login.
 *
 * @param directory the runtime directory; undefined outside systemd
 * @param groupsFile in the format of group(5)
 * @returns undefined if the socket is turned off, or the group does not exist
 */
export function userSocketOf(
  { loginGroup }: { readonly loginGroup: string },
  directory: string | undefined,
  logger: Pick<Logger, "warn">,
  groupsFile = "/etc/group",
): ApiOptions["userSocket"] {
  if (loginGroup === NO_GROUP || directory === undefined) return undefined;
  // A container may have no such file.
  const groups = existsSync(groupsFile) ? readFileSync(groupsFile, "utf8").split("\n") : [];
  const groupId = groups.find((line) => line.startsWith(`${loginGroup}:`))?.split(":")[2];
  if (groupId !== undefined) {
    return { path: join(directory, SOCKET_FILE), groupId: Number(groupId), userOf: socketUser };
  }
  logger.warn(
    { group: loginGroup },
    "The Unix group in `login-group` does not exist, so local users have to log in",
  );
  return undefined;
}
